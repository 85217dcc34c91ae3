package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand"
	"slices"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// program is a model-based test driver: it sends random requests to a log and a snapshot, and remembers which were
// acknowledged.
type program struct {
	rnd   *rand.Rand
	o     Options
	log   *wal.Log
	state *snapshot.Snapshot
	// These fields say whether a switch to a received snapshot is in progress, and count the completed switches.
	switching bool
	switched  int
	segments  int // the highest segment number that any log has reached
	// These are the expected contents after all acknowledged requests, and after the request in progress as well. After
	// a crash, the disk must hold one of the two.
	acked, wanted content
}

// content is the model of what a log and a snapshot hold. Its maps and slices are immutable.
type content struct {
	records           []schema.Entry // all records since the last switch to a received snapshot
	low               wire.Zxid
	committed         wire.Zxid
	accepted, current wire.Epoch
	ensemble          string
	integrity         wal.Integrity
	tree
}

type tree struct {
	applied  wire.Zxid
	digest   uint64
	nodes    map[string]string
	sessions map[int64]string
}

func newProgram(seed int64) *program { return &program{rnd: rand.New(rand.NewSource(seed))} }

func (c content) last() wire.Zxid {
	if len(c.records) == 0 {
		return c.low
	}
	return c.records[len(c.records)-1].Zxid
}

// live simulates one run of a server: it opens and checks the log and the snapshot, and sends requests until the disk
// fails.
func (p *program) live(o Options) error {
	for {
		err := p.open(o)
		for n := p.rnd.Intn(60); err == nil && n > 0 && !p.switching; n-- {
			err = p.act()
		}
		// The disk may also crash while the log and the snapshot are closed and reopened.
		if err = errors.Join(err, p.close()); err != nil {
			return err
		}
	}
}

func (p *program) open(o Options) (err error) {
	var r wal.Recovery
	p.o = o
	p.state, p.log, r, err = Open("data", "logs", o)
	if err != nil {
		return err
	}
	if r.Tail == ldb.TailCorrupt {
		return wrong("a write torn by a crash is reported as disk corruption")
	}
	return p.check()
}

func (p *program) close() (err error) {
	if p.log != nil {
		err = p.log.Close()
	}
	if p.state != nil {
		err = errors.Join(err, p.state.Close())
	}
	p.log, p.state = nil, nil
	return err
}

var errWrong = errors.New("wrong")

func wrong(format string, args ...any) error {
	return fmt.Errorf("%w: %s", errWrong, fmt.Sprintf(format, args...))
}

// check compares the recovered log and snapshot with the acknowledged requests. Later requests build on the recovered
// content.
func (p *program) check() error {
	found := content{low: p.log.TrimmedZxid(), committed: p.log.CommittedZxid(), ensemble: p.log.ClusterID(), integrity: p.log.StoredIntegrityFlag()}
	found.accepted, found.current = p.log.Epochs()
	if p.switching { // the crash interrupted a switch to a received snapshot, so either the old or the new data are active
		if found.low == p.wanted.low {
			p.acked = p.wanted
			p.switched++
		} else {
			p.wanted = p.acked
		}
		p.switching = false
	}
	if err := p.checkRecords(&found); err != nil {
		return err
	}
	if err := p.checkMeta(&found); err != nil {
		return err
	}
	if err := p.checkTree(&found.tree); err != nil {
		return err
	}
	if err := p.log.CheckSnapshotZxid(found.applied); err != nil {
		return err
	}
	p.acked, p.wanted = found, found
	p.segments = max(p.segments, len(p.log.ScrubTargets()))
	return p.checkCursor()
}

func (p *program) checkMeta(found *content) error {
	a, w := p.acked, p.wanted
	if found.committed < a.committed || found.committed > w.committed {
		return wrong("the committed zxid is %s, want %s to %s", found.committed, a.committed, w.committed)
	}
	for _, c := range []content{a, w} {
		if found.accepted == c.accepted && found.current == c.current && found.ensemble == c.ensemble && found.integrity == c.integrity {
			return nil
		}
	}
	return wrong("got epochs %d, %d, cluster id %q, integrity %d; want %d, %d, %q, %d", found.accepted, found.current, found.ensemble,
		found.integrity, a.accepted, a.current, a.ensemble, a.integrity)
}

