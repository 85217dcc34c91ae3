package metadata

import (
	"fmt"
	"strconv"
	"strings"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

// unreachableFile lists the ids of the voters that did not answer when the ensemble bootstrapped, one per line.
// Releases up to commit 2588b20 ignore it.
var unreachableFile = File{Name: "unasked", what: "the voters that were unreachable at bootstrap"}

// UnreachableAtBootstrap returns the ids of the voters that did not answer when the ensemble bootstrapped.
func UnreachableAtBootstrap(dataDir string, files durable.FileSystem) (ids []wire.ServerID, err error) {
	h := DirOf(dataDir, files)
	text, err := unreachableFile.readAdvisory(h)
	for line := range strings.Lines(text) {
		id, err := strconv.ParseInt(strings.TrimSuffix(line, "\n"), 10, 64)
		if err != nil {
			return nil, diskerr.NewDamageError(h.data, diskerr.Corruptf("file %s has %q instead of a server id", unreachableFile.Name, line))
		}
		ids = append(ids, wire.ServerID(id))
	}
	return ids, err
}

// SetUnreachableAtBootstrap durably stores the ids of the voters that did not answer during bootstrap. The data
// directory must exist.
func SetUnreachableAtBootstrap(dataDir string, files durable.FileSystem, ids []wire.ServerID) error {
	var b strings.Builder
	for _, id := range ids {
		fmt.Fprintln(&b, int64(id))
	}
	return unreachableFile.Write(DirOf(dataDir, files), b.String())
}
