//go:build integration

package backup

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/persistence/wal"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// fakeServer starts a fake admin server with the sample backup's data and one session, and returns its configuration. If
// logged is false, the server acts as if its WAL had been purged.
func fakeServer(t *testing.T, logged bool) *config.Config {
	t.Helper()
	dir, m := sampleBackup(t)
	r, _, err := m.rebuild(dirStorage(dir), m.Zxid)
	if err != nil {
		t.Fatal(err)
	}
	var snapshot bytes.Buffer
	content := &zookeeper.SnapshotContent{Zxid: r.Zxid, Sessions: map[wire.SessionID]int32{7: 30_000}, Nodes: r.Restorer.TreeAt(r.Zxid).All()}
	if err := zookeeper.WriteSnapshot(&snapshot, content); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(filepath.Join(dir, m.Logs[0].File))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var last []byte
	for z := wire.Zxid(0); z < r.Zxid; {
		e, err := wal.ReadBackupRecord(f, z)
		if err != nil {
			t.Fatal(err)
		}
		last, z = wal.AppendBackupRecord(nil, e), e.Zxid
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		w.Header().Set("last_zxid", r.Zxid.String())
		answer := []byte(`{"client_port":2181,"current_config":{},"error":null}`)
		switch filepath.Base(q.URL.Path) {
		case "backup_barrier":
			answer = fmt.Appendf(nil, `{"zxid":%q,"time_ms":%d,"error":null}`, r.Zxid, time.Now().UnixMilli())
		case "snapshot":
			answer = snapshot.Bytes()
		case "transactions":
			if !logged {
				w.WriteHeader(http.StatusGone)
				return
			}
			answer = last
			w.Header().Set("Content-Type", "application/octet-stream")
		}
		_, _ = w.Write(answer) // a failed write makes the test's request fail
	}))
	t.Cleanup(server.Close)
	cfg := &config.Config{ClientPort: 2181, Admin: config.Admin{Enabled: true, Snapshot: true, Address: "127.0.0.1", CommandURL: "/commands"}}
	if _, err := fmt.Sscanf(server.URL, "http://127.0.0.1:%d", &cfg.Admin.Port); err != nil {
		t.Fatal(err)
	}
	return cfg
}

// If a file that the newest state needs is truncated or missing, the next backup copies a snapshot and says why. The
// newest state is then restorable, and the following backup is incremental.
func TestTake_TruncatedBackupFileForcesNewSnapshot(t *testing.T) {
	cfg := fakeServer(t, true)
	tears := map[string]func(path string) error{"is missing": os.Remove, "has 3 bytes": func(path string) error { return os.Truncate(path, 3) }}
	for what, tear := range tears {
		dir, _ := sampleBackup(t)
		for _, name := range []string{"transactions/after.9", "version-2/snapshot.c"} { // the backup after the first damage writes the second file
			if err := tear(filepath.Join(dir, name)); err != nil {
				t.Fatal(err)
			}
			done, err := TakeBackup(t.Context(), cfg, Options{Destination: dir})
			if err != nil || !done.CopiedSnapshot || !strings.HasPrefix(done.LogGapReason, name+" "+what) {
				t.Fatalf("%s %s: got %+v, %v, want a new snapshot and that reason", name, what, done, err)
			}
			done, err = TakeBackup(t.Context(), cfg, Options{Destination: dir})
			if err != nil || done.CopiedSnapshot || done.LogGapReason != "" {
				t.Errorf("the following backup: got %+v, %v; want an incremental one without a gap", done, err)
			}
			m, err := read(dirStorage(dir))
			if err != nil {
				t.Fatal(err)
			}
			if r, _, err := m.rebuild(dirStorage(dir), m.Zxid); err != nil || r.Zxid != 12 {
				t.Errorf("%s %s: got %v, want the state at zxid 12", name, what, err)
			}
		}
	}
}

// TestTake_ReplacesDamagedSnapshotAfterServerPurgedItsLog: after an earlier snapshot was removed or damaged, the next backup copies all data, although the
// servers no longer have their logs.
func TestTake_ReplacesDamagedSnapshotAfterServerPurgedItsLog(t *testing.T) {
	cfg := fakeServer(t, false)
	for what, harm := range map[string]func(path string) error{"missing": os.Remove, "spoiled": corruptFile} {
		dir, m := sampleBackup(t)
		for _, name := range []string{"version-2/snapshot.9", "version-2/snapshot.c"} { // the backup after the first damage writes the second file
			m.LastTxn = nil
			if err := errors.Join(m.store(dirStorage(dir)), harm(filepath.Join(dir, name))); err != nil {
				t.Fatal(err)
			}
			done, err := TakeBackup(t.Context(), cfg, Options{Destination: dir})
			if err != nil || !done.CopiedSnapshot || !strings.Contains(done.LogGapReason, name) {
				t.Fatalf("%s %s: got %+v, %v, want a new snapshot and that reason", name, what, done, err)
			}
			m, err = read(dirStorage(dir))
			if err != nil {
				t.Fatal(err)
			}
			if r, _, err := m.rebuild(dirStorage(dir), m.Zxid); err != nil || r.Zxid != 12 {
				t.Errorf("%s %s: got %v, want the state at zxid 12", name, what, err)
			}
		}
	}
}

