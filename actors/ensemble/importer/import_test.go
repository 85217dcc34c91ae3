package importer

import (
	"encoding/binary"
	"hash/adler32"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/datatest"
	"troupe/actors/actortest/require"
	"troupe/persistence"
	"troupe/wire"
)

// setRoot returns a record for ZooKeeper's log that sets the data of "/". Any digest makes it differ from the tree.
func setRoot(z wire.Zxid, digest ...int64) []byte {
	var e wire.Encoder
	e.Int64(1)
	e.Int32(0)
	e.Int64(int64(z))
	e.Int64(1_700_000_000_000)
	e.Int32(int32(wire.OpSetData))
	e.String("/")
	e.String("value")
	e.Int32(1)
	for _, d := range digest {
		e.Int32(2)
		e.Int64(d)
	}
	record := binary.BigEndian.AppendUint64(nil, uint64(adler32.Checksum(e.Bytes())))
	record = binary.BigEndian.AppendUint32(record, uint32(len(e.Bytes())))
	return append(append(record, e.Bytes()...), 'B')
}

// startEmpty gives the server data of its own, as a start before ZooKeeper's files were copied in does.
func (d *disk) startEmpty() {
	state, log, _, err := persistence.Open(d.cfg.DataDir, d.cfg.DataLogDir, persistence.Options{IgnoreZooKeeperFiles: true, NoSync: true})
	require.NoError(d.T, err)
	require.NoError(d.T, log.Close())
	require.NoError(d.T, state.Close())
}

func TestImport_RefusesToIgnoreZooKeepersWrites(t *testing.T) {
	for name, c := range map[string]struct {
		file    string
		content []byte
		refusal string
	}{
		"only a session":     {file: "log.4", content: session(4)},
		"a write":            {file: "log.4", content: append(session(4), setRoot(5)...), refusal: "never imported"},
		"a damaged snapshot": {file: "snapshot.4", content: []byte("ZKSN"), refusal: "never imported"},
		"unreadable files":   {file: "currentEpoch", content: []byte("x"), refusal: "never imported"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(t)
			d.startEmpty()
			d.write("version-2/"+c.file, c.content)
			datatest.WantError(t, d.start(), c.refusal)
			if HasRecord(d.cfg.DataDir) {
				t.Error("files that were never imported have a record")
			}
			require.NoError(t, os.Rename(filepath.Join(d.cfg.DataDir, "version-2"), filepath.Join(t.TempDir(), "kept")))
			require.NoError(t, d.start())
		})
	}
}

func TestImport_NoticesThatALogHasGrownSinceARehearsal(t *testing.T) {
	d := newDisk(t)
	d.write("version-2/log.4", append(session(4), setRoot(5)...))
	require.NoError(t, d.start())
	require.NoError(t, d.start())
	d.write("version-2/log.4", append(append(session(4), setRoot(5)...), setRoot(6)...))
	datatest.WantError(t, d.start(), "diverged")
	d.empty()
	require.NoError(t, d.start())
}

func TestImport_TakesDoubtfulFilesOnlyWithTrustCopiedData(t *testing.T) {
	for refusal, harm := range map[string]func(*disk){
		"has no transaction log": func(d *disk) { require.NoError(t, os.Remove(filepath.Join(d.cfg.DataDir, "version-2", "log.4"))) },
		"if they are lost, set trustCopiedData": func(d *disk) {
			dir := filepath.Join(d.cfg.DataDir, "version-2")
			require.NoError(t, os.Link(filepath.Join(dir, "snapshot.3"), filepath.Join(dir, "snapshot.0")))
			require.NoError(t, os.Remove(filepath.Join(dir, "log.4")))
		},
		"the writes in between": func(d *disk) { d.write("version-2/snapshot.5", []byte("ZKSN")) },
		"digest mismatch":       func(d *disk) { d.write("version-2/log.4", append(session(4), setRoot(5, 7)...)) },
	} {
		d := newDisk(t)
		harm(d)
		datatest.WantError(t, d.start(), refusal)
		d.cfg.TrustCopied = true
		require.NoError(t, d.start())
		d.cfg.TrustCopied = false
		require.NoError(t, d.start())
	}
}

func TestImport_SkipsADamagedSnapshotThatProvesNoLaterWrite(t *testing.T) {
	for _, name := range []string{"snapshot.4", "snapshot.100000000"} {
		d := newDisk(t)
		d.write("version-2/"+name, []byte("ZKSN"))
		require.NoError(t, d.start())
	}
}

func TestCheckHasExport_RefusesOnlyTheExportOfOtherData(t *testing.T) {
	d := datatest.New(t)
	d.Write(2)
	_, err := Export(d.Config.DataDir, d.Tree, 0, 0)
	d.Must(err)
	d.Must(CheckHasExport(d.Config, persistence.Options{}, d.LastZxid()))
	datatest.WantError(t, CheckHasExport(d.Config, persistence.Options{}, 0), "never imported")
}
