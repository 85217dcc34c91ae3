//go:build integration

package backup

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/schema"
)

// The test restores sample backups that earlier releases wrote, once for each zxid in them.
func TestRead_RestoresBackupsOfEarlierFormats(t *testing.T) {
	for dir, paths := range map[string]map[Zxid]string{
		"format1": {9: "/old /old/a"},
		"format2": {9: "/old /old/a", 10: "/old /old/a", 11: "/new /old /old/a", 12: "/new /old /old/a"},
		"format3": {5: "/old", 8: "/old /old/a", 0xb: "/b /old /old/a", 0x11: "/b /c /new /old /old/a"},
	} {
		dir = filepath.Join("testdata", dir)
		m, err := read(dirStorage(dir))
		if err != nil {
			t.Fatal(err)
		}
		for z, want := range paths {
			r, _, err := m.rebuild(dirStorage(dir), z)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for path, z := range r.Restorer.TreeAt(r.Zxid).All() {
				if isClientZnode(path, z) {
					got = append(got, path)
				}
			}
			if strings.Join(got, " ") != want || r.Zxid != wire.Zxid(z) || r.MaxClientSeenZxid != wire.Zxid(m.Zxid) {
				t.Errorf("%s restored to %v: got znodes %q, zxid %v, newest seen zxid %v; want %q, %v, %v",
					dir, z, got, r.Zxid, r.MaxClientSeenZxid, want, z, m.Zxid)
			}
		}
	}
}

// sampleBackup returns a copy of the sample backup that a test may modify.
func sampleBackup(t *testing.T) (dir string, m *Manifest) {
	t.Helper()
	dir = t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/format2")); err != nil {
		t.Fatal(err)
	}
	m, err := read(dirStorage(dir))
	if err != nil {
		t.Fatal(err)
	}
	return dir, m
}

// TestRebuild_ErrorNamesDamagedFile: the error names the damaged file, whichever of its bytes was changed.
func TestRebuild_ErrorNamesDamagedFile(t *testing.T) {
	for _, name := range []string{"version-2/snapshot.9", "transactions/after.9"} {
		dir, m := sampleBackup(t)
		path := filepath.Join(dir, name)
		whole, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for i := 0; i < len(whole); i += 7 {
			whole[i] ^= 1
			if err := os.WriteFile(path, whole, 0o600); err != nil {
				t.Fatal(err)
			}
			if _, _, err := m.rebuild(dirStorage(dir), 12); err == nil || !strings.Contains(err.Error(), name) {
				t.Fatalf("%s with byte %d changed: got %v, want an error that names the file", name, i, err)
			}
			whole[i] ^= 1
		}
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		if _, _, err := m.rebuild(dirStorage(dir), 12); err == nil || !strings.Contains(err.Error(), name+" is missing") {
			t.Errorf("without %s: got %v, want an error that says it is missing", name, err)
		}
	}
}

// gapped returns a backup manifest with snapshots at 0x10, 0x40 and 0x50, and logs that lack the zxids between 0x20 and
// 0x40.
func gapped() *Manifest {
	at := func(minute int) time.Time { return time.Date(2026, 3, 1, 12, minute, 0, 0, time.UTC) }
	return &Manifest{Time: at(50), Zxid: 0x60,
		Snapshots: []SnapshotFile{{Zxid: 0x10, Time: at(10), LastTxnMillis: at(9).UnixMilli()}, {Zxid: 0x40, Time: at(40)}, {Zxid: 0x50, Time: at(45)}},
		Logs: []LogFile{{AfterZxid: 0x10, LastZxid: 0x20, MinTxnMillis: at(11).UnixMilli(), MaxTxnMillis: at(15).UnixMilli(), Time: at(20), Steady: true},
			{AfterZxid: 0x40, LastZxid: 0x60, MinTxnMillis: at(41).UnixMilli(), MaxTxnMillis: at(49).UnixMilli(), Time: at(50), Steady: true}}}
}

