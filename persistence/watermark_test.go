package persistence

import (
	"errors"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// marked is a test data directory with a high watermark, and a log of 60 records written one at a time.
type marked struct {
	*testing.T
	dir     string
	o       Options
	state   *snapshot.Snapshot
	log     *wal.Log
	records []schema.Entry
	older   []byte // content of the newest journal after the first 50 records, to simulate lost writes
	newest  string // directory of the newest segment, kept for use after close
}

// newMarked writes a data directory with 60 log records, and leaves its log open. With fillsSegment, the last records are in
// a segment that follows a full one.
func newMarked(t *testing.T, fillsSegment bool) *marked {
	m := &marked{T: t, dir: t.TempDir(), o: Options{writeBuffer: disktest.SmallWriteBuffer},
		records: disktest.RandomEntries(rand.New(rand.NewSource(1)), wire.MakeZxid(1, 1), 60, 200)}
	if fillsSegment {
		m.o.SegmentBytes = 8 << 10
	}
	require.NoError(m, m.open())
	require.NoError(m, errors.Join(m.log.SetAcceptedEpoch(1), m.log.EnterEpoch(1, "ours")))
	for i, e := range m.records {
		disktest.MustAppend(t, m.log, []schema.Entry{e}, e.Zxid-1)
		if i == 49 {
			m.older = m.read(m.journal())
		}
	}
	return m
}

func (m *marked) read(path string) []byte {
	b, err := os.ReadFile(path)
	require.NoError(m, err)
	return b
}

func (m *marked) open() (err error) {
	state, log, _, err := Open(m.dir, "", m.o)
	if err == nil {
		m.state, m.log = state, log
		m.Cleanup(func() { state.Close(); log.Close() })
	}
	return err
}

func (m *marked) close() {
	m.journal()
	require.NoError(m, errors.Join(m.state.Close(), m.log.Close()))
}

// kill closes the log, but leaves the watermark as kill -9 would.
func (m *marked) kill() {
	running := m.read(m.mark())
	m.close()
	require.NoError(m, os.WriteFile(m.mark(), running, 0o640))
}

func (m *marked) journal() string {
	if !m.log.Closed() {
		segments := m.log.ScrubTargets()
		m.newest = segments[len(segments)-1].Dir
	}
	return disktest.LastFile(m.T, m.newest, "*.log")
}

func (m *marked) mark() string { return filepath.Join(m.dir, metadata.DirName, watermarkFile) }

func TestWatermark_DetectsLostWritesOnEveryOpen(t *testing.T) {
	faults := map[string]func(m *marked, b []byte) []byte{
		"short":       func(_ *marked, b []byte) []byte { return b[:len(b)/2] },
		"last byte":   func(_ *marked, b []byte) []byte { return b[:len(b)-1] },
		"empty":       func(*marked, []byte) []byte { return nil },
		"zeroed tail": func(_ *marked, b []byte) []byte { clear(b[len(b)/2:]); return b },
		"older":       func(m *marked, _ []byte) []byte { return m.older },
	}
	for name, fault := range faults {
		for i, stop := range []func(*marked){(*marked).close, (*marked).kill} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				m := newMarked(t, (len(name)+i)%2 == 0)
				stop(m)
				disktest.EditFile(t, m.journal(), func(b []byte) []byte { return fault(m, b) })
				for range 2 {
					if err := m.open(); !errors.Is(err, diskerr.ErrDamaged) {
						t.Fatalf("Open = %v, want ErrDamaged", err)
					}
				}
				if got := planSalvage(t, m.dir); got.ClusterID() != "ours" || got.CommittedZxid != m.records[58].Zxid {
					t.Errorf("provenance = %+v, want ensemble ours, committed %v", got, m.records[58].Zxid)
				}
			})
		}
	}
}

