package logreplay

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/datatest"
	"troupe/actors/ensemble/importer"
	"troupe/cluster/restore"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
)

// The histories of a disk that the tables of this package share.

type (
	ids   = []wire.ServerID
	steps = []func(*datatest.Disk)
)

func build(t *testing.T, history steps) *datatest.Disk {
	d := datatest.New(t)
	for _, step := range history {
		step(d)
	}
	return d
}

func servedAlone(d *datatest.Disk) { d.Write(3) }

func crashed(d *datatest.Disk) { d.WriteUncommitted(2) }

func memberOf(voters ...wire.ServerID) func(*datatest.Disk) {
	return func(d *datatest.Disk) {
		d.Join("ours", voters...)
		d.Write(3)
	}
}

func reconfigured(commit bool, from, to ids) func(*datatest.Disk) {
	return func(d *datatest.Disk) { d.Reconfigure(commit, from, to) }
}

func imported(d *datatest.Disk) {
	d.Write(3)
	d.Import()
}

func restored(d *datatest.Disk) {
	imported(d)
	d.Must(metadata.SaveRestoreRecord(d.Config.DataDir, nil, metadata.RestoreRecord{ID: "backup"}))
}

func recoveredFor(voters ...wire.ServerID) func(*datatest.Disk) {
	return func(d *datatest.Disk) {
		imported(d)
		var record metadata.RestoreRecord
		record.SetRecovery(restore.Request{File: d.Members(voters...)}.Record(restore.Disk{ClusterID: "former", LastZxid: d.LastZxid()}))
		d.Must(metadata.SaveRestoreRecord(d.Config.DataDir, nil, record))
	}
}

func incomplete(clusterID string) func(*datatest.Disk) {
	return func(d *datatest.Disk) { d.ReceiveSnapshot(clusterID) }
}

// copiedLive leaves what a copy of a running server's files has if the log was copied two writes before the watermark.
func copiedLive(d *datatest.Disk) {
	path := filepath.Join(d.Config.LogDir(), "high-watermark")
	log, earlier := d.Dirs().Log, d.Config.DataLogDir+".earlier"
	d.Must(os.CopyFS(earlier, os.DirFS(log)))
	d.Write(2)
	var watermark []byte
	d.Update(func(*snapshot.Snapshot, *wal.Log) (err error) {
		watermark, err = os.ReadFile(path)
		return err
	})
	d.Must(errors.Join(os.RemoveAll(log), os.Rename(earlier, log), os.WriteFile(path+".copy", watermark, 0o600), os.Rename(path+".copy", path)))
}

// corruptTail flips a bit of the log's last write, and removes the watermark, which would prove the loss.
func corruptTail(d *datatest.Disk) {
	d.Write(1)
	journals, err := filepath.Glob(filepath.Join(d.Dirs().Log, "*.log"))
	d.Must(err)
	content, err := os.ReadFile(slices.Max(journals))
	d.Must(err)
	content[bytes.LastIndex(content, []byte("/write-"))] ^= 1
	d.Must(errors.Join(os.WriteFile(slices.Max(journals), content, 0o600), os.Remove(filepath.Join(d.Config.LogDir(), "high-watermark"))))
}

// besideZooKeeper adds ZooKeeper's files for the tree.
func besideZooKeeper(d *datatest.Disk) {
	_, err := importer.Export(d.Config.DataDir, d.Tree, 0, 0)
	d.Must(err)
}

func following(d *datatest.Disk) { d.Configure("follow=" + d.Address(2)) }

func listing(voters ...wire.ServerID) func(*datatest.Disk) {
	return func(d *datatest.Disk) { d.Configure(d.Lines(voters...)) }
}

func configured(lines ...string) func(*datatest.Disk) {
	return func(d *datatest.Disk) { d.Configure(lines...) }
}

var (
	checkpointed = (*datatest.Disk).Checkpoint
	trimmed      = (*datatest.Disk).Trim
	wiped        = (*datatest.Disk).Wipe
	selfManaged  = (*datatest.Disk).SelfManage
)

// started opens the data as a server does before it serves, and closes them.
func started(d *datatest.Disk) {
	data, err := Open(d.Config, persistence.Options{}, nil, zerolog.Nop())
	d.Must(err)
	d.Must(errors.Join(data.PrepareToServe(false), data.Close()))
}

func open(t *testing.T, d *datatest.Disk) *Data {
	data, err := Open(d.Config, persistence.Options{}, nil, zerolog.Nop())
	d.Must(err)
	t.Cleanup(func() { d.Must(data.Close()) })
	return data
}