// checkCursor checks that Log.Read, called with small limits, returns the same records as Log.Scan.
func (p *program) checkCursor() error {
	want := p.acked.records
	for len(want) > 0 && want[0].Zxid <= p.acked.low {
		want = want[1:]
	}
	ends := disktest.EpochEnds(want)
	if got, err := p.log.LastZxidPerEpoch(p.acked.low); errors.Is(err, faultfs.ErrCrashed) {
		return err
	} else if err != nil || !slices.Equal(got, ends[:min(len(ends), wal.MaxListedEpochs)]) {
		return wrong("EpochEnds = %v, want %v (error %v)", got, ends, err)
	}
	for len(want) > 0 {
		es, err := p.log.Read(want[0].Zxid, p.rnd.Intn(10000))
		if errors.Is(err, faultfs.ErrCrashed) {
			return err // even a read can hit the simulated crash, since opening a segment may write
		}
		if err != nil || len(es) == 0 || len(es) > len(want) || !disktest.SameEntries(es, want[:len(es)]) {
			return wrong("Read returned %d records from %s (error %v), want the same as Scan", len(es), want[0].Zxid, err)
		}
		want = want[len(es):]
	}
	return nil
}

func (p *program) checkRecords(found *content) error {
	var got []schema.Entry
	if err := p.log.Scan(0, func(e schema.Entry) error { got = append(got, e); return nil }); err != nil {
		return err
	}
	if found.low < p.acked.low || found.low > p.wanted.low {
		return wrong("the log is trimmed to %s, want %s to %s", found.low, p.acked.low, p.wanted.low)
	}
	for _, c := range []content{p.acked, p.wanted} {
		from := 0
		for from < len(c.records) && c.records[from].Zxid <= found.low {
			from++
		}
		if disktest.SameEntries(got, c.records[from:]) {
			found.records = c.records
			return nil
		}
	}
	// A crash during a truncation may leave some of the log segments that were to be removed.
	a, w := p.acked.records, p.wanted.records
	if len(w) < len(a) && disktest.SameEntries(a[:len(w)], w) {
		for from := range a {
			if n := from + len(got); a[from].Zxid > found.low && n >= len(w) && n <= len(a) && disktest.SameEntries(got, a[from:n]) {
				found.records = a[:n:n]
				return nil
			} else if a[from].Zxid > found.low {
				break
			}
		}
	}
	return wrong("the log has %d records after %s up to %s, want those up to %s", len(got), found.low, p.log.LastZxid(), p.acked.last())
}

func (p *program) checkTree(found *tree) error {
	found.applied, found.digest = p.state.ZxidAndDigest()
	found.nodes, found.sessions = make(map[string]string), make(map[int64]string)
	err := p.state.Load(
		func(path string, value []byte) error { found.nodes[path] = string(value); return nil },
		func(id int64, value []byte) error { found.sessions[id] = string(value); return nil })
	if err != nil {
		return err
	}
	for _, t := range []tree{p.acked.tree, p.wanted.tree} {
		if found.applied == t.applied && found.digest == t.digest &&
			maps.Equal(found.nodes, t.nodes) && maps.Equal(found.sessions, t.sessions) {
			return nil
		}
	}
	return wrong("the snapshot has %d znodes at %s, want the acknowledged one at %s", len(found.nodes), found.applied, p.acked.applied)
}

// act sends one random request.
func (p *program) act() (err error) {
	switch n := p.rnd.Intn(100); {
	case n < 65:
		err = p.append()
	case n < 75:
		err = p.checkpoint()
	case n < 83:
		p.wanted.low = p.between(p.acked.low, p.acked.applied)
		p.wanted.committed = max(p.acked.committed, p.wanted.low)
		// Trim may remove fewer records than asked, because a segment stays until none of its records is needed.
		if err = p.log.Trim(p.wanted.low + 1); err == nil {
			p.wanted.low = min(p.wanted.low, p.log.TrimmedZxid())
			p.wanted.committed = p.log.CommittedZxid()
		}
	case n < 88:
		after := p.between(p.acked.committed, p.acked.last())
		p.wanted.records = nil
		for _, r := range p.acked.records {
			if r.Zxid <= after {
				p.wanted.records = append(p.wanted.records, r)
			}
		}
		err = p.log.TruncateAfter(after)
	case n < 91:
		p.wanted.accepted += wire.Epoch(p.rnd.Intn(3))
		if p.acked.integrity == wal.IntegrityUnset && p.acked.last() == 0 {
			p.wanted.integrity = wal.LogIncomplete
		}
		err = p.log.SetAcceptedEpoch(p.wanted.accepted)
	case n < 93:
		p.wanted.current = p.wanted.accepted
		err = p.log.SetCurrentEpoch(p.wanted.current)
	case n < 95:
		p.wanted.current, p.wanted.ensemble, p.wanted.integrity = p.wanted.accepted, fmt.Sprint("e", p.rnd.Intn(9)), wal.LogIntact
		err = p.log.EnterEpoch(p.wanted.current, p.wanted.ensemble)
	case n < 97:
		err = p.receive()
	default:
		p.wanted.committed = p.between(p.acked.committed, p.acked.last())
		err = p.log.SetCommitted(p.wanted.committed)
	}
	if err == nil && !p.switching {
		p.acked = p.wanted
	}
	return err
}

