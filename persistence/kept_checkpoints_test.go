package persistence_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/persistence"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/snapshot"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/schema"
)

const (
	segmentBytes  = 8 << 10
	retainedBytes = 4 * segmentBytes
)

// server writes records of the form "path=value", of which an empty value deletes the path. Its model is all records ever.
type server struct {
	*persistence.Store
	t       *testing.T
	dir     string
	rnd     *rand.Rand
	records []string // the record at zxid z has index z-1
	free    atomic.Int64
	budget  int64
	limited []error
}

func newServer(t *testing.T, seed int64) *server {
	s := &server{t: t, dir: t.TempDir(), rnd: rand.New(rand.NewSource(seed))}
	s.free.Store(1 << 40)
	s.start(true)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s
}

// start starts or restarts the server. A store that is not watched behaves like a release without kept checkpoints.
func (s *server) start(keeps bool) {
	if s.Store != nil {
		require.NoError(s.t, s.Close())
	}
	var err error
	s.Store, _, err = persistence.OpenStore(s.dir, "", persistence.Options{NoSync: true, SegmentBytes: segmentBytes}.WithDisk(s.free.Load, s.budget))
	require.NoError(s.t, err)
	s.OnReplayLimited = func(cause error) { s.limited = append(s.limited, cause) }
	if keeps {
		_, err = s.Watch(false)
		require.NoError(s.t, err)
	}
}

func (s *server) last() wire.Zxid { return wire.Zxid(len(s.records)) }

func apply(tree map[string]string, records ...string) map[string]string {
	for _, r := range records {
		if path, value, _ := strings.Cut(r, "="); value == "" {
			delete(tree, path)
		} else {
			tree[path] = value
		}
	}
	return tree
}

func (s *server) treeAt(z wire.Zxid) map[string]string {
	return apply(make(map[string]string), s.records[:z]...)
}

// run writes records, each time followed by what the checkpoint actor and the log actor do.
func (s *server) run(checkpoints int) {
	for range checkpoints {
		previous := s.Snapshot().DurableZxid()
		for range 1 + s.rnd.Intn(30) {
			value := make([]byte, s.rnd.Intn(5)*100)
			s.rnd.Read(value)
			s.records = append(s.records, fmt.Sprintf("/%d=%x", s.rnd.Intn(50), value))
			require.NoError(s.t, s.Append([]schema.Entry{{Zxid: s.last(), Data: []byte(s.records[s.last()-1])}}, s.last()))
		}
		var changed []disktest.Node
		for _, r := range s.records[previous:] {
			path, value, _ := strings.Cut(r, "=")
			changed = append(changed, disktest.Node{Path: path})
			if value != "" {
				changed[len(changed)-1].Value = []byte(value)
			}
		}
		require.NoError(s.t, s.Commit(&snapshot.Checkpoint{Zxid: s.last(), Digest: uint64(s.last()), Nodes: disktest.Znodes(changed...)}))
		if below := min(previous+1, s.Log().TrimLimit(retainedBytes)); below > 0 {
			require.NoError(s.t, s.TrimToKept(below, 4*retainedBytes))
		}
	}
}

func (s *server) read() *unlocked.RetainedLog {
	l, err := unlocked.OpenRetainedLog(s.dir, "")
	require.NoError(s.t, err)
	s.t.Cleanup(func() { _ = l.Close() }) // some tests have closed it
	return l
}

// verify compares what a reader gets with the model.
func (s *server) verify(l *unlocked.RetainedLog, last wire.Zxid) {
	s.t.Helper()
	if tree, _, _ := disktest.Load(s.t, l); !maps.Equal(tree, s.treeAt(l.Start.Zxid)) || l.Start.Digest != uint64(l.Start.Zxid) {
		s.t.Fatalf("the start %+v is not the tree at that zxid", l.Start)
	}
	var records []string
	for _, e := range disktest.Scan(s.t, l, 0) {
		records = append(records, string(e.Data))
	}
	if !slices.Equal(records, s.records[l.Trimmed:last]) || l.Committed != last {
		s.t.Fatalf("%d records after %v, committed up to %v, want all up to %v", len(records), l.Trimmed, l.Committed, last)
	}
}

// requireReplayable checks that the whole log can be replayed, and is as long as it must be.
func (s *server) requireReplayable() {
	s.t.Helper()
	l := s.read()
	s.verify(l, s.last())
	if l.Start.Zxid != l.Trimmed || l.Unusable != nil || l.Trimmed > 0 && l.Trimmed >= s.Log().TrimLimit(retainedBytes) && l.Log().TrimLimit(retainedBytes) > 0 {
		s.t.Fatalf("the log begins after %v, and can be replayed from %v (unusable: %v)", l.Trimmed, l.Start.Zxid, l.Unusable)
	}
	require.NoError(s.t, l.Close())
}

