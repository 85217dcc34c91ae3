package persistence

import (
	"errors"
	"path/filepath"
	"slices"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
)

// Scrub reads the files of an open snapshot and log from the disk, and verifies their checksums. It returns an
// ErrDamaged for the first damage that it finds, and ErrClosed if the snapshot or the log is closed meanwhile. The
// callback is called after each read, and may sleep to limit the rate; its error ends the scrub.
//
// Scrub has file handles of its own and holds no lock while it reads, so no write waits for it. But compactions and
// trims may replace files meanwhile, so damage is reported only if a second pass finds it too.
func Scrub(dataDir string, s *snapshot.Snapshot, l *wal.Log, pace func(bytes int) error) error {
	targets := func() []ldb.ScrubTarget { return append(l.ScrubTargets(), s.ScrubTarget()) }
	for _, first := range targets() {
		var err error
		for range 2 {
			all := targets()
			i := slices.IndexFunc(all, func(t ldb.ScrubTarget) bool { return t.Dir == first.Dir })
			if err = nil; i >= 0 { // if the database is no longer listed, it was a log segment that has been trimmed
				all[i].Throttle = pace
				err = all[i].Verify()
			}
			if !errors.Is(err, diskerr.ErrDamaged) {
				break
			}
		}
		if s.Closed() || l.Closed() {
			return diskerr.ErrClosed
		}
		if err != nil {
			return err
		}
	}
	h := dataDirs{filepath.Join(dataDir, metadata.DirName), filepath.Dir(l.Dir()), durable.OS{}}
	if _, _, err := h.activeGeneration(); err != nil {
		return err
	}
	return metadata.Verify(h.meta(), append([]metadata.File{metadata.MembershipFile}, metadata.RequiredFiles...))
}
