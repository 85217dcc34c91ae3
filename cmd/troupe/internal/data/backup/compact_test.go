//go:build integration

package backup

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/cmd/troupe/internal/data/backup/s3"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestCompaction_ThirtyDaysOfBackupsLeaveFewFiles(t *testing.T) {
	t.Parallel()
	const every, keep, logBytes = 20 * time.Second, 30 * 24 * time.Hour, 20 << 10
	now := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	k := &run{Retention: keep, Interval: every, dir: allFilesExist{},
		manifest: &Manifest{Zxid: 1, Snapshots: []SnapshotFile{{Zxid: 1, Time: now}}}}
	m, limit, written, rewritten := k.manifest, 0, int64(0), int64(0)
	for range 40 * 24 * time.Hour / every {
		now, written = now.Add(every), written+logBytes
		if k.snapshotDue(now) {
			m.Snapshots = append(m.Snapshots, SnapshotFile{Zxid: m.Zxid + 1, Time: now})
		}
		m.Logs, m.Zxid = append(m.Logs, LogFile{Bytes: logBytes, AfterZxid: m.Zxid, LastZxid: m.Zxid + 2, Time: now}), m.Zxid+2
		k.prune(now)
		if first, end := m.mergeableRun(); first < end {
			merged := mergedLog(m.Logs[first:end])
			m.Logs, rewritten = slices.Replace(m.Logs, first, end, merged), rewritten+merged.Bytes
		}
		limit = max(limit, len(m.Logs)+len(m.Snapshots))
	}
	t.Logf("at most %d files; each byte rewritten %.1f times", limit, float64(rewritten)/float64(written))
	if limit >= 1000 || rewritten > 4*written {
		t.Errorf("at most %d files and %d of %d bytes rewritten, want under 1000 and at most four times", limit, rewritten, written)
	}
	if all := m.restorableRanges(); len(all) != 1 || now.Sub(all[0].Time) < keep || now.Sub(all[0].Time) > keep+keep/2 {
		t.Errorf("stretches = %+v, want one of 30 to 45 days before %v", all, now)
	}
}

