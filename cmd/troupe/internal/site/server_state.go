package site

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// copyRecordFile says on a server what was last copied to it, in the format of sha256sum.
const copyRecordFile = "copied.sha256"

// files has the content of files, by their names on a server.
type files map[string][]byte

// serverState is what a server has.
type serverState struct {
	files       files
	copyRecord  *copyRecord // nil if nothing was ever copied
	fingerprint string      // changes with the files and their record
	myID        string      // "" if the site's dataDir has no myid
	hasData     bool
	isRunning   bool
	isServing   bool // as a member of a quorum
	// isBackupPending says that no backup has been stored with the backup.env that was copied last.
	isBackupPending bool
}

// copyRecord identifies a copy. Its id is random, and is also in the copies.log of the directory that has made the copy.
//
// Checksums alone would not do. Adding a user and removing it restores the earlier files, so a duplicate of the directory from
// in between would recognize them, and add the user again.
type copyRecord struct {
	id        string
	checksums map[string]string
}

func checksum(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}

func (f files) checksums() map[string]string {
	sums := map[string]string{}
	for name, content := range f {
		sums[name] = checksum(content)
	}
	return sums
}

func parseCopyRecord(text string) *copyRecord {
	r := &copyRecord{checksums: map[string]string{}}
	for line := range strings.Lines(text) {
		switch fields := strings.Fields(line); {
		case len(fields) == 3 && fields[0] == "#" && fields[1] == "copy":
			r.id = fields[2]
		case len(fields) == 2:
			r.checksums[fields[1]] = fields[0]
		}
	}
	return r
}

func (r copyRecord) encode() []byte {
	text := fmt.Appendf(nil, "# copy %s\n", r.id)
	for _, name := range slices.Sorted(maps.Keys(r.checksums)) {
		text = fmt.Appendf(text, "%s  %s\n", r.checksums[name], name)
	}
	return text
}

func (s *Site) inspect(ctx context.Context, host string) (serverState, error) {
	r, err := s.run(ctx, host, call("inspect", s.config.dataDir()))
	if err != nil {
		return serverState{}, err
	}
	state := serverState{
		files:       files{},
		fingerprint: r.value("fingerprint"),
		myID:        r.value("myid"),
		hasData:     r.has("data"),
		isRunning:   r.has("running"),
		isServing:   r.has("serving"),

		isBackupPending: r.has("backup_pending"),
	}
	for _, line := range r["file"] {
		name, encoded, _ := strings.Cut(line, " ")
		content, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return serverState{}, fmt.Errorf("its %s was garbled on the way: %w", name, err)
		}
		if name == copyRecordFile {
			state.copyRecord = parseCopyRecord(string(content))
		} else {
			state.files[name] = content
		}
	}
	return state, nil
}
