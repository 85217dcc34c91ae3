package zookeeper

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"troupe/wire"
)

func TestLogWithWriteAfter_FindsOnlyAClientsChange(t *testing.T) {
	const copied = 5
	type txn struct {
		kind    wire.OpCode
		session wire.SessionID
	}
	write, open, cleanUp := txn{wire.OpDelete, 7}, txn{wire.OpCreateSession, 7}, txn{wire.OpDeleteContainer, 0}
	for name, c := range map[string]struct {
		logs      map[wire.Zxid][]txn // by first zxid; nil for a damaged log
		snapshots []wire.Zxid
		want      string
		wantError bool
	}{
		"no later transaction":     {logs: map[wire.Zxid][]txn{4: {write, write}}},
		"in the same log":          {logs: map[wire.Zxid][]txn{1: {open}, 5: {write, write}}, want: "log.5"},
		"in a new log":             {logs: map[wire.Zxid][]txn{5: {write}, 6: {open}, 7: {open, write}}, want: "log.7"},
		"ZooKeeper's own":          {logs: map[wire.Zxid][]txn{5: {write}, 6: {cleanUp, open}}, snapshots: []wire.Zxid{7}},
		"the copy had no log":      {logs: map[wire.Zxid][]txn{6: {open}}, snapshots: []wire.Zxid{5, 6}},
		"no snapshot":              {logs: map[wire.Zxid][]txn{6: {open}}},
		"purged since":             {logs: map[wire.Zxid][]txn{9: {open}}, snapshots: []wire.Zxid{8}, want: "log.9"},
		"damage before the copy":   {logs: map[wire.Zxid][]txn{5: nil}},
		"damage after the copy":    {logs: map[wire.Zxid][]txn{5: {write}, 6: nil}, wantError: true},
		"only a snapshot is later": {logs: map[wire.Zxid][]txn{5: {write}}, snapshots: []wire.Zxid{1 << 32}},
	} {
		dir := t.TempDir()
		save := func(kind string, zxid wire.Zxid, content []byte) {
			path := filepath.Join(dir, versionDir, fmt.Sprintf("%s.%x", kind, uint64(zxid)))
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, content, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		for first, txns := range c.logs {
			log := []byte(logMagic + "\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00")
			for i, one := range txns { // the body is a path, or begins with a timeout
				log = append(log, record(first+wire.Zxid(i), 1, one.kind, one.session, []byte("\x00\x00\x00\x02/a"), true, 0)...)
			}
			if txns == nil {
				log[0]++
			}
			save("log", first, log)
		}
		for _, zxid := range c.snapshots {
			save("snapshot", zxid, nil)
		}
		files, err := FindFiles(dir, "")
		if err != nil {
			t.Fatal(err)
		}
		got, err := files.LogWithWriteAfter(copied)
		if _, file := filepath.Split(got); file != c.want || (err != nil) != c.wantError {
			t.Errorf("%s: got %q and %v, want %q and an error = %t", name, got, err, c.want, c.wantError)
		}
	}
}