// emptyTransactionLog writes a log with one transaction that changes nothing.
func emptyTransactionLog(t *testing.T, dir storage, zxid Zxid, at time.Time) LogFile {
	r := &schema.Record{Zxid: wire.Zxid(zxid), ClusterVersion: schema.ClusterVersionFirst, Op: wire.OpNewEpoch, Time: at.UnixMilli()}
	content := wal.AppendBackupRecord(nil, schema.Entry{Zxid: r.Zxid, Data: schema.NewPacker().PackRecord(nil, r)})
	entry, err := putFile(dir, logName(zxid-1), bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	l := LogFile{FileEntry: entry, AfterZxid: zxid - 1}
	l.add(r)
	return l
}

// manyLogs returns a copy of the sample backup, extended with enough one-transaction log files to trigger a merge.
func manyLogs(t *testing.T) (dirStorage, *Manifest) {
	path, m := sampleBackup(t)
	for range mergeFiles {
		m.Logs = append(m.Logs, emptyTransactionLog(t, dirStorage(path), m.lastZxid()+1, m.Time))
	}
	if err := m.store(dirStorage(path)); err != nil {
		t.Fatal(err)
	}
	return dirStorage(path), m
}

func TestCompaction_DoesNotDisturbAReader(t *testing.T) {
	dir, m := manyLogs(t)
	reader, err := read(dir)
	if err != nil {
		t.Fatal(err)
	}
	m, n, err := m.compact(dir, m.uniqueName(""))
	if n != mergeFiles || err != nil || m.removeUnlisted(dir) != nil {
		t.Fatalf("merged %d files, %v; want %d", n, err, mergeFiles)
	}
	if files, _ := dir.list(logDir + "/"); len(files) != 2 || m.Format != format {
		t.Errorf("files = %v in format %d, want two in format %d", files, m.Format, format)
	}
	for _, manifest := range []*Manifest{reader, m} {
		for _, z := range []Zxid{11, 20, m.Zxid} {
			if r, _, err := manifest.rebuild(dir, z); err != nil || Zxid(r.Zxid) != z {
				t.Errorf("generation %d: rebuilding zxid %v failed or reached another zxid: %v", manifest.Generation, z, err)
			}
		}
	}
}

func TestCompaction_DamagedLogFileIsReportedAndForcesNewSnapshot(t *testing.T) {
	dir, m := manyLogs(t)
	name := m.Logs[3].File
	if err := corruptFile(dir.path(name)); err != nil {
		t.Fatal(err)
	}
	m, _, err := m.compact(dir, m.uniqueName(""))
	if err == nil || !strings.Contains(err.Error(), name) {
		t.Errorf("merge: got %v, want damage in %s", err, name)
	}
	r, err := (&Store{storage: dir}).ListRanges()
	if err != nil || len(r.DamagedFiles) != 1 || len(r.Gaps) != 1 || !strings.Contains(r.Gaps[0].GapReason, name) || m.checkSizes(dir, m.Zxid) == nil {
		t.Errorf("list = %+v, %v, want a gap by %s", r, err, name)
	}
}

func TestVerify_FindsDamageAndWrongDigests(t *testing.T) {
	for want, harm := range map[string]func(dir string, m *Manifest) error{
		"":                            func(string, *Manifest) error { return nil },
		"is missing":                  func(dir string, m *Manifest) error { return os.Remove(filepath.Join(dir, m.Logs[0].File)) },
		"does not match its checksum": func(dir string, m *Manifest) error { return corruptFile(filepath.Join(dir, m.Logs[0].File)) },
		"but the server had 1234":     func(dir string, m *Manifest) error { m.Logs[0].Digest = "1234"; return m.store(dirStorage(dir)) },
	} {
		dir, m := sampleBackup(t)
		if err := harm(dir, m); err != nil {
			t.Fatal(err)
		}
		r, err := (&Store{storage: dirStorage(dir)}).Verify()
		switch {
		case err != nil:
			t.Errorf("%q: %v", want, err)
		case want == "" &&
			(len(r.DamagedFiles)+len(r.Gaps) > 0 || r.Replay.Transactions != 3 || r.Replay.FilesWithoutDigest != 2 || r.RestorableRanges[0].To.Zxid != 12):
			t.Errorf("intact backup: got %+v, %+v; want no damage, no gap, 3 transactions and 2 files without a digest", r, r.Replay)
		case want != "" && (len(r.DamagedFiles) != 1 || len(r.Gaps) != 1 || !strings.Contains(r.Gaps[0].GapReason, want) || r.RestorableRanges[0].To.Zxid != 9):
			t.Errorf("got %+v, want a gap after 0x9 by %q", r, want)
		}
	}
}

func TestRestore_RefusesATreeWithAnotherDigest(t *testing.T) {
	dir, m := sampleBackup(t)
	m.Logs[0].Digest = "1234"
	require.NoError(t, m.store(dirStorage(dir)))
	restore := func(at wire.Zxid, accepts bool) error {
		cfg := config.Default()
		cfg.DataDir = t.TempDir()
		cfg.DataLogDir = cfg.DataDir
		_, err := Restore(&cfg, &Store{storage: dirStorage(dir), AcceptDigestMismatch: accepts}, RecoveryTarget{Zxid: at}, false, zerolog.Nop())
		if err != nil && datadir.HasDatabases(cfg.StateDir()) {
			t.Error("a refused restore has stored data")
		}
		return err
	}
	if err := restore(0, false); err == nil || !strings.Contains(err.Error(), "--accept-data-loss") {
		t.Errorf("got %v, want a refusal that names the flag", err)
	}
	require.NoError(t, restore(9, false))
	require.NoError(t, restore(0, true))
}

// openHook is a storage that calls a function before it opens a file.
type openHook struct {
	storage
	before func()
}

func (h openHook) open(name string) (io.ReadCloser, error) {
	h.before()
	return h.storage.open(name)
}

func TestVerify_FileRemovedByConcurrentRetentionIsNotDamage(t *testing.T) {
	path, m := sampleBackup(t)
	dir := dirStorage(path)
	prune := sync.OnceFunc(func() {
		m.Logs = nil
		if err := errors.Join(m.store(dir), m.removeUnlisted(dir)); err != nil {
			t.Fatal(err)
		}
	})
	if r, err := (&Store{storage: openHook{dir, prune}}).Verify(); err != nil || len(r.DamagedFiles) > 0 {
		t.Errorf("got %+v, %v, want no damage", r, err)
	}
}

func (h openHook) sub(name string) storage { return openHook{h.storage.sub(name), h.before} }

func TestVerify_TimelineThatExpiresMeanwhileIsNotDamage(t *testing.T) {
	dir := dirStorage(t.TempDir())
	if err := os.CopyFS(string(dir), os.DirFS("testdata/format4")); err != nil {
		t.Fatal(err)
	}
	expire := sync.OnceFunc(func() {
		if err := os.RemoveAll(dir.path(timelineDir(2))); err != nil {
			t.Fatal(err)
		}
	})
	r, err := (&Store{storage: openHook{dir, expire}}).Verify()
	if err != nil || len(r.DamagedFiles) > 0 || len(r.Timelines) != 1 {
		t.Errorf("got %+v, %v, want timeline 3 alone, and no damage", r, err)
	}
}

func TestOpen_RefusesS3URLWithOneSlash(t *testing.T) {
	if _, err := Open(t.Context(), "s3:/bucket/prefix", s3.Options{}); err == nil || !strings.Contains(err.Error(), "two slashes") {
		t.Errorf("got %v, want an error that asks for two slashes", err)
	}
}

func TestReport_ListsGapsBetweenRestorableRanges(t *testing.T) {
	r := gapped().report(dirStorage("d"), nil)
	if len(r.RestorableRanges) != 2 || r.RestorableRanges[1].To.Zxid != 0x60 || len(r.Gaps) != 1 ||
		r.Gaps[0].From != r.RestorableRanges[0].To || r.Gaps[0].To != r.RestorableRanges[1].From {
		t.Errorf("got %+v, want two ranges and the gap between 0x20 and 0x40", r)
	}
}
