package logreplay

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/persistence/faultfs"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// disks are the files of a server. Their contents are in memory.
type disks struct {
	*testing.T
	cfg         config.Config
	o           persistence.Options
	uncommitted wire.Zxid // number of records at the log's end that are not known to be committed
}

func newDisks(t *testing.T) *disks {
	cfg := config.Default()
	cfg.DataDir, cfg.DataLogDir = t.TempDir(), t.TempDir()
	return &disks{t, cfg, persistence.Options{Open: faultfs.New(1, nil).Open}, 0}
}

func (d *disks) recover() (*Data, error) {
	r, err := Open(&d.cfg, d.o, nil, zerolog.Nop())
	if err == nil {
		d.Cleanup(func() { _ = r.Close() }) // ignore the error, because the test may have closed the files already
	}
	return r, err
}

// directories returns the directories in use.
func (d *disks) directories() persistence.Directories {
	d.Helper()
	dirs, err := persistence.LocateActiveDirs(d.cfg.DataDir, d.cfg.DataLogDir, d.o)
	if err != nil {
		d.Fatal(err)
	}
	return dirs
}

// refused checks that recovery fails with an error that wraps kind and contains says, and that it closes the files.
func (d *disks) refused(kind error, says string) {
	d.Helper()
	for range 2 { // try twice, to detect files that the first attempt has left open
		if r, err := d.recover(); !errors.Is(err, kind) || !strings.Contains(err.Error(), says) {
			d.Fatalf("%+v, %v, want %v that contains %q", r, err, kind, says)
		}
	}
}

// log appends records.
func (d *disks) log(records ...*schema.Record) {
	d.Helper()
	p := schema.NewPacker()
	var entries []schema.Entry
	for _, r := range records {
		entries = append(entries, schema.Entry{Zxid: r.Zxid, Data: p.PackRecord(nil, r)})
	}
	d.entries(entries...)
}

func (d *disks) entries(entries ...schema.Entry) {
	d.Helper()
	l, _, err := persistence.OpenLog(d.directories().Log, d.o)
	if err != nil {
		d.Fatal(err)
	}
	if err := errors.Join(l.Append(entries, entries[len(entries)-1].Zxid-d.uncommitted), l.Close()); err != nil {
		d.Fatal(err)
	}
}

// save writes a checkpoint of t. The callback change may modify the checkpoint first.
func (d *disks) save(t *znode.Tree, change func(*snapshot.Checkpoint, map[string][]byte)) {
	d.Helper()
	t.BeginSnapshot()
	s, p := t.ContinueSnapshot(1<<20), schema.NewPacker()
	c := &snapshot.Checkpoint{Zxid: s.Zxid, Digest: s.Digest, ClusterVersion: s.ClusterVersion}
	values := make(map[string][]byte)
	for path, z := range s.Nodes {
		values[path] = p.PackZnode(nil, z)
	}
	c.Nodes = maps.All(values)
	for id, ses := range s.Sessions {
		c.Sessions = append(c.Sessions, snapshot.SessionValue{ID: int64(id), Value: p.PackSession(nil, ses)})
	}
	if change != nil {
		change(c, values)
	}
	state, err := persistence.OpenSnapshot(d.directories().Snapshot, d.o)
	if err != nil {
		d.Fatal(err)
	}
	if err := errors.Join(state.Commit(c), state.Close()); err != nil {
		d.Fatal(err)
	}
}

// history returns records that create znodes, and applies them to a tree.
func history(from, to wire.Zxid, t *znode.Tree) (records []*schema.Record) {
	for z := from; z <= to; z++ {
		var q wire.Request = &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/n%d", z), ACL: wire.OpenACL, Mode: wire.ModeEphemeral}
		if z == 1 {
			q = &wire.CreateSession{Timeout: 4000, Password: []byte("secret")}
		}
		var e wire.Encoder
		e.EncodeRequest(q)
		r := &schema.Record{Zxid: z, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Time: int64(z), Session: 7, Body: e.Bytes()}
		txn, _ := znode.Evaluate(t, r)
		t.ApplyTxn(r, &txn, nil)
		records = append(records, r)
	}
	return records
}

func TestRecover_StartsEmptyWithoutFiles(t *testing.T) {
	r, err := newDisks(t).recover()
	if err != nil || r.Tree.AppliedZxid() != 0 || r.CheckpointZxid != 0 || r.Tree.Digest() != znode.New().Digest() {
		t.Errorf("recovered %+v, %v; want an empty tree", r, err)
	}
}

func TestRecover_ReplaysTheLogIfThereIsNoCheckpoint(t *testing.T) {
	d, want := newDisks(t), znode.New()
	d.log(history(1, 20, want)...)
	r, err := d.recover()
	if err != nil || r.Tree.AppliedZxid() != 20 || r.Tree.Digest() != want.Digest() || r.CheckpointZxid != 0 {
		t.Fatalf("recovered %+v, %v; want the tree at zxid 20, without a checkpoint", r, err)
	}
	if got := r.Tree.Ephemerals(7); len(got) != 19 {
		t.Errorf("session 7 has %d ephemerals, want 19", len(got))
	}
}

