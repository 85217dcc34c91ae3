package importer

import (
	"encoding/binary"
	"errors"
	"hash/adler32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/wire"
)

// session returns a transaction log of Apache ZooKeeper with one transaction, which creates a session.
func session(z wire.Zxid) []byte {
	var e wire.Encoder
	e.Int64(1)
	e.Int32(0)
	e.Int64(int64(z))
	e.Int64(1_700_000_000_000)
	e.Int32(int32(wire.OpCreateSession))
	e.Int32(30_000)
	log := []byte("ZKLG\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00")
	log = binary.BigEndian.AppendUint64(log, uint64(adler32.Checksum(e.Bytes())))
	log = binary.BigEndian.AppendUint32(log, uint32(len(e.Bytes())))
	return append(append(log, e.Bytes()...), 'B')
}

// TestCheckExported_FailsIfZooKeeperHasWrittenSinceTheExport: a server does not go on with its own data once an Apache
// ZooKeeper has written to the directory into which this data was exported.
func TestCheckExported_FailsIfZooKeeperHasWrittenSinceTheExport(t *testing.T) {
	cfg := config.Default()
	cfg.DataDir = t.TempDir()
	cfg.DataLogDir = cfg.DataDir
	check := func() error { return CheckNoWritesSinceExport(&cfg, persistence.Options{}) }
	state, log, _, err := persistence.Open(cfg.DataDir, cfg.DataLogDir, persistence.Options{})
	if err := errors.Join(err, log.Close(), state.Close(), check()); err != nil {
		t.Fatal(err)
	}
	tree := znode.NewRestorer(func(wire.SessionID) []byte { return nil }).Tree(3, nil)
	if _, err := Export(cfg.DataDir, tree, 0, 0); err != nil {
		t.Fatal(err)
	}
	if err := check(); err != nil {
		t.Errorf("with an unused export: error = %v, want nil", err)
	}
	used := filepath.Join(cfg.DataDir, "version-2", "log.4")
	if err := os.WriteFile(used, session(4), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := check(); err == nil || !strings.Contains(err.Error(), used) {
		t.Errorf("error = %v, want one that names %s", err, used)
	}
	if err := os.RemoveAll(cfg.StateDir()); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.RemoveAll(cfg.LogDir()), check()); err != nil {
		t.Errorf("without data of this server's own: error = %v, want nil", err)
	}
}
