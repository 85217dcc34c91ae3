package persistence

import (
	"os"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func TestLog_KeepsANotedCommitPointAndItsRuns(t *testing.T) {
	runs := peermsg.StandaloneRuns{}.Begin(0, 7)
	for name, o := range map[string]Options{"synced": {}, "not synced": {NoSync: true}} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			wantStored := func(dir string, committed wire.Zxid) {
				s, _, err := OpenStore(dir, dir, o)
				require.NoError(t, err)
				if log := s.Log(); log.CommittedZxid() != committed || !slices.Equal(log.StandaloneRuns(), runs) {
					t.Errorf("committed %v, runs %v; want %v and %v", log.CommittedZxid(), log.StandaloneRuns(), committed, runs)
				}
				require.NoError(t, s.Close())
			}
			s, _, err := OpenStore(dir, dir, o)
			require.NoError(t, err)
			require.NoError(t, s.Log().SetStandaloneRuns(runs))
			require.NoError(t, s.Append([]schema.Entry{{Zxid: 1, Data: []byte{1}}, {Zxid: 2, Data: []byte{2}}}, 0))
			require.NoError(t, s.Log().NoteCommitted(1))
			if !o.NoSync {
				killed := t.TempDir()
				require.NoError(t, os.CopyFS(killed, os.DirFS(dir)))
				wantStored(killed, 1)
			}
			require.NoError(t, s.Log().NoteCommitted(3)) // a quorum has a record that this log still lacks
			require.NoError(t, s.Close())
			wantStored(dir, 2)
		})
	}
}