// If the requested state does not need the truncated backup file, the restore succeeds, and its result names that file.
func TestRestore_WarnsAboutUnneededDamagedFile(t *testing.T) {
	dir, m := sampleBackup(t)
	if err := os.Truncate(filepath.Join(dir, m.Logs[0].File), 3); err != nil {
		t.Fatal(err)
	}
	at := t.TempDir()
	done, err := Restore(&config.Config{DataDir: at, DataLogDir: at}, &Store{storage: dirStorage(dir)}, RecoveryTarget{Zxid: 9}, false, zerolog.Nop())
	if err != nil || done.DamagedFileErr == nil || !strings.Contains(done.DamagedFileErr.Error(), m.Logs[0].File) {
		t.Errorf("got %+v, %v, want a restore that names the damaged log", done, err)
	}
	if _, err = Restore(&config.Config{DataDir: at, DataLogDir: at}, &Store{storage: dirStorage(dir)}, RecoveryTarget{},
		true, zerolog.Nop()); err == nil || !strings.Contains(err.Error(), "is damaged") {
		t.Error(err)
	}
}

// TestRestore_FallsBackToEarlierSnapshot: if the newest snapshot is damaged, an earlier one and the log give the same data.
func TestRestore_FallsBackToEarlierSnapshot(t *testing.T) {
	dir, _ := sampleBackup(t)
	if _, err := TakeBackup(t.Context(), fakeServer(t, true), Options{Destination: dir, ForceSnapshot: true}); err != nil {
		t.Fatal(err)
	}
	for _, harm := range []func(path string) error{corruptFile, os.Remove} {
		if err := harm(filepath.Join(dir, "version-2/snapshot.c")); err != nil {
			t.Fatal(err)
		}
		at := t.TempDir()
		done, err := Restore(&config.Config{DataDir: at, DataLogDir: at}, &Store{storage: dirStorage(dir)}, RecoveryTarget{}, false, zerolog.Nop())
		if err != nil || done.Zxid != 12 || done.DamagedFileErr == nil || !strings.Contains(done.DamagedFileErr.Error(), "version-2/snapshot.c") {
			t.Errorf("got %+v, %v, want a restore to zxid 12 that names the damaged snapshot", done, err)
		}
	}
}

// TestReplay_ReportsDamageAsGaps: transactions in undamaged files are replayed, and the rest is returned as gaps.
func TestReplay_ReportsDamageAsGaps(t *testing.T) {
	for _, c := range []struct {
		harm       string
		whole      bool // the backup also ends with a snapshot
		gaps, want string
	}{
		{harm: "transactions/after.9", gaps: "0x9-0xc"},
		{harm: "transactions/after.9", whole: true, gaps: "0x9-0xc"},
		{harm: "version-2/snapshot.9", whole: true, gaps: "0x9-0xc"},
		{harm: "version-2/snapshot.c", whole: true},
		{harm: "version-2/snapshot.9", want: "is damaged"},
	} {
		dir, _ := sampleBackup(t)
		if c.whole {
			if _, err := TakeBackup(t.Context(), fakeServer(t, true), Options{Destination: dir, ForceSnapshot: true}); err != nil {
				t.Fatal(err)
			}
		}
		if err := corruptFile(filepath.Join(dir, c.harm)); err != nil {
			t.Fatal(err)
		}
		gaps, err := (&Store{storage: dirStorage(dir)}).Replay(new(treeReplayer))
		got := ""
		for _, g := range gaps {
			got += g.AfterZxid + "-" + g.BeforeZxid
			if !strings.Contains(g.Reason, c.harm) {
				t.Errorf("%+v: gap = %+v, want it to name the damaged file", c, g)
			}
		}
		if got != c.gaps || (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("want %+v, got gaps %q, %v", c, got, err)
		}
	}
}

// corruptFile flips a bit in the middle of a file.
func corruptFile(path string) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	b[len(b)/2] ^= 1
	return os.WriteFile(path, b, 0o600)
}

func TestExtractSubtree_TreatsDamageAfterRestorePointAsGap(t *testing.T) {
	for _, damagedSnapshot := range []bool{false, true} {
		dir, m := sampleBackup(t)
		cfg, log := fakeServer(t, true), m.Logs[0].File
		if damagedSnapshot {
			if _, err := TakeBackup(t.Context(), cfg, Options{Destination: dir, ForceSnapshot: true}); err != nil {
				t.Fatal(err)
			}
			if err := corruptFile(filepath.Join(dir, "version-2/snapshot.c")); err != nil {
				t.Fatal(err)
			}
		}
		if err := corruptFile(filepath.Join(dir, log)); err != nil {
			t.Fatal(err)
		}
		extract := func(at RecoveryTarget) (*ExtractedSubtree, error) {
			return (&Store{storage: dirStorage(dir)}).ExtractSubtree(t.Context(), SubtreeSelection{Target: at, Path: "/", RestorePath: "/"}, cfg, Options{})
		}
		for _, at := range []RecoveryTarget{{Zxid: 9}, {Time: m.Snapshots[0].Time}} {
			x, err := extract(at)
			if err != nil {
				t.Fatalf("target %+v: got %v, want the subtree", at, err)
			}
			if last := x.Nodes[len(x.Nodes)-1]; x.Zxid != 9 || len(x.LogGaps) != 1 || !strings.Contains(x.LogGaps[0], log) || last.Version < gapMargin {
				t.Errorf("target %+v: got zxid %v, gaps %q, version %d; want 0x9, a gap that names %s, and the margin",
					at, x.Zxid, x.LogGaps, last.Version, log)
			}
		}
		for _, at := range []RecoveryTarget{{Zxid: 11}, {Time: time.UnixMilli(m.Logs[0].MaxTxnMillis - 1)}} {
			if _, err := extract(at); !errors.Is(err, errDamaged) {
				t.Errorf("target %+v in the damaged log: got %v, want an error about the damage", at, err)
			}
		}
	}
}
