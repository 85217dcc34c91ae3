package importer

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/wire"
)

// disk has ZooKeeper's files, which end at zxid 4.
type disk struct {
	*testing.T
	cfg config.Config
}

func newDisk(t *testing.T) *disk {
	d := &disk{T: t, cfg: config.Default()}
	d.cfg.DataDir = t.TempDir()
	d.cfg.DataLogDir = d.cfg.DataDir
	_, err := Export(d.cfg.DataDir, znode.NewRestorer(func(wire.SessionID) []byte { return nil }).Tree(3, nil), 0, 0)
	require.NoError(t, errors.Join(err, os.Remove(filepath.Join(d.cfg.DataDir, "version-2", "exported"))))
	d.write("version-2/log.4", session(4))
	return d
}

func (d *disk) write(name string, content []byte) {
	require.NoError(d.T, os.WriteFile(filepath.Join(d.cfg.DataDir, name), content, 0o600))
}

func (d *disk) start() error {
	_, err := Import(&d.cfg, persistence.Options{NoSync: true}, nil, zerolog.Nop())
	return err
}

func (d *disk) empty() { require.NoError(d.T, os.RemoveAll(d.cfg.StateDir())) }

func (d *disk) wantEmptied(when string, want bool) {
	d.Helper()
	if got, err := IsEmptied(&d.cfg, persistence.Options{}); got != want || err != nil {
		d.Errorf("%s: IsEmptied = %t, %v; want %t", when, got, err, want)
	}
}

func TestIsEmptied_HoldsUntilZooKeeperWrites(t *testing.T) {
	for name, afterImport := range map[string]func(*disk){
		"this release":                   func(*disk) {},
		"a release that records no zxid": func(d *disk) { d.write(recordName, []byte("old\n")); require.NoError(t, d.start()) },
		"a crash before the record":      func(d *disk) { require.NoError(t, errors.Join(os.Remove(RecordPath(&d.cfg)), d.start())) },
	} {
		d := newDisk(t)
		d.wantEmptied("before the import", false)
		require.NoError(t, d.start())
		afterImport(d)
		d.wantEmptied(name+", with data", false)
		d.empty()
		d.wantEmptied(name+", emptied", true)
		d.write("version-2/snapshot.100000000", nil)
		d.wantEmptied(name+", after ZooKeeper has only joined a leader", true)
		d.write("version-2/log.5", session(5))
		d.wantEmptied(name+", after a write", false)
	}
}

func TestImport_NoticesZooKeepersWritesBesideAServerThatStartedEmpty(t *testing.T) {
	d := newDisk(t)
	require.NoError(t, d.start())
	d.empty()
	state, log, _, err := persistence.Open(d.cfg.DataDir, d.cfg.DataLogDir, persistence.Options{IgnoreZooKeeperFiles: true})
	require.NoError(t, err)
	require.NoError(t, errors.Join(log.Close(), state.Close(), d.start()))
	d.write("version-2/log.5", session(5))
	if err := d.start(); err == nil || !strings.Contains(err.Error(), "diverged") {
		t.Errorf("got %v, want a refusal of the diverged copies", err)
	}
}

func TestIsEmptied_HoldsIfOnlyDataLogDirIsLeft(t *testing.T) {
	d := newDisk(t)
	d.cfg.DataLogDir = t.TempDir()
	logs := filepath.Join(d.cfg.DataLogDir, "version-2")
	require.NoError(t, os.Mkdir(logs, 0o700))
	require.NoError(t, os.Rename(filepath.Join(d.cfg.DataDir, "version-2", "log.4"), filepath.Join(logs, "log.4")))
	require.NoError(t, d.start())
	d.empty()
	require.NoError(t, os.RemoveAll(d.cfg.LogDir()))
	require.NoError(t, os.Remove(RecordPath(&d.cfg)))
	d.wantEmptied("after the operator has deleted the record in dataDir", false)
	d.cfg.DataDir = t.TempDir()
	d.wantEmptied("with a new disk for dataDir", true)
	require.NoError(t, os.Remove(RecordPath(&d.cfg)))
	d.wantEmptied("after the operator has deleted the record in dataLogDir", false)
}