func (s *server) kept() []wire.Zxid {
	kept, err := snapshot.ListKept(s.Snapshot().Dir())
	require.NoError(s.t, err)
	return kept
}

func TestKeptCheckpoints_TheWholeLogCanBeReplayed(t *testing.T) {
	t.Parallel()
	for seed := range int64(2) {
		s := newServer(t, seed)
		for range 40 {
			s.run(1)
			if s.rnd.Intn(8) == 0 {
				s.start(true)
			}
			s.requireReplayable()
			if kept, segments := s.kept(), s.Log().SegmentsBetween(0, s.last()); len(kept) > 4 || segments > 10 {
				t.Fatalf("seed %d: %d kept checkpoints and %d segments", seed, len(kept), segments)
			}
		}
		if s.Log().TrimmedZxid() == 0 || s.limited != nil {
			t.Errorf("seed %d: trimmed up to %v with the warnings %v, want a trim and no warning", seed, s.Log().TrimmedZxid(), s.limited)
		}
	}
}

func TestKeptCheckpoints_RollbackAndSecondUpgrade(t *testing.T) {
	t.Parallel()
	s := newServer(t, 1)
	s.run(15)
	s.start(false)
	s.run(15)
	stale := s.kept()
	l := s.read()
	s.verify(l, s.last())
	if len(stale) == 0 || l.Start != l.Checkpoint || l.Trimmed == l.Start.Zxid {
		t.Fatalf("with the stale checkpoints %v, the log begins after %v and the replay at %v", stale, l.Trimmed, l.Start.Zxid)
	}
	s.start(true)
	if kept := s.kept(); len(kept) > 0 {
		t.Errorf("the checkpoints %v are still kept", kept)
	}
	s.run(15)
	s.requireReplayable()
}

func TestKeptCheckpoints_ALogThatBeginsAtAReceivedSnapshot(t *testing.T) {
	t.Parallel()
	s := newServer(t, 1)
	s.run(15)
	received := s.last()
	in, err := persistence.ReceiveSnapshot(s.dir, "", persistence.Options{}, received, uint64(received))
	require.NoError(t, err)
	var nodes []disktest.Node
	for tree := s.treeAt(received); len(nodes) < len(tree); {
		path := slices.Sorted(maps.Keys(tree))[len(nodes)]
		nodes = append(nodes, disktest.Node{Path: path, Value: []byte(tree[path])})
	}
	require.NoError(t, in.StoreCheckpoint(&snapshot.Checkpoint{Zxid: received, Digest: uint64(received), Nodes: disktest.Znodes(nodes...)}))
	require.NoError(t, in.Finish(0, 0, "", true))
	s.start(true)
	s.requireReplayable()
	s.run(2)
	s.requireReplayable()
	if kept := s.kept(); !slices.Equal(kept, []wire.Zxid{received}) {
		t.Errorf("kept %v, want only %v", kept, received)
	}
}

func TestKeptCheckpoints_DamageCostsOnlyTheReplay(t *testing.T) {
	t.Parallel()
	edit := func(pattern string, f func([]byte) []byte) func(*testing.T, string) {
		return func(t *testing.T, dir string) {
			path := disktest.LastFile(t, dir, pattern)
			content, err := os.ReadFile(path)
			require.NoError(t, errors.Join(err, os.Remove(path), os.WriteFile(path, f(content), 0o600))) // spares the other links
		}
	}
	for name, c := range map[string]struct {
		damage     func(t *testing.T, dir string)
		isReported bool
	}{
		"flipped table": {damage: edit("*.ldb", disktest.FlipBit(func(int) int { return 20 })), isReported: true},
		"short table":   {damage: edit("*.ldb", disktest.TruncateBy(10)), isReported: true},
		"short list":    {damage: edit(ldb.TableListFile, disktest.TruncateBy(25)), isReported: true},
		"lost table": {isReported: true, damage: func(t *testing.T, dir string) {
			require.NoError(t, os.Remove(disktest.LastFile(t, dir, "*.ldb")))
		}},
		"lost list":      {damage: func(t *testing.T, dir string) { require.NoError(t, os.Remove(filepath.Join(dir, ldb.TableListFile))) }},
		"lost directory": {damage: func(t *testing.T, dir string) { require.NoError(t, os.RemoveAll(dir)) }},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t, 1)
			s.run(15)
			oldest := s.kept()[0]
			c.damage(t, snapshot.KeptDir(s.Snapshot().Dir(), oldest))
			s.start(true)
			require.NoError(t, s.Scrub(func(int) error { return nil }))
			l := s.read()
			s.verify(l, s.last())
			if l.Start.Zxid <= oldest || (l.Unusable != nil) != c.isReported {
				t.Errorf("the replay starts at %v (unusable: %v), although the checkpoint at %v is damaged", l.Start.Zxid, l.Unusable, oldest)
			}
			s.run(15)
			s.requireReplayable()
		})
	}
}