// A restore starts from the nearest snapshot before the target zxid. A zxid in a gap of the log is refused.
func TestBaseSnapshot_RestoreStartsFromNearestSnapshotWithGaplessLog(t *testing.T) {
	for z, want := range map[Zxid]string{0xf: "begins at 0x10", 0x10: "0x10", 0x20: "0x10", 0x21: "between 0x20 and 0x40",
		0x40: "0x40", 0x4f: "0x40", 0x50: "0x50", 0x60: "0x50", 0x61: "ends at 0x60"} {
		s, err := gapped().baseSnapshot(z)
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && s.Zxid.String() != want {
			t.Errorf("%v: %v, %v; want %s", z, s, err, want)
		}
	}
}

// A target time resolves to the last transaction up to that time. A log file is read only if it spans that time.
func TestResolve_FindsLastTransactionUpToTime(t *testing.T) {
	for clock, want := range map[string]string{"12:08": "the backup begins at", "12:20": "0x20",
		"12:30": "cannot restore to a time between", "12:55": "0x60 late"} {
		when, err := time.Parse("2006-01-02 15:04", "2026-03-01 "+clock)
		if err != nil {
			t.Fatal(err)
		}
		f, err := gapped().resolveTarget(nil, RecoveryTarget{Time: when})
		got := f.zxid.String()
		if f.afterEnd {
			got += " late"
		}
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && got != want {
			t.Errorf("%s: %s, %v; want %s", clock, got, err, want)
		}
	}
	dir, m := sampleBackup(t)
	var at []*schema.Record
	if err := m.Logs[0].forEachRecord(dirStorage(dir), 0, func(r *schema.Record) error { at = append(at, r); return nil }); err != nil || len(at) != 3 {
		t.Fatalf("got %v, %v, want three records", at, err)
	}
	for _, r := range at[1:] {
		f, err := m.resolveTarget(dirStorage(dir), RecoveryTarget{Time: time.UnixMilli(r.Time - 1)})
		if err != nil || f.afterEnd || f.zxid >= Zxid(r.Zxid) || f.zxid < 9 {
			t.Errorf("time just before %v resolved to %+v, %v; want an earlier zxid", r.Zxid, f, err)
		}
	}
}

// treeReplayer replays a backup on a tree, and notes the transactions that succeed.
type treeReplayer struct {
	*znode.Restorer
	at        wire.Zxid
	succeeded []wire.Zxid
}

func (p *treeReplayer) BeginSnapshot(at wire.Zxid) {
	p.Restorer, p.at = znode.NewRestorer(func(wire.SessionID) []byte { return nil }), at
}
func (p *treeReplayer) AddZnode(path string, z *schema.Znode) { p.Insert(path, z) }
func (p *treeReplayer) AddSession(id wire.SessionID)          { p.OpenSession(id, 1) }

func (p *treeReplayer) Apply(r *schema.Record) {
	tree := p.TreeAt(p.at)
	txn, out := znode.Evaluate(tree, r)
	tree.ApplyTxn(r, &txn, nil)
	if p.at = r.Zxid; out.Err == wire.OK {
		p.succeeded = append(p.succeeded, r.Zxid)
	}
}

func TestReplay_VisitsEachTransactionOnce(t *testing.T) {
	replayer := new(treeReplayer)
	gaps, err := (&Store{storage: dirStorage("testdata/format2")}).Replay(replayer)
	seen := replayer.succeeded
	if err != nil || gaps != nil || len(seen) != 3 || seen[0] != 10 {
		t.Errorf("got zxids %v, gaps %v, %v, want three from 0xa and no gap", seen, gaps, err)
	}
}

