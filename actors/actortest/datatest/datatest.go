// Package datatest builds the data directories of a stopped server, for table tests of the code that decides from them.
package datatest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/data/checkpoint"
	"troupe/actors/data/tree/znode"
	"troupe/actors/internal/actortest/deadport"
	"troupe/cluster/membership"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// Disk is the dataDir and the separate dataLogDir of server 1.
type Disk struct {
	Config *config.Config
	// Tree has applied every logged record, committed or not.
	Tree *znode.Tree
	// Acknowledged has the paths that Write and WriteUncommitted have created, in order.
	Acknowledged []string
	// Clock is added to the time of each record, so that two disks can have different writes at one zxid.
	Clock int64

	t               testing.TB
	root            string
	clientAddress   string // it refuses connections
	last, committed wire.Zxid
	addresses       map[wire.ServerID]string
}

// New returns the empty disk of a standalone server.
func New(t testing.TB) *Disk {
	d := &Disk{t: t, root: t.TempDir(), clientAddress: deadport.Closed(t), Tree: znode.New(), addresses: make(map[wire.ServerID]string)}
	require.NoError(t, errors.Join(os.Mkdir(filepath.Join(d.root, "data"), 0o700), os.Mkdir(filepath.Join(d.root, "log"), 0o700),
		os.WriteFile(filepath.Join(d.root, "data", "myid"), []byte("1"), 0o600)))
	d.Configure()
	return d
}

// Must fails the test on an error.
func (d *Disk) Must(err error) {
	d.t.Helper()
	require.NoError(d.t, err)
}

// Configure replaces the lines of zoo.cfg, apart from the directories, and loads it.
func (d *Disk) Configure(lines ...string) {
	d.t.Helper()
	path := filepath.Join(d.root, "zoo.cfg")
	host, port, _ := strings.Cut(d.clientAddress, ":")
	text := fmt.Sprintf("dataDir=%s/data\ndataLogDir=%[1]s/log\nclientPortAddress=%s\nclientPort=%s\n%s\n", d.root, host, port, strings.Join(lines, "\n"))
	d.Must(os.WriteFile(path, []byte(text), 0o600))
	cfg, _, err := config.Load(path)
	d.Must(err)
	d.Config = &cfg
}

// Address returns a server's quorum address. Unless SetAddress has changed it, it refuses connections.
func (d *Disk) Address(id wire.ServerID) string {
	if d.addresses[id] == "" {
		d.addresses[id] = deadport.Closed(d.t)
	}
	return d.addresses[id]
}

// SetAddress sets the address that later calls of Lines give a server.
func (d *Disk) SetAddress(id wire.ServerID, address string) { d.addresses[id] = address }

// Lines returns the server.N lines of some voters.
func (d *Disk) Lines(ids ...wire.ServerID) (lines string) {
	for _, id := range ids {
		lines += fmt.Sprintf("server.%d=%s:%d:participant\n", id, d.Address(id), 10+id)
	}
	return lines
}

// Members is Lines, parsed.
func (d *Disk) Members(ids ...wire.ServerID) membership.Membership {
	members, err := membership.Parse(d.Lines(ids...))
	d.Must(err)
	return members
}

// SelfManage configures ensemble.servers.
func (d *Disk) SelfManage() {
	d.Configure("ensemble.servers="+d.Address(1)+","+d.Address(2), "ensemble.address="+d.Address(1), "ensemble.size=3")
}

// Update opens the files, or creates them, and closes them after change.
func (d *Disk) Update(change func(*snapshot.Snapshot, *wal.Log) error) {
	d.t.Helper()
	s, l, _, err := persistence.Open(d.Config.DataDir, d.Config.DataLogDir, persistence.Options{})
	d.Must(err)
	d.Must(errors.Join(change(s, l), l.Close(), s.Close()))
}

// Join stores what a leader of the next epoch gives a member.
func (d *Disk) Join(clusterID string, voters ...wire.ServerID) {
	d.t.Helper()
	epoch := d.last.Epoch() + 1
	d.last = wire.MakeZxid(epoch, 0)
	d.Update(func(_ *snapshot.Snapshot, l *wal.Log) error {
		return errors.Join(l.SetAcceptedEpoch(epoch), l.EnterEpoch(epoch, clusterID))
	})
	if len(voters) > 0 {
		d.Must(metadata.SetQuorumRules(d.Config.DataDir, nil, d.Members(voters...).QuorumConfig().Rules()))
	}
}

// Write logs and commits some creates.
func (d *Disk) Write(count int) {
	d.t.Helper()
	d.Log(true, d.creates(count)...)
}

// WriteUncommitted logs creates that the server does not know to be committed, as after a crash.
func (d *Disk) WriteUncommitted(count int) {
	d.t.Helper()
	d.Log(false, d.creates(count)...)
}

const session = 7

func (d *Disk) creates(count int) (records []schema.Record) {
	add := func(q wire.Request) {
		var e wire.Encoder
		e.EncodeRequest(q)
		records = append(records, schema.Record{Op: q.Op(), Session: session, Body: e.Bytes()})
	}
	if len(d.Acknowledged) == 0 {
		add(&wire.CreateSession{Timeout: 4000, Password: []byte("secret")})
	}
	for range count {
		path := fmt.Sprintf("/write-%04d", len(d.Acknowledged))
		d.Acknowledged = append(d.Acknowledged, path)
		add(&wire.Create{Kind: wire.OpCreate, Path: path, ACL: wire.OpenACL})
	}
	return records
}

