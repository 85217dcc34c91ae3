package importer

import (
	"bytes"
	"maps"
	"os"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/datatest"
	"troupe/actors/actortest/logtest"
	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// exported returns a disk without data of its own, and with an export that ends in epoch 1.
func exported(t *testing.T) *datatest.Disk {
	d := datatest.New(t)
	d.Join("former")
	d.Write(3)
	d.Wipe()
	d.Tree.SetMembership(d.Lines(1, 2, 3), d.LastZxid(), 0)
	_, err := Export(d.Config.DataDir, d.Tree, 1, 1)
	d.Must(err)
	return d
}

func TestImport_OfAnExportHasTheWritesButNotTheMembership(t *testing.T) {
	for _, isMember := range []bool{false, true} {
		d := exported(t)
		if isMember {
			d.Configure(d.Lines(1, 4, 5))
		}
		log := new(logtest.Buffer)
		tree, err := Import(d.Config, persistence.Options{}, nil, zerolog.New(log))
		d.Must(err)
		if config, _ := tree.Lookup(znode.ConfigPath); len(d.Missing(tree)) > 0 || len(config.Data) > len("version=100000005") {
			t.Errorf("member %t: the tree lacks %v, and has the membership %q", isMember, d.Missing(tree), config.Data)
		}
		// The exported ensemble may have gone on, so a standalone server must get ahead of its clients at once.
		if isAhead := tree.AppliedZxid().Epoch() > 2; isAhead == isMember {
			t.Errorf("member %t: the tree is at %v", isMember, tree.AppliedZxid())
		}
		for _, code := range []string{"import_unknown_acl_schemes", "import_snapshots_skipped", "import_ephemerals_removed", "import_acls_missing"} {
			if log.Contains(code) {
				t.Errorf("member %t: a clean import logs %s", isMember, code)
			}
		}
	}
}

// Without the record, a server that is emptied later would serve the tree of the migration day again.
func TestImport_CompletesTheRecordOfAnEarlierImport(t *testing.T) {
	for name, c := range map[string]struct {
		record string // what the next start finds; "" for no file
		warns  bool
	}{
		"a crash has followed the import": {warns: true},
		"an earlier release":              {record: recordText},
		"a complete record":               {record: recordText + zxidLabel + "0x4\n"},
	} {
		d := newDisk(t)
		if err := d.start(); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove(RecordPath(&d.cfg)); err != nil {
			t.Fatal(err)
		}
		if c.record != "" {
			d.write(recordName, []byte(c.record))
		}
		log := new(logtest.Buffer)
		if _, err := Import(&d.cfg, persistence.Options{}, nil, zerolog.New(log)); err != nil || log.Contains("import_old_files_stale") != c.warns {
			t.Errorf("%s: got %v and %s, want a warning: %t", name, err, log, c.warns)
		}
		d.empty()
		d.wantEmptied(name, true)
		d.write("version-2/log.5", session(5))
		d.wantEmptied(name+", after a write of ZooKeeper", false)
	}
}

func TestStoreRecovered_EndsSessionsAndKeepsTheClusterVersion(t *testing.T) {
	for _, isMember := range []bool{false, true} {
		d := datatest.New(t)
		d.Join("former")
		d.Write(3)
		d.Wipe()
		if isMember {
			d.Configure(d.Lines(1, 2))
		}
		last := d.LastZxid()
		version := d.Tree.ClusterVersion()
		d.Must(StoreRecovered(d.Config, persistence.Options{}, d.Tree, last, 9))
		d.Update(func(s *snapshot.Snapshot, l *wal.Log) error {
			accepted, _ := l.Epochs()
			zxid, _ := s.ZxidAndDigest()
			// A member's history must let no earlier leader's log pass for a part of it.
			hasOwnHistory := l.EpochHistory().TenureID(zxid.Epoch()) != 0
			if s.ClusterVersion() != version || accepted < 9 || (zxid == last) != isMember || !hasOwnHistory {
				t.Errorf("member %t: got the version %d, the epoch %d, the zxid %v and the history %v", isMember, s.ClusterVersion(), accepted, zxid, l.EpochHistory())
			}
			sessions := make(map[wire.SessionID]bool)
			err := s.Load(func(string, []byte) error { return nil }, func(id int64, _ []byte) error {
				sessions[wire.SessionID(id)] = true
				return nil
			})
			if len(sessions) != 1 || !sessions[dummySession] {
				t.Errorf("member %t: got the sessions %v, want only the one whose expiry is the first record", isMember, sessions)
			}
			return err
		})
	}
}

func TestStreamSnapshot_SendsEveryZnodeOrFails(t *testing.T) {
	for _, isCorrupt := range []bool{false, true} {
		d := datatest.New(t)
		d.Write(3)
		c := checkpoint(d.Tree)
		values := make(map[string][]byte)
		for path, value := range c.Nodes {
			if !znode.IsBuiltIn(path) || path == "/" { // a checkpoint has only the built-in znodes that have changed
				values[path] = bytes.Clone(value)
			}
		}
		if isCorrupt {
			values[d.Acknowledged[1]] = []byte{0xff}
		}
		c.Nodes = maps.All(values)
		var stream bytes.Buffer
		d.Update(func(s *snapshot.Snapshot, _ *wal.Log) error {
			d.Must(s.Commit(c))
			e, err := s.Export()
			d.Must(err)
			defer e.Close()
			if err := StreamSnapshot(&stream, e); (err != nil) != isCorrupt {
				t.Errorf("corrupt %t: got %v", isCorrupt, err)
			}
			return nil
		})
		if isCorrupt {
			continue
		}
		r := znode.NewRestorer(zookeeper.SessionPassword)
		_, err := zookeeper.ReadSnapshot(&stream, r)
		d.Must(err)
		if got := r.TreeAt(d.LastZxid()); len(d.Missing(got)) > 0 || got.Counts().Nodes != d.Tree.Counts().Nodes {
			t.Errorf("got %+v, without %v; want %+v", got.Counts(), d.Missing(got), d.Tree.Counts())
		}
	}
}