func TestParseZxid_AcceptsHexAndDecimal(t *testing.T) {
	for s, want := range map[string]wire.Zxid{"0x10000002a": 0x10000002a, "0X10000002A": 0x10000002a, "10000002a": 0x10000002a,
		"4294967338": 0x10000002a, " 42 ": 42, "": 0, "0": 0, "0x": 0, "-1": 0, "zxid": 0, "0xffffffffffffffff": 0} {
		if z, err := ParseZxid(s); z != want || (err == nil) != (want > 0) {
			t.Errorf("%q = %v, %v, want %v", s, z, err, want)
		}
	}
}

// If the server is taking another snapshot, the error says so, although the server's response gives no reason.
func TestSource_ErrorSaysThatAnotherSnapshotIsRunning(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusTooManyRequests)
		_, _ = w.Write([]byte(`{"command": "snapshot", "error": null}`)) // a failed write makes the test's request fail
	}))
	defer server.Close()
	s := &backupSource{endpoint: remote.Endpoint{Root: server.URL}}
	r, err := s.get(t.Context(), "snapshot")
	if err == nil {
		_ = r.Body.Close()
	}
	if err == nil || !strings.Contains(err.Error(), "another snapshot is being taken") {
		t.Error(err)
	}
}

// The backup repeats a throttled request after the delay in the Retry-After header.
func TestSource_HonoursRetryAfter(t *testing.T) {
	t.Parallel()
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked++
		if asked == 1 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	}))
	defer server.Close()
	r, err := (&backupSource{endpoint: remote.Endpoint{Root: server.URL}}).get(t.Context(), "snapshot")
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Body.Close()
	if asked != 2 {
		t.Errorf("sent %d requests, want 2", asked)
	}
}

// The transaction from which a backup continues comes from the newest snapshot at or before the given zxid, even if
// there is a later one.
func TestFindTxnID_IgnoresSnapshotsAfterGivenZxid(t *testing.T) {
	dir, m := sampleBackup(t)
	m.Snapshots = append(m.Snapshots, SnapshotFile{File: snapshotName(0x20), Zxid: 0x20})
	if mark, err := m.findTxnID(dirStorage(dir), 9); err != nil || mark.Zxid == 0 || mark.Zxid > 9 {
		t.Errorf("got %+v, %v, want a zxid from 1 to 9", mark, err)
	}
}

// allFilesExist is a storage in which every file exists, and is empty.
type allFilesExist struct{ storage }

func (allFilesExist) size(string) (int64, error) { return 0, nil }

// With a retention of 20 minutes, pruning keeps the files needed to restore that period, and a new snapshot is due
// after 10 minutes.
func TestPrune_KeepsFilesWithinRetention(t *testing.T) {
	k := &run{Retention: 20 * time.Minute, manifest: gapped(), dir: allFilesExist{}}
	now := time.Date(2026, 3, 1, 13, 3, 0, 0, time.UTC)
	if !k.snapshotDue(now) || k.snapshotDue(now.Add(-10*time.Minute)) {
		t.Error("another snapshot is not due after half of the time")
	}
	k.prune(now)
	if k.manifest.Snapshots[0].Zxid != 0x40 || len(k.manifest.Logs) != 1 || k.done.PrunedFiles != 2 {
		t.Errorf("manifest = %+v, want it to begin at 0x40, with one log", k.manifest)
	}
	k.prune(now.Add(time.Hour))
	if len(k.manifest.Snapshots) != 1 || k.manifest.Snapshots[0].Zxid != 0x50 || len(k.manifest.Logs) != 1 {
		t.Errorf("manifest = %+v, want the snapshot at 0x50 and one log", k.manifest)
	}
}

// A server without a quorum responds with status 200 and an error in the body. The backup must return that error.
func TestSource_ReportsUnavailableServer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"command": "configuration", "error": "This ZooKeeper instance is not currently serving requests"}`))
	}))
	defer server.Close()
	err := (&backupSource{endpoint: remote.Endpoint{Root: server.URL}, cfg: &config.Config{ClientPort: 2181}}).check(t.Context())
	if err == nil || !strings.Contains(err.Error(), "not currently serving requests; run 'troupe status'") {
		t.Error(err)
	}
}