func TestKeptCheckpoints_AreCopiedWithoutHardLinks(t *testing.T) {
	ldb.Link = func(string, string) error { return syscall.EPERM }
	defer func() { ldb.Link = os.Link }()
	s := newServer(t, 1)
	s.run(15)
	s.requireReplayable()
}

func TestKeptCheckpoints_AreGivenUpForSpace(t *testing.T) {
	t.Parallel()
	s := newServer(t, 1)
	s.run(15)
	s.free.Store(100 << 20)
	s.ReclaimSpace()
	for range 5 {
		if kept, limit := s.kept(), s.Log().TrimLimit(retainedBytes+4*segmentBytes); len(kept) > 0 || limit != 0 || len(s.limited) != 1 {
			t.Fatalf("kept %v and surplus log up to %v, with the warnings %v; want neither, and one warning", kept, limit, s.limited)
		}
		s.run(1)
	}
	s.free.Store(1 << 40)
	s.run(15)
	s.requireReplayable()
}

func TestRetainedLog_OutlivesTrimsUntilSpaceIsShort(t *testing.T) {
	t.Parallel()
	s := newServer(t, 1)
	s.run(15)
	l, last := s.read(), s.last()
	s.run(15)
	if s.Log().TrimmedZxid() < last {
		t.Fatalf("the server has trimmed only up to %v of %v", s.Log().TrimmedZxid(), last)
	}
	s.verify(l, last)

	s.free.Store(100 << 20)
	s.ReclaimSpace()
	if err := l.Scan(0, func(schema.Entry) error { return nil }); !errors.Is(err, unlocked.ErrOvertaken) || errors.Is(err, persistence.ErrDamaged) {
		t.Errorf("error = %v, want only ErrOvertaken", err)
	}
}

func TestRetainedLog_OpensWhileTheServerWrites(t *testing.T) {
	t.Parallel()
	s := newServer(t, 1)
	s.run(1)
	var isDone atomic.Bool
	failure := make(chan error)
	go func() {
		var err error
		for !isDone.Load() && (err == nil || errors.Is(err, unlocked.ErrOvertaken)) { // these segments last less than a millisecond
			var l *unlocked.RetainedLog
			if l, err = unlocked.OpenRetainedLog(s.dir, ""); err == nil {
				err = errors.Join(l.Scan(0, func(schema.Entry) error { return nil }),
					l.Load(func(string, []byte) error { return nil }, func(int64, []byte) error { return nil }), l.Close())
			}
		}
		failure <- err
	}()
	s.run(150)
	isDone.Store(true)
	if err := <-failure; err != nil && !errors.Is(err, unlocked.ErrOvertaken) {
		t.Error(err)
	}
}

func TestRetainedLog_ReportsDamageAsDamage(t *testing.T) {
	t.Parallel()
	s := newServer(t, 1)
	s.run(15)
	fullSegment := s.Log().ScrubTargets()[2].Dir
	disktest.EditFile(t, disktest.LastFile(t, fullSegment, "*.log"), disktest.FlipBit(func(int) int { return 1000 }))
	if err := s.read().Scan(0, func(schema.Entry) error { return nil }); !errors.Is(err, persistence.ErrDamaged) {
		t.Errorf("error = %v, want ErrDamaged", err)
	}
}

func TestKeptCheckpoints_CountTowardsTheBudget(t *testing.T) {
	t.Parallel()
	s := newServer(t, 1)
	s.run(15)
	for _, z := range s.kept() { // as if compactions had replaced the tables
		require.NoError(t, os.WriteFile(filepath.Join(snapshot.KeptDir(s.Snapshot().Dir(), z), "999999.ldb"), make([]byte, 2<<20), 0o600))
	}
	before := s.kept()
	s.budget = -1 << 20 // leaves 3 MiB
	s.start(true)
	require.NoError(t, s.TrimToKept(1, 4*retainedBytes))
	if kept := s.kept(); len(kept) == 0 || len(kept) == len(before) || !slices.Equal(kept, before[len(before)-len(kept):]) {
		t.Errorf("of %v, %v are kept, want the latest ones", before, kept)
	}
}
