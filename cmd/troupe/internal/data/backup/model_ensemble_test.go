//go:build integration

package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"sort"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/data/tree/znode"
	"troupe/persistence/wal"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/schema"
)

// modelTxn is a committed transaction.
type modelTxn struct {
	record *schema.Record
	packed []byte // as in a backup's log
	digest string // of the tree after it
	acked  int64  // when it was acknowledged, by a correct clock, in Unix milliseconds
}

// modelEnsemble is an ensemble of three servers. All its methods need the world's lock.
type modelEnsemble struct {
	name      string
	id        string
	ancestors []string
	tenures   []adminapi.Tenure
	imported  bool
	history   []modelTxn // including what it has inherited from its ancestors
	inherited int        // the number of those transactions, which were never in its WAL
	tree      *znode.Tree
	servers   [3]modelServer
	born      time.Time
	stopped   bool
	clockOff  time.Duration // how far the leader's clock is ahead

	isIdle         bool // no client writes
	isFork         bool // it has started from old disks of another ensemble
	hasOwnLocation bool // it is not backed up to the location of the others
	firstSuccess   time.Time
	// lastSuccess is the latest time that a successful backup of this ensemble has reported.
	lastSuccess time.Time
	timeline    int  // that of its last successful backup
	firstZxid   Zxid // that of its first successful backup
	// expiredMerges is the most merge leases of its timeline that have expired in a row.
	expiredMerges int
}

type modelServer struct {
	down     bool
	walStart int // index of the oldest transaction in its WAL
	// partitionedAt is the number of transactions that the server had when it lost its leader; 0 while it follows.
	partitionedAt int
}

// newEnsemble returns an ensemble that starts with an inherited history, which its WAL does not have.
func (w *world) newEnsemble(name string, inherited []modelTxn) *modelEnsemble {
	e := w.newIdleEnsemble(name, inherited)
	e.commit(&wire.Create{Kind: wire.OpCreate, Path: "/" + e.id, ACL: wire.OpenACL})
	return e
}

// newIdleEnsemble is like newEnsemble, without a first write.
func (w *world) newIdleEnsemble(name string, inherited []modelTxn) *modelEnsemble {
	w.epoch += 10
	e := &modelEnsemble{name: name, id: fmt.Sprint(name, "-", w.epoch), history: slices.Clone(inherited), tree: replayed(inherited), born: time.Now()}
	e.inherited = len(inherited)
	e.tenures = []adminapi.Tenure{{Epoch: w.epoch, ID: w.random.Uint64()}}
	for i := range e.servers {
		e.servers[i].walStart = len(inherited)
	}
	e.commit(nil)
	w.ensembles = append(w.ensembles, e)
	return e
}

func replayed(history []modelTxn) *znode.Tree {
	tree := znode.New()
	for _, txn := range history {
		applyRecord(tree, txn.record)
	}
	return tree
}

// commit commits a request or, given nil, a barrier.
func (e *modelEnsemble) commit(q wire.Request) {
	r := &schema.Record{Op: wire.OpNewEpoch, ClusterVersion: schema.ClusterVersionFirst, Time: time.Now().UnixMilli()}
	r.Zxid = wire.MakeZxid(e.tenures[len(e.tenures)-1].Epoch, 1)
	if n := len(e.history); n > 0 {
		r.Zxid = max(r.Zxid, e.history[n-1].record.Zxid+1)
		r.Time = max(r.Time, e.history[n-1].acked+1)
	}
	acked := r.Time
	r.Time += e.clockOff.Milliseconds()
	if q != nil {
		const frameHeader = 4 + 4 + 4 // length, xid and opcode
		var frame wire.Encoder
		frame.RequestFrame(1, q)
		r.Op, r.Body = q.Op(), frame.Bytes()[frameHeader:]
	}
	applyRecord(e.tree, r)
	packed := wal.AppendBackupRecord(nil, schema.Entry{Zxid: r.Zxid, Data: schema.NewPacker().PackRecord(nil, r)})
	e.history = append(e.history, modelTxn{r, packed, digestOf(e.tree), acked})
}

// acknowledgedBy returns the number of transactions that were acknowledged by a time.
func (e *modelEnsemble) acknowledgedBy(t time.Time) int {
	return sort.Search(len(e.history), func(i int) bool { return e.history[i].acked > t.UnixMilli() })
}