func TestWatermark_HealthyLogIsNotReportedAsDamaged(t *testing.T) {
	for name, event := range map[string]func(m *marked){
		"a torn write that was not acknowledged": func(m *marked) {
			before := m.read(m.mark())
			disktest.MustAppend(m.T, m.log, []schema.Entry{{Zxid: wire.MakeZxid(2, 0), Data: make([]byte, 100)}}, 0)
			m.kill()
			require.NoError(m, os.WriteFile(m.mark(), before, 0o640))
			disktest.EditFile(m.T, m.journal(), disktest.TruncateBy(10))
		},
		"a truncation by the leader": func(m *marked) { require.NoError(m, m.log.TruncateAfter(m.records[58].Zxid)); m.kill() },
		"a truncation under a release without watermarks": func(m *marked) {
			m.close()
			l, _ := mustOpenLog(m.T, m.log.Dir(), m.o)
			require.NoError(m, errors.Join(l.TruncateAfter(m.records[58].Zxid), l.Close()))
		},
		"a snapshot that ends before the log": func(m *marked) {
			in, err := ReceiveSnapshot(m.dir, "", m.o, 5, 0)
			require.NoError(m, err)
			require.NoError(m, errors.Join(in.StoreCheckpoint(&snapshot.Checkpoint{Zxid: 5}), in.Finish(1, 1, "ours", false)))
			m.kill()
		},
		"a damaged watermark": func(m *marked) {
			m.close()
			disktest.EditFile(m.T, m.mark(), disktest.FlipBit(func(int) int { return 34 }))
		},
		"a missing watermark": func(m *marked) { m.close(); require.NoError(m, os.Remove(m.mark())) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMarked(t, true)
			event(m)
			require.NoError(m, m.open())
			m.kill()
			require.NoError(m, m.open())
		})
	}
}

// copyWithOlderJournal copies the files, with an earlier version of the journal that was last modified at a given time.
func (m *marked) copyWithOlderJournal(modified time.Time) (dir string) {
	dir = m.TempDir()
	require.NoError(m, os.CopyFS(dir, os.DirFS(m.dir)))
	journal := filepath.Join(dir, metadata.DirName, logName, filepath.Base(m.journal()))
	require.NoError(m, errors.Join(os.WriteFile(journal, m.older, 0o640), os.Chtimes(journal, modified, modified)))
	return dir
}

func TestWatermark_LiveCopyOfDataDirOpensButMayNotVote(t *testing.T) {
	m := newMarked(t, false)
	to := m.copyWithOlderJournal(time.Now().Add(-time.Hour))
	state, log, found, err := Open(to, "", m.o)
	require.NoError(m, err)
	defer state.Close()
	defer log.Close()
	if found.OriginalLastZxid != m.records[59].Zxid || found.LastZxid != m.records[49].Zxid || log.IsIntact() {
		t.Errorf("recovery = %+v, intact = %v; want a copy with 50 of 60 records that is not intact", found, log.IsIntact())
	}
}

func TestSalvage_KeepsTheRecordsBeforeTheDamage(t *testing.T) {
	m := newMarked(t, true)
	m.close()
	plan := func() *SalvagePlan { return planSalvage(t, m.dir) }
	if s := plan(); !s.NothingLost || s.LastRecoveredZxid != m.records[59].Zxid {
		t.Errorf("salvage of an intact log: complete = %v, end = %v; want all records", s.NothingLost, s.LastRecoveredZxid)
	}
	require.NoError(m, os.WriteFile(m.journal(), m.older, 0o640))
	s := plan()
	if s.NothingLost || s.LastLoggedZxid != m.records[59].Zxid || s.LastRecoveredZxid >= s.LastLoggedZxid || s.LastRecoveredZxid < m.records[49].Zxid {
		t.Fatalf("complete = %v, end = %v, logged = %v; want a loss after record 50", s.NothingLost, s.LastRecoveredZxid, s.LastLoggedZxid)
	}
	kept, err := s.Apply(RepairOptions{Member: true, Now: time.Now()})
	require.NoError(m, err)
	require.NoError(m, m.open())
	if got, want := disktest.Scan(t, m.log, 0),
		m.records[:s.LastRecoveredZxid.Counter()]; !disktest.SameEntries(got, want) || m.log.ClusterID() != "ours" || !m.log.IsIntact() {
		t.Errorf("got %d records of cluster %q, want an intact log with %d records of \"ours\"", len(got), m.log.ClusterID(), len(want))
	}
	disktest.LastFile(t, filepath.Join(kept, logName), "segment.*")
}

