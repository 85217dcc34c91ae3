package history

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/data/checkpoint"
	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// runningServer has a server's files open, by default with small segments.
type runningServer struct {
	t     *testing.T
	dir   string
	state *snapshot.Snapshot
	log   *wal.Log
	tree  *znode.Tree
}

func newRunningServer(t *testing.T) *runningServer { return newServerWithSegments(t, 4<<10) }

func newServerWithSegments(t *testing.T, segmentBytes int64) *runningServer {
	dir := t.TempDir()
	state, log, _, err := persistence.Open(dir, dir, persistence.Options{SegmentBytes: segmentBytes, NoSync: true})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(log.Close(), state.Close())) })
	s := &runningServer{t: t, dir: dir, state: state, log: log, tree: znode.New()}
	s.write(&wire.CreateSession{Timeout: 4000})
	s.writeAndTrim()
	return s
}

func (s *runningServer) write(request wire.Request) {
	var e wire.Encoder
	e.EncodeRequest(request)
	r := &schema.Record{Zxid: s.tree.AppliedZxid() + 1, ClusterVersion: schema.MaxClusterVersion, Session: 1, Op: request.Op(), Body: e.Bytes()}
	require.NoError(s.t, s.log.Append([]schema.Entry{{Zxid: r.Zxid, Data: schema.NewPacker().PackRecord(nil, r)}}, r.Zxid))
	applyTo(s.tree, r)
}

// writeAndTrim fills several segments, stores a checkpoint, and deletes all earlier segments.
func (s *runningServer) writeAndTrim() {
	const records = 40
	for range records {
		s.write(createOf(fmt.Sprint("/n", s.tree.AppliedZxid()), strings.Repeat("x", 1000), wire.ModePersistent))
	}
	s.tree.BeginSnapshot()
	require.NoError(s.t, s.state.Commit(checkpoint.Encode(schema.NewPacker(), s.tree.ContinueSnapshot(1<<20))))
	require.NoError(s.t, s.log.Trim(s.tree.AppliedZxid()-records/2))
}

func TestWithServerLog_OutlastsAServerThatTrimsDuringEveryRead(t *testing.T) {
	for name, tmp := range map[string]string{"usable $TMPDIR": t.TempDir(), "unusable $TMPDIR": os.DevNull} {
		t.Run(name, func(t *testing.T) {
			s := newRunningServer(t)
			t.Setenv("TMPDIR", tmp)
			var first, last, wantFirst, wantLast wire.Zxid
			require.NoError(t, withServerLog(s.dir, s.dir, func(log *serverLog) error {
				first, wantFirst, wantLast = 0, s.log.TrimmedZxid()+1, s.log.LastZxid()
				s.writeAndTrim()
				return log.scan(func(r *schema.Record) error {
					if first == 0 {
						first = r.Zxid
					}
					last = r.Zxid
					return nil
				})
			}))
			if first != wantFirst || last != wantLast {
				t.Errorf("read the records from %v to %v, want from %v to %v", first, last, wantFirst, wantLast)
			}
		})
	}
}

func TestWithServerLog_ReportsDamageWhetherOrNotTheServerWrites(t *testing.T) {
	for _, isWriting := range []bool{false, true} {
		s := newRunningServer(t)
		var oldest string
		for number := 1; oldest == "" && number < 100; number++ {
			if found, _ := filepath.Glob(fmt.Sprintf("%s/*/*/segment.%d/*.log", s.dir, number)); len(found) > 0 {
				oldest = found[0]
			}
		}
		content, err := os.ReadFile(oldest)
		require.NoError(t, err)
		content[500] ^= 1
		require.NoError(t, os.WriteFile(oldest, content, 0o600))

		err = withServerLog(s.dir, s.dir, func(log *serverLog) error {
			if isWriting {
				s.write(&wire.Delete{Path: "/missing"})
			}
			return log.scan(func(*schema.Record) error { return nil })
		})
		if !errors.Is(err, persistence.ErrDamaged) {
			t.Errorf("server is writing: %t: error = %v, want ErrDamaged", isWriting, err)
		}
	}
}

func TestWithServerLog_ReportsAMissingTableOfAServerThatWrites(t *testing.T) {
	s := newServerWithSegments(t, 1<<30) // so that the server itself creates and removes no file
	tables, err := filepath.Glob(s.dir + "/*/state/*.ldb")
	require.NoError(t, err)
	require.NoError(t, os.Remove(tables[0]))

	result := make(chan error, 1)
	go func() { result <- withServerLog(s.dir, s.dir, func(*serverLog) error { return nil }) }()
	for len(result) == 0 {
		s.write(&wire.Delete{Path: "/missing"})
	}
	if err := <-result; !errors.Is(err, persistence.ErrDamaged) {
		t.Errorf("error = %v, want ErrDamaged", err)
	}
}