// adminAPI is the http.RoundTripper between a writer and one server.
type adminAPI struct {
	*process
	server int
}

// RoundTrip implements http.RoundTripper.
func (a adminAPI) RoundTrip(q *http.Request) (*http.Response, error) {
	if err := a.travel(5 * time.Millisecond); err != nil {
		return nil, err
	}
	w, e := a.world, a.ensemble
	w.mu.Lock()
	defer w.mu.Unlock()
	s, out, command := &e.servers[a.server], httptest.NewRecorder(), path.Base(q.URL.Path)
	if reachable := a.server == a.home || w.failover; !reachable && w.planted == unreachableCountsAsPurged {
		s = &modelServer{walStart: len(e.history), partitionedAt: e.servers[a.home].partitionedAt}
	} else if !reachable || s.down {
		return nil, errors.New("connection refused")
	}
	if command == "backup_barrier" && s.partitionedAt == 0 {
		e.commit(nil)
	}
	applied := e.history
	if s.partitionedAt > 0 {
		applied = applied[:s.partitionedAt]
	}
	last := applied[len(applied)-1]
	out.Header().Set("last_zxid", last.record.Zxid.String())
	out.Header().Set("Troupe-Data-Digest", last.digest)
	out.Header().Set("Date", a.now().UTC().Format(http.TimeFormat))
	var err error
	switch command {
	case "configuration":
		fmt.Fprint(out, `{"client_port":2181}`)
	case "voting_view":
		fmt.Fprintf(out, `{"current_config":{"1":{"server_addresses":[%q]}}}`, e.name)
	case "backup_barrier":
		err = json.NewEncoder(out).Encode(a.barrier(s, last))
	case "snapshot":
		tree := e.tree
		if s.partitionedAt > 0 {
			tree = replayed(applied)
		}
		var content bytes.Buffer
		err = zookeeper.WriteSnapshot(&content, &zookeeper.SnapshotContent{Zxid: last.record.Zxid, Nodes: tree.All()})
		out.Body = &content
	case "transactions":
		err = serveLog(out, q, applied, s.walStart)
	}
	return out.Result(), err
}

func (a adminAPI) barrier(s *modelServer, last modelTxn) *adminapi.BackupBarrier {
	e := a.ensemble
	b := &adminapi.BackupBarrier{Zxid: adminapi.Zxid(last.record.Zxid), TimeMillis: last.record.Time,
		ClusterID: e.id, Ancestors: e.ancestors, Imported: e.imported, Tenures: e.tenures}
	if a.world.reportsNoTenures {
		b.Tenures = nil
	}
	if s.partitionedAt > 0 {
		b.Unconfirmed = "no leader"
	}
	switch a.world.planted {
	case staleSourceCountsAsSuccess:
		b.Unconfirmed, b.TimeMillis = "", max(b.TimeMillis, time.Now().UnixMilli())
	case machineClockIsTrusted:
		b.TimeMillis = a.now().UnixMilli()
	case ensembleIsUnknown:
		b.ClusterID, b.Ancestors, b.Imported, b.Tenures = "", nil, false, nil
	}
	return b
}

func serveLog(out *httptest.ResponseRecorder, q *http.Request, applied []modelTxn, walStart int) error {
	var from, to Zxid
	if err := from.UnmarshalText([]byte(q.URL.Query().Get("from"))); err != nil {
		return err
	}
	after := func(z Zxid) int {
		return sort.Search(len(applied), func(i int) bool { return Zxid(applied[i].record.Zxid) > z })
	}
	if to.UnmarshalText([]byte(q.URL.Query().Get("to"))) == nil && after(to) < len(applied) {
		applied = applied[:after(to)]
		out.Header().Set("last_zxid", to.String())
	}
	if walStart > 0 && (walStart > len(applied) || from <= Zxid(applied[walStart-1].record.Zxid)) {
		out.WriteHeader(http.StatusGone)
		return nil
	}
	out.Header().Set("Content-Type", "application/octet-stream")
	for _, txn := range applied[after(from-1):] {
		out.Body.Write(txn.packed)
	}
	return nil
}