// between returns a, or the zxid of a random record between a and b. It is biased towards b.
func (p *program) between(a, b wire.Zxid) wire.Zxid {
	records := p.acked.records
	from, found := slices.BinarySearchFunc(records, a, func(e schema.Entry, z wire.Zxid) int { return cmp.Compare(e.Zxid, z) })
	to, _ := slices.BinarySearchFunc(records, b, func(e schema.Entry, z wire.Zxid) int { return cmp.Compare(e.Zxid, z) })
	if !found || from >= to || p.rnd.Intn(3) == 0 {
		return max(a, b)
	}
	return records[from+p.rnd.Intn(to-from)].Zxid
}

func (p *program) append() error {
	z := p.acked.last() + 1
	if p.rnd.Intn(20) == 0 {
		z = wire.MakeZxid(z.Epoch()+1, 1)
	}
	size := 300
	if p.rnd.Intn(10) == 0 {
		size = 5000
	}
	es := disktest.RandomEntries(p.rnd, z, 1+p.rnd.Intn(20), p.rnd.Intn(size))
	committed := p.between(p.acked.committed, p.acked.last())
	p.wanted.records = append(p.acked.records[:len(p.acked.records):len(p.acked.records)], es...)
	p.wanted.committed = committed
	return p.log.Append(es, committed)
}

// receive receives a random snapshot, and switches to it or aborts.
func (p *program) receive() error {
	other := &program{rnd: p.rnd}
	other.acked.tree = tree{nodes: make(map[string]string), sessions: make(map[int64]string)}
	other.acked.committed = wire.MakeZxid(p.acked.last().Epoch()+1, uint32(p.rnd.Intn(5)))
	from, err := OpenSnapshot("from", Options{Open: faultfs.New(1, nil).Open})
	if err != nil {
		return err
	}
	other.state = from
	defer from.Close()
	if err := other.checkpoint(); err != nil {
		return err
	}
	e, err := from.Export()
	if err != nil {
		return err
	}
	defer e.Close()
	in, err := ReceiveSnapshot("data", "logs", p.o, e.Zxid(), e.Digest())
	if err != nil {
		return err
	}
	for done := false; !done; {
		var chunk []byte
		chunk, done, err = e.NextChunk(p.rnd.Intn(8000))
		if err != nil {
			return wrong("%v", err)
		}
		if err := in.PutChunk(chunk); err != nil {
			return errors.Join(err, in.Abort())
		}
	}
	if p.rnd.Intn(3) == 0 {
		return in.Abort()
	}
	p.wanted = content{low: e.Zxid(), committed: e.Zxid(), accepted: p.acked.accepted + 1, current: p.acked.accepted,
		ensemble: "received", integrity: wal.LogIncomplete + wal.Integrity(p.rnd.Intn(2)), tree: other.wanted.tree}
	p.switching = true
	w := p.wanted
	if err := in.Finish(w.accepted, w.current, w.ensemble, w.integrity == wal.LogIntact); err != nil {
		return errors.Join(err, in.Abort())
	}
	p.acked = p.wanted
	return nil
}

func (p *program) checkpoint() error {
	t := tree{
		applied:  p.between(p.acked.applied, p.acked.committed),
		digest:   p.rnd.Uint64(),
		nodes:    maps.Clone(p.acked.nodes),
		sessions: maps.Clone(p.acked.sessions),
	}
	c := &snapshot.Checkpoint{Zxid: t.applied, Digest: t.digest}
	var list []disktest.Node
	for range p.rnd.Intn(40) {
		path := fmt.Sprintf("/%d", p.rnd.Intn(100))
		delete(t.nodes, path)
		n := disktest.Node{Path: path}
		if p.rnd.Intn(3) > 0 {
			n.Value = make([]byte, p.rnd.Intn(400))
			p.rnd.Read(n.Value)
			t.nodes[path] = string(n.Value)
		}
		list = append(list, n)
	}
	c.Nodes = disktest.Znodes(list...)
	for range p.rnd.Intn(3) {
		id := p.rnd.Int63n(5) - 2
		t.sessions[id] = fmt.Sprint(p.rnd.Int())
		c.Sessions = append(c.Sessions, snapshot.SessionValue{ID: id, Value: []byte(t.sessions[id])})
	}
	p.wanted.tree = t
	return p.state.Commit(c)
}