func TestRecover_LoadsCheckpointAndReplaysLaterRecords(t *testing.T) {
	for _, at := range []wire.Zxid{1, 10, 20} {
		d, want := newDisks(t), znode.New()
		records := history(1, at, want)
		d.save(want, nil)
		records = append(records, history(at+1, 20, want)...)
		d.log(records...)
		r, err := d.recover()
		if err != nil || r.Tree.AppliedZxid() != 20 || r.Tree.Digest() != want.Digest() || r.CheckpointZxid != at || r.Tree.Counts() != want.Counts() ||
			r.Tree.ClusterVersion() != schema.MaxClusterVersion {
			t.Errorf("checkpoint at %v: recovered %+v, %v; want the latest cluster version", at, r, err)
		}
	}
}

// TestRecover_KeepsUncommittedRecordsUnapplied: records that are not known to be committed are not applied, but kept for a leader to
// commit.
func TestRecover_KeepsUncommittedRecordsUnapplied(t *testing.T) {
	d, want := newDisks(t), znode.New()
	d.uncommitted = 5
	records := history(1, 15, want)
	digest := want.Digest()
	d.log(append(records, history(16, 20, want)...)...)
	r, err := d.recover()
	if err != nil || r.Tree.AppliedZxid() != 15 || r.Tree.Digest() != digest || len(r.Uncommitted) != 5 || r.Uncommitted[0].Entries[0].Zxid != 16 ||
		r.Uncommitted[4].Last() != 20 || r.Uncommitted[4].Records[0].Zxid != 20 {
		t.Fatalf("recovered %+v, %v; want uncommitted records up to zxid 20", r, err)
	}
}

// TestRecover_FailedRecordsOnlyAdvanceTheZxid: a record that cannot be evaluated changes nothing but the last zxid, as when it was committed.
func TestRecover_FailedRecordsOnlyAdvanceTheZxid(t *testing.T) {
	d, want := newDisks(t), znode.New()
	records := history(1, 3, want)
	records = append(records, &schema.Record{Zxid: 4, ClusterVersion: 1, Op: wire.OpGetData, Session: 7, Body: []byte{0, 0, 0, 1, '/', 0}},
		&schema.Record{Zxid: 5, ClusterVersion: 1, Op: wire.OpCreate, Session: 7, Body: []byte("rubbish")})
	d.log(records...)
	if r, err := d.recover(); err != nil || r.Tree.AppliedZxid() != 5 || r.Tree.Digest() != want.Digest() {
		t.Errorf("recovered %+v, %v; want the tree at zxid 5", r, err)
	}
}

func TestRecover_RefusesInconsistentFiles(t *testing.T) {
	d := newDisks(t) // the log was lost
	tree := znode.New()
	history(1, 10, tree)
	d.save(tree, nil)
	d.refused(persistence.ErrDamaged, "log ends at 0x0")

	d = newDisks(t) // the log is older than the checkpoint
	tree = znode.New()
	d.log(history(1, 5, tree)...)
	history(6, 10, tree)
	d.save(tree, nil)
	d.refused(persistence.ErrDamaged, "log ends at 0x5")

	d = newDisks(t) // the snapshot was lost, and the beginning of the log was trimmed
	tree = znode.New()
	d.log(history(1, 20, tree)...)
	l, _, err := persistence.OpenLog(d.directories().Log, d.o)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(l.SetCommitted(20), l.Trim(15), l.Close()); err != nil {
		t.Fatal(err)
	}
	d.refused(persistence.ErrDamaged, "begins after 0xe")

	d = newDisks(t) // the log has an entry that is not a valid record
	d.entries(schema.Entry{Zxid: 1, Data: []byte("rubbish")})
	d.refused(persistence.ErrDamaged, "0x1")

	d = newDisks(t) // a later version has written a record
	d.log(&schema.Record{Zxid: 1, ClusterVersion: schema.MaxClusterVersion + 1, Op: wire.OpCloseSession})
	d.refused(persistence.ErrNewerFormat, "cluster version")
}

func TestRecover_RefusesDamagedCheckpoint(t *testing.T) {
	for says, damage := range map[string]func(*snapshot.Checkpoint, map[string][]byte){
		"digest": func(c *snapshot.Checkpoint, _ map[string][]byte) { c.Digest++ },
		"parent": func(_ *snapshot.Checkpoint, values map[string][]byte) {
			acl := wire.OpenACL
			values["/none/x"] = schema.NewPacker().PackZnode(nil, &schema.Znode{ACL: &acl})
		},
		"znode":      func(_ *snapshot.Checkpoint, values map[string][]byte) { values["/"] = []byte("rubbish") },
		"session 0x": func(c *snapshot.Checkpoint, _ map[string][]byte) { c.Sessions[0].Value = []byte("rubbish") },
	} {
		d, tree := newDisks(t), znode.New()
		d.log(history(1, 10, tree)...)
		d.save(tree, damage)
		d.refused(persistence.ErrDamaged, says)
	}
}
