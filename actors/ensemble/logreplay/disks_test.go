package logreplay

import (
	"errors"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/datatest"
	"troupe/cluster/restore"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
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
	d.Must(metadata.SaveRestoreRecord(d.Config.DataDir, nil, metadata.RestoreRecord{RestorePoint: peermsg.RestorePoint{ID: "backup"}}))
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

func listing(voters ...wire.ServerID) func(*datatest.Disk) {
	return func(d *datatest.Disk) { d.Configure(d.Lines(voters...)) }
}

func configured(lines ...string) func(*datatest.Disk) {
	return func(d *datatest.Disk) { d.Configure(lines...) }
}

var (
	checkpointed = (*datatest.Disk).Checkpoint
	trimmed      = (*datatest.Disk).Trim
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
