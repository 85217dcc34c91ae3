package metadata

import (
	"fmt"
	"strings"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

// MigrationState is what a server persists about the Apache ZooKeeper ensemble that it migrates from.
type MigrationState struct {
	// OldElectionAddresses are the election addresses of the old servers. They are stored once this server acknowledges
	// the old ensemble's writes, because that ensemble may then need this server's vote to elect a leader.
	OldElectionAddresses []string
	// CutoverZxid is the old ensemble's last transaction; 0 until the cutover.
	CutoverZxid wire.Zxid
	// SplitBrainReport describes client writes to the old ensemble after the cutover; "" if there were none.
	SplitBrainReport string
}

// migrationFile stores a MigrationState as "key value" lines. Releases up to commit 2588b20 ignore it.
var migrationFile = File{Name: "followed", description: "the migration state"}

// LoadMigrationState returns what SaveMigrationState has stored, or the zero value.
func LoadMigrationState(dataDir string, files durable.FileSystem) (f MigrationState, err error) {
	h := DirOf(dataDir, files)
	text, err := migrationFile.Read(h)
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		switch key {
		case "poll":
			f.OldElectionAddresses = append(f.OldElectionAddresses, value)
		case "cut":
			if _, err := fmt.Sscanf(value, "0x%x", (*uint64)(&f.CutoverZxid)); err != nil {
				return f, diskerr.NewDamageError(h.data, diskerr.Corruptf("file %s has %q instead of a zxid", migrationFile.Name, value))
			}
		case "divided":
			f.SplitBrainReport = value
		default:
			return f, diskerr.NewerFormat(h.data, fmt.Sprintf("file %s has %q", migrationFile.Name, key))
		}
	}
	return f, err
}

// SaveMigrationState durably stores the migration state. The data directory must exist.
func SaveMigrationState(dataDir string, files durable.FileSystem, f MigrationState) error {
	var b strings.Builder
	for _, address := range f.OldElectionAddresses {
		fmt.Fprintln(&b, "poll", address)
	}
	if f.CutoverZxid != 0 {
		fmt.Fprintln(&b, "cut", f.CutoverZxid)
	}
	if f.SplitBrainReport != "" {
		fmt.Fprintln(&b, "divided", strings.ReplaceAll(f.SplitBrainReport, "\n", " "))
	}
	return migrationFile.Write(DirOf(dataDir, files), b.String())
}