func TestQuarantine_LimitsKeptCopiesAndCountsRepairs(t *testing.T) {
	t.Parallel()
	m, now := newMarked(t, false), time.Now()
	if _, err := planSalvage(t, m.dir).Discard(RepairOptions{Automatic: true, Redundant: true, Now: now}); !errors.Is(err, diskerr.ErrInUse) {
		t.Fatalf("with open files: %v, want ErrInUse", err)
	}
	m.close()
	byOperator, err := planSalvage(t, m.dir).Discard(RepairOptions{Now: now})
	require.NoError(m, err)
	var last string
	for i := range 3 {
		last, err = planSalvage(t, m.dir).Discard(RepairOptions{Automatic: true, Redundant: true, Now: now.Add(time.Duration(i) * time.Second)})
		require.NoError(m, err)
	}
	kept := func(want ...string) {
		t.Helper()
		if got, _ := filepath.Glob(filepath.Join(m.dir, metadata.DirName+".*")); !slices.Equal(got, want) {
			t.Errorf("directories = %v, want %v", got, want)
		}
	}
	kept(byOperator, last)
	if times, err := RepairTimes(m.dir); len(times) != 3 || err != nil {
		t.Errorf("repairs = %v, %v; want 3", times, err)
	}
	_, err = TrimQuarantine(m.dir, "", "ours", now.Add(2*QuarantineRetention))
	require.NoError(m, err)
	kept(byOperator)
	require.NoError(m, m.open())
	if m.log.LastZxid() != 0 || m.log.IsIntact() || !m.log.WasEmptied() {
		t.Errorf("last zxid = %v, intact = %v; want an empty log that is not intact", m.log.LastZxid(), m.log.IsIntact())
	}
}

func TestScrub_FindsDamageInEveryFile(t *testing.T) {
	m := newMarked(t, true)
	m.close()
	require.NoError(m, errors.Join(m.open(), metadata.SaveRestoreRecord(m.dir, nil, metadata.RestoreRecord{})))
	mustCommit(t, m.state, &snapshot.Checkpoint{Zxid: m.records[0].Zxid, Nodes: disktest.Znodes(disktest.Node{Path: "/", Value: []byte("root")})})
	scrub := func() error { return Scrub(m.dir, m.state, m.log, func(int) error { return nil }) }
	require.NoError(m, scrub())
	for _, pattern := range []string{"restored", "state/*.ldb", "state/MANIFEST-*", "state/CURRENT", "log/*.ldb", "log/MANIFEST-*",
		"log/segment.1/*.log", "log/segment.2/*.log"} {
		file := disktest.LastFile(t, filepath.Join(m.dir, metadata.DirName), pattern)
		intact := m.read(file)
		for name, fault := range map[string]func([]byte) []byte{"flipped": disktest.FlipBit(func(int) int { return 12 }),
			"cut": func(b []byte) []byte { return b[:10] }} {
			disktest.EditFile(t, file, fault)
			if err := scrub(); !errors.Is(err, diskerr.ErrDamaged) {
				t.Errorf("%s %s: %v, want ErrDamaged", pattern, name, err)
			}
			require.NoError(m, os.WriteFile(file, intact, 0o640))
		}
	}
	require.NoError(m, scrub())
}

func TestScrub_ToleratesConcurrentFileCreationAndDeletion(t *testing.T) {
	t.Parallel()
	m := newMarked(t, true)
	done := make(chan error, 1)
	go func() {
		var err error
		for i, e := range disktest.RandomEntries(rand.New(rand.NewSource(2)), wire.MakeZxid(2, 1), 300, 1000) {
			if err = errors.Join(err, m.log.Append([]schema.Entry{e}, e.Zxid-1)); i%20 == 19 {
				err = errors.Join(err,
					m.state.Commit(&snapshot.Checkpoint{Zxid: e.Zxid, Nodes: disktest.Znodes(disktest.Node{Path: "/", Value: e.Data})}), m.log.Trim(e.Zxid))
			}
		}
		done <- err
	}()
	for len(done) == 0 {
		if err := Scrub(m.dir, m.state, m.log, func(int) error { return nil }); err != nil {
			t.Errorf("Scrub = %v, want nil", err)
			break
		}
	}
	require.NoError(m, <-done)
}

// planSalvage plans the salvage of a log whose snapshot is unusable.
func planSalvage(t *testing.T, dir string) *SalvagePlan {
	t.Helper()
	s, err := PlanSalvage(dir, "", func(string) (wire.Zxid, string, error) { return 0, "", diskerr.ErrDamaged })
	require.NoError(t, err)
	return s
}