// Reconfigure logs a change of the membership.
func (d *Disk) Reconfigure(commit bool, from, to []wire.ServerID) {
	d.t.Helper()
	change := schema.MembershipChange{OldMembership: d.Lines(from...), NewMembership: d.Lines(to...)}
	d.Log(commit, schema.Record{Op: wire.OpChangeServers, Body: change.Encode()})
}

// Log gives records their zxids and times, and appends them.
func (d *Disk) Log(commit bool, records ...schema.Record) {
	d.t.Helper()
	packer := schema.NewPacker()
	var entries []schema.Entry
	for _, r := range records {
		d.last++
		r.Zxid = d.last
		r.ClusterVersion = schema.MaxClusterVersion
		r.Time = d.Clock + 1000*int64(d.last.Counter())
		entries = append(entries, schema.Entry{Zxid: r.Zxid, Data: packer.PackRecord(nil, &r)})
		txn, _ := znode.Evaluate(d.Tree, &r)
		d.Tree.ApplyTxn(&r, &txn, nil)
	}
	if commit {
		d.committed = d.last
	}
	d.Update(func(_ *snapshot.Snapshot, l *wal.Log) error { return l.Append(entries, d.committed) })
}

// LastZxid returns the zxid of the last record.
func (d *Disk) LastZxid() wire.Zxid { return d.Tree.AppliedZxid() }

func (d *Disk) changes() *snapshot.Checkpoint {
	d.Tree.BeginSnapshot()
	return checkpoint.Encode(schema.NewPacker(), d.Tree.ContinueSnapshot(1<<20))
}

// Checkpoint stores the tree.
func (d *Disk) Checkpoint() {
	d.t.Helper()
	d.Update(func(s *snapshot.Snapshot, _ *wal.Log) error { return s.Commit(d.changes()) })
}

// Trim stores the tree, and removes all records but the last from the log.
func (d *Disk) Trim() {
	d.t.Helper()
	d.Checkpoint()
	d.Update(func(_ *snapshot.Snapshot, l *wal.Log) error { return l.Trim(d.last) })
}

// Import replaces the data by an import of the tree, which must have had no checkpoint.
func (d *Disk) Import() {
	d.t.Helper()
	d.Wipe()
	d.committed = 0
	epoch := d.last.Epoch()
	d.Must(persistence.Import(d.Config.DataDir, d.Config.DataLogDir, persistence.Options{},
		&persistence.ImportedData{Checkpoint: d.changes(), SourceZxid: d.last, AcceptedEpoch: epoch, CurrentEpoch: epoch}))
}

// ReceiveSnapshot replaces the data by the tree, which must have had no checkpoint, as a leader does. The log stays
// incomplete, since no record has followed.
func (d *Disk) ReceiveSnapshot(clusterID string) {
	d.t.Helper()
	in, err := persistence.ReceiveSnapshot(d.Config.DataDir, d.Config.DataLogDir, persistence.Options{}, d.LastZxid(), d.Tree.Digest())
	d.Must(err)
	d.Must(in.StoreCheckpoint(d.changes()))
	d.Must(in.Finish(d.last.Epoch(), d.last.Epoch(), clusterID, false))
}

// Wipe deletes the server's data.
func (d *Disk) Wipe() {
	d.Must(errors.Join(os.RemoveAll(d.Config.StateDir()), os.RemoveAll(d.Config.LogDir())))
}

// Dirs returns the directories of the snapshot and the log.
func (d *Disk) Dirs() persistence.Directories {
	dirs, err := persistence.LocateActiveDirs(d.Config.DataDir, d.Config.DataLogDir, persistence.Options{})
	d.Must(err)
	return dirs
}

// DamageSnapshot makes the snapshot unreadable.
func (d *Disk) DamageSnapshot() { d.Must(os.Truncate(filepath.Join(d.Dirs().Snapshot, "CURRENT"), 0)) }

// DamageLog keeps the log from being opened. All its records can still be read.
func (d *Disk) DamageLog() { d.Must(os.Truncate(filepath.Join(d.Dirs().Log, "CURRENT"), 0)) }

// DamageFile corrupts a metadata file.
func (d *Disk) DamageFile(f metadata.File) {
	d.Must(os.WriteFile(filepath.Join(d.Config.StateDir(), f.Name), []byte("damaged"), 0o600))
}

// LoseWrites logs and commits creates, which the log's files then lack. The high watermark still shows them.
func (d *Disk) LoseWrites(count int) {
	d.t.Helper()
	log := d.Dirs().Log
	earlier := filepath.Join(d.t.TempDir(), "log")
	d.Must(os.CopyFS(earlier, os.DirFS(log)))
	d.Write(count)
	d.Must(errors.Join(os.RemoveAll(log), os.Rename(earlier, log)))
}

// TakeSnapshotOf replaces the snapshot by that of another disk, as if the wrong volume were mounted.
func (d *Disk) TakeSnapshotOf(other *Disk) {
	dir := d.Dirs().Snapshot
	d.Must(errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(other.Dirs().Snapshot))))
}

// Missing returns the acknowledged writes that a tree lacks.
func (d *Disk) Missing(tree *znode.Tree) []string {
	return slices.DeleteFunc(slices.Clone(d.Acknowledged), func(path string) bool {
		z, _ := tree.Lookup(path)
		return z != nil
	})
}

// Files returns the content of every file by its path, so that a test can tell whether anything has changed.
func (d *Disk) Files() map[string]string {
	files := make(map[string]string)
	d.Must(filepath.WalkDir(d.root, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		files[path] = string(content)
		return err
	}))
	return files
}

// WantError fails the test unless err contains the text. An empty text asks for no error.
func WantError(t testing.TB, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || err != nil && !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want %q", err, text)
	}
}
