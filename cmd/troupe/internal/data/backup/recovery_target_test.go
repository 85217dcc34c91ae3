//go:build integration

package backup

import (
	"errors"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/wire"
)

func TestRestore_SnapshotWithinALostLog(t *testing.T) {
	withDirectoryBackup(t, func(t *testing.T, h *historyWorld) {
		for _, snapshot := range []bool{true, false} {
			h.runClients(10 * time.Second)
			_, err := takeFrom(t.Context(), h.sources(h.production), Options{Store: h.store(), ForceSnapshot: snapshot})
			require.NoError(t, err)
		}
		// Another writer has merged the logs while the second snapshot was being uploaded, and that file is lost.
		dir := dirStorage(h.dir)
		m, err := read(dir)
		require.NoError(t, err)
		merged := mergedLog(m.Logs)
		merged.FileEntry = m.Logs[0].FileEntry
		m.Logs = []LogFile{merged}
		require.NoError(t, errors.Join(m.store(dir), dir.remove(merged.File)))

		s := m.Snapshots[1]
		for _, at := range []RecoveryTarget{{Time: s.Time}, {Zxid: wire.Zxid(s.Zxid)}} {
			if got, _, err := h.restoreOwn(h.production, at); err != nil || got != h.digestAt(h.production, s.Time) {
				t.Errorf("%+v does not give the snapshot's state: %v", at, err)
			}
		}
		for _, moment := range []time.Time{s.lastWriteTime().Add(-time.Millisecond), s.Time.Add(time.Millisecond)} {
			if _, _, err := h.restoreOwn(h.production, RecoveryTarget{Time: moment}); !errors.Is(err, errDamaged) {
				t.Errorf("%v, which needs the log: got %v, want damage", moment, err)
			}
		}
	})
}
