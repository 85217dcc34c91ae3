//go:build integration

package retire

import (
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/wire/peermsg"
)

func TestHasTakenOver_TellsAMigrationFromARestore(t *testing.T) {
	restored := &metadata.RestoreRecord{ID: "0x5-1"}
	for name, test := range map[string]struct {
		record *metadata.RestoreRecord
		beside files
		want   bool
	}{
		"imported":                {want: true},
		"restored":                {record: restored},
		"recovered":               {record: &metadata.RestoreRecord{Recovery: &peermsg.Recovery{}}},
		"imported, then restored": {record: restored, beside: files{"version-2.is-old.txt": "imported"}, want: true},
		"finished, then restored": {record: restored, beside: files{"version-2": placeholderText}, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := test.beside.writeTo(t, t.TempDir())
			empty := &snapshot.Checkpoint{Zxid: 5, Nodes: func(func(string, []byte) bool) {}}
			require.NoError(t, persistence.Import(dir, dir, persistence.Options{}, &persistence.ImportedData{Checkpoint: empty, SourceZxid: 5}))
			if test.record != nil {
				require.NoError(t, metadata.SaveRestoreRecord(dir, nil, *test.record))
			}
			if got := HasTakenOver(&config.Config{DataDir: dir, DataLogDir: dir}); got != test.want {
				t.Errorf("HasTakenOver = %t, want %t", got, test.want)
			}
		})
	}
}
