package txlog

import (
	"errors"
	"fmt"
	"math/rand"
	"reflect"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/supervise"
	"troupe/persistence"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// write describes one call to the fake disk. The call blocks until the test sends its result to done.
type write struct {
	entries   []schema.Entry
	committed wire.Zxid
	order     wire.Zxid // the zxid or epoch argument of a disk call other than Append
	done      chan error
}

// fakeDisk passes each call to the test.
type fakeDisk struct{ writes, trims chan write }

func (d *fakeDisk) Append(entries []schema.Entry, committed wire.Zxid) error {
	w := write{entries: append([]schema.Entry(nil), entries...), committed: committed, done: make(chan error)}
	d.writes <- w
	return <-w.done
}

func (d *fakeDisk) Trim(below wire.Zxid) error {
	w := write{order: below, done: make(chan error)}
	d.trims <- w
	return <-w.done
}

// order forwards a disk call to the test on the same channel as Appends, so that the test can check their order.
func (d *fakeDisk) order(z wire.Zxid) error {
	w := write{order: z, done: make(chan error)}
	d.writes <- w
	return <-w.done
}

func (d *fakeDisk) SetAcceptedEpoch(e wire.Epoch) error             { return d.order(wire.Zxid(e)) }
func (d *fakeDisk) SetCurrentEpoch(e wire.Epoch) error              { return d.order(wire.Zxid(e)) }
func (d *fakeDisk) EnterEpoch(e wire.Epoch, _ string) error         { return d.order(wire.Zxid(e)) }
func (d *fakeDisk) SetQuorumRules([]string) error                   { return d.order(0) }
func (d *fakeDisk) StandaloneRuns() peermsg.StandaloneRuns          { return nil }
func (d *fakeDisk) SetStandaloneRuns(peermsg.StandaloneRuns) error  { return d.order(0) }
func (d *fakeDisk) NoteCommitted(z wire.Zxid) error                 { return d.order(z) }
func (d *fakeDisk) SaveTruncated([]schema.Record) error             { return d.order(0) }
func (d *fakeDisk) ResetEpochs() error                              { return d.order(0) }
func (d *fakeDisk) TruncateAfter(z wire.Zxid) error                 { return d.order(z) }
func (d *fakeDisk) EpochHistory() peermsg.EpochHistory              { return nil }
func (d *fakeDisk) SetEpochHistory(peermsg.EpochHistory) error      { return d.order(0) }
func (d *fakeDisk) LastZxidPerEpoch(wire.Zxid) ([]wire.Zxid, error) { return []wire.Zxid{7}, nil }
func (d *fakeDisk) Epochs() (accepted, current wire.Epoch)          { return 3, 2 }
func (d *fakeDisk) ClusterID() string                               { return "e" }
func (d *fakeDisk) IsIntact() bool                                  { return true }
func (d *fakeDisk) ImportStatus() (imported, unverified bool)       { return false, false }
func (d *fakeDisk) TrimmedZxid() wire.Zxid                          { return 3 }
func (d *fakeDisk) End() wire.Zxid                                  { return 7 }

var errCorrupt = fmt.Errorf("block 7: %w", persistence.ErrDamaged)

func (d *fakeDisk) ReadEntries(from wire.Zxid, _ int) ([]schema.Entry, error) {
	switch {
	case from < 4:
		return nil, persistence.ErrLogTrimmed
	case from == 4:
		return nil, errCorrupt
	}
	return []schema.Entry{{Zxid: from}}, nil
}

// fixture is the actor under test, with a parent and a leader that record the messages
// they get.
type fixture struct {
	*testing.T
	disk   *fakeDisk
	busy   *sync.WaitGroup
	root   *actor.RootContext
	log    *actor.PID
	leader *actor.PID
	told   chan any // messages that the log actor has sent to the leader or to its parent
}

func newBench(t *testing.T) *fixture {
	sys := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	b := &fixture{T: t, disk: &fakeDisk{make(chan write, 100), make(chan write, 100)}, busy: new(sync.WaitGroup), root: sys.Root,
		told: make(chan any, 1000)}
	spawned := make(chan *actor.PID, 1)
	record := func(c actor.Context) {
		switch m := c.Message().(type) {
		case string, *Durable, *AcceptedEpochSet, *CurrentEpochSet, *Flushed, *Entries, *supervise.ChildFailed:
			b.told <- m
		}
	}
	parent := b.root.Spawn(supervise.Props(zerolog.Nop(), "parent", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			if _, ok := c.Message().(*actor.Started); ok {
				spawned <- c.Spawn(supervise.Props(zerolog.Nop(), "txlog", func() actor.Actor { return New(b.disk, b.busy) }))
			}
			record(c)
		})
	}))
	b.leader = b.root.Spawn(supervise.Props(zerolog.Nop(), "leader", func() actor.Actor { return actor.ReceiveFunc(record) }))
	b.log = wait.Receive(t, spawned)
	t.Cleanup(func() {
		_ = b.root.StopFuture(parent).Wait() // fails only if the test has already failed
		sys.Shutdown()
	})
	return b
}

func (b *fixture) append(committed wire.Zxid, zxids ...wire.Zxid) {
	m := &Append{CommittedZxid: committed, ReplyTo: b.leader}
	for _, z := range zxids {
		m.Entries = append(m.Entries, schema.Entry{Zxid: z, Data: []byte{byte(z)}})
	}
	b.root.Send(b.log, m)
}

// awaitHandled waits until the actor has handled all messages so far.
func (b *fixture) awaitHandled() {
	b.Helper()
	// Send a no-op Trim. When it reaches the fake disk, all earlier messages have been handled.
	b.root.Send(b.log, &Trim{Below: 1})
	w := wait.Receive(b.T, b.disk.trims)
	w.done <- nil
}

// expectDurable checks that the next message to the leader is a Durable for the wanted zxid.
func (b *fixture) expectDurable(want wire.Zxid) {
	b.Helper()
	if d, ok := wait.Receive(b.T, b.told).(*Durable); !ok || d.Zxid != want {
		b.Fatalf("the leader gets %+v, not that %v is durable", d, want)
	}
}

// expectIdle checks that the actor has sent and written nothing more.
func (b *fixture) expectIdle() {
	b.Helper()
	if len(b.told) != 0 || len(b.disk.writes) != 0 {
		b.Fatalf("got %d more messages and %d more writes, want none", len(b.told), len(b.disk.writes))
	}
}

// check verifies the committed zxid and the entries that a disk write has received.
func (w *write) check(t *testing.T, committed wire.Zxid, zxids ...wire.Zxid) {
	t.Helper()
	if w.committed != committed || len(w.entries) != len(zxids) {
		t.Fatalf("write has %d entries and committed zxid %v, want %d and %v", len(w.entries), w.committed, len(zxids), committed)
	}
	for i, z := range zxids {
		if w.entries[i].Zxid != z || w.entries[i].Data[0] != byte(z) {
			t.Fatalf("entry %d has zxid %v, want %v with matching data", i, w.entries[i].Zxid, z)
		}
	}
}

// TestLog_LoneAppendIsWrittenImmediately: an Append is written without waiting for others.
func TestLog_LoneAppendIsWrittenImmediately(t *testing.T) {
	b := newBench(t)
	for z := wire.Zxid(1); z <= 3; z++ {
		b.append(z-1, z)
		w := wait.Receive(t, b.disk.writes)
		w.check(t, z-1, z)
		b.expectIdle() // the leader is not told before the write is done
		w.done <- nil
		b.expectDurable(z)
	}
	b.awaitHandled()
	b.expectIdle()
}

// TestLog_GroupsAppendsThatArriveDuringAWrite: Appends that come during a write go together into the next one.
func TestLog_GroupsAppendsThatArriveDuringAWrite(t *testing.T) {
	b := newBench(t)
	b.append(0, 1)
	first := wait.Receive(t, b.disk.writes)
	b.append(0, 2, 3)
	b.append(1, 4)
	b.append(2, 5, 6, 7)
	b.expectIdle()
	first.done <- nil
	b.expectDurable(1)
	second := wait.Receive(t, b.disk.writes)
	second.check(t, 2, 2, 3, 4, 5, 6, 7)
	b.append(7, 8) // arrives while the second write is in progress
	b.expectIdle()
	second.done <- nil
	b.expectDurable(7)
	third := wait.Receive(t, b.disk.writes)
	third.check(t, 7, 8)
	third.done <- nil
	b.expectDurable(8)
	b.awaitHandled()
	b.expectIdle()
}

// TestLog_LargeWritesAreSplit: there are several writes for many bytes, so that the first records can be applied early.
func TestLog_LargeWritesAreSplit(t *testing.T) {
	b := newBench(t)
	b.append(0, 1)
	first := wait.Receive(t, b.disk.writes)
	for z := wire.Zxid(2); z <= 6; z++ {
		b.root.Send(b.log, &Append{Entries: []schema.Entry{{Zxid: z, Data: make([]byte, maxGroupBytes/2)}}, ReplyTo: b.leader})
	}
	first.done <- nil
	b.expectDurable(1)
	for _, last := range []wire.Zxid{3, 5, 6} {
		w := wait.Receive(t, b.disk.writes)
		if z := w.entries[len(w.entries)-1].Zxid; z != last {
			t.Fatalf("one write has %d entries up to zxid %v, want up to %v", len(w.entries), z, last)
		}
		w.done <- nil
		b.expectDurable(last)
	}
	b.awaitHandled()
	b.expectIdle()
}

// TestLog_WritesEveryEntryOnceInOrder: all entries are written once and in order, whenever their Appends come.
func TestLog_WritesEveryEntryOnceInOrder(t *testing.T) {
	b := newBench(t)
	rnd := rand.New(rand.NewSource(1))
	const last = 3000
	go func() {
		for z := wire.Zxid(1); z <= last; {
			var zxids []wire.Zxid
			for n := 1 + rnd.Intn(5); n > 0 && z <= last; n-- {
				zxids = append(zxids, z)
				z++
			}
			b.append(0, zxids...)
		}
	}()
	next := wire.Zxid(1)
	for next <= last {
		w := wait.Receive(t, b.disk.writes)
		for _, e := range w.entries {
			if e.Zxid != next || e.Data[0] != byte(next) {
				t.Fatalf("written zxid = %v, want %v with matching data", e.Zxid, next)
			}
			next++
		}
		if len(b.disk.writes) > 0 {
			t.Fatal("a second disk write started while the first was in progress")
		}
		w.done <- nil
		b.expectDurable(next - 1)
	}
	b.awaitHandled()
	b.expectIdle()
}

var errDisk = errors.New("input/output error")

// TestLog_FailedWriteStopsTheActor: after a failed write, nothing is reported as durable, nothing
// more is written, and the parent gets the reason.
func TestLog_FailedWriteStopsTheActor(t *testing.T) {
	b := newBench(t)
	b.append(0, 1)
	w := wait.Receive(t, b.disk.writes)
	b.append(0, 2)
	w.done <- errDisk
	f, ok := wait.Receive(t, b.told).(*supervise.ChildFailed)
	if err, isErr := f.Reason.(error); !ok || f.Child.Id != b.log.Id || !isErr || !errors.Is(err, errDisk) {
		t.Fatalf("parent got %+v, want the log actor's failure with the disk error", f)
	}
	b.append(0, 3)
	b.root.Send(b.log, &Trim{Below: 2})
	if err := b.root.StopFuture(b.log).Wait(); err != nil {
		t.Fatal(err)
	}
	b.busy.Wait()
	b.expectIdle()
	if len(b.disk.trims) != 0 {
		t.Error("the log is trimmed after the failure")
	}
}

func TestLog_FailedTrimStopsTheActor(t *testing.T) {
	b := newBench(t)
	b.root.Send(b.log, &Trim{Below: 5})
	w := wait.Receive(t, b.disk.trims)
	w.done <- errDisk
	if f, ok := wait.Receive(t, b.told).(*supervise.ChildFailed); !ok {
		t.Fatalf("told %+v; want ok", f)
	}
}

// TestLog_TrimRunsConcurrentlyWithWrites: writes do not wait for a trim, and the Trims that come
// during one are done together.
func TestLog_TrimRunsConcurrentlyWithWrites(t *testing.T) {
	b := newBench(t)
	b.root.Send(b.log, &Trim{Below: 10})
	trim := wait.Receive(t, b.disk.trims)
	b.append(0, 1)
	w := wait.Receive(t, b.disk.writes)
	for _, below := range []wire.Zxid{20, 40, 30} {
		b.root.Send(b.log, &Trim{Below: below})
	}
	w.done <- nil
	b.expectDurable(1)
	if trim.order != 10 || len(b.disk.trims) != 0 {
		t.Fatalf("trimmed below %v, want 10; %d more trims are pending", trim.order, len(b.disk.trims))
	}
	trim.done <- nil
	trim = wait.Receive(t, b.disk.trims)
	if trim.order != 40 {
		t.Errorf("second trim below %v, want 40", trim.order)
	}
	trim.done <- nil
}

// TestLog_RepeatsTrimAsTheLogGrows: what the disk has retained at a checkpoint is not kept until the next one.
func TestLog_RepeatsTrimAsTheLogGrows(t *testing.T) {
	b := newBench(t)
	b.root.Send(b.log, &Trim{Below: 10})
	wait.Receive(t, b.disk.trims).done <- nil
	b.root.Send(b.log, &Append{Entries: []schema.Entry{{Zxid: 20, Data: make([]byte, retrimBytes)}}, ReplyTo: b.leader})
	wait.Receive(t, b.disk.writes).done <- nil
	trim := wait.Receive(t, b.disk.trims)
	if trim.order != 10 {
		t.Errorf("trimmed below %v, want 10 again", trim.order)
	}
	trim.done <- nil
}

// TestLog_FinishesWriteBeforeStopping: the actor finishes the present write before it stops, and begins
// no other.
func TestLog_FinishesWriteBeforeStopping(t *testing.T) {
	b := newBench(t)
	b.append(0, 1)
	w := wait.Receive(t, b.disk.writes)
	stopped := b.root.StopFuture(b.log)
	b.append(0, 2)
	w.done <- nil
	if err := stopped.Wait(); err != nil {
		t.Fatal(err)
	}
	b.expectDurable(1)
	b.expectIdle()
}

// TestLog_ExecutesMessagesInOrder: SetAcceptedEpoch, Truncate, SetCurrentEpoch and Flush keep their order relative to
// Appends, and are answered once they are done.
func TestLog_ExecutesMessagesInOrder(t *testing.T) {
	b := newBench(t)
	send := func(m any) { b.root.RequestWithCustomSender(b.log, m, b.leader) }
	entries := func(z ...wire.Zxid) (es []schema.Entry) {
		for _, z := range z {
			es = append(es, schema.Entry{Zxid: z})
		}
		return es
	}
	send(&Append{Entries: entries(1), ReplyTo: b.leader})
	first := wait.Receive(t, b.disk.writes)
	send(&Append{Entries: entries(2), ReplyTo: b.leader})
	send(&SetAcceptedEpoch{Epoch: 9, ReplyTo: b.leader})
	send(&Append{Entries: entries(3, 4), ReplyTo: b.leader})
	send(&Truncate{After: 3})
	send(&Append{Entries: entries(4), ReplyTo: b.leader})
	send(&SetCurrentEpoch{Epoch: 9, ClusterID: "e", ReplyTo: b.leader})
	send(&Flush{})
	first.done <- nil
	for _, want := range []struct {
		first wire.Zxid
		n     int
		order wire.Zxid
		told  any
	}{{2, 1, 0, &Durable{2}}, {0, 0, 9, &AcceptedEpochSet{9}}, {3, 2, 0, &Durable{4}}, {0, 0, 3, nil}, {4, 1, 0, &Durable{4}}, {0, 0, 9, &CurrentEpochSet{9}}} {
		if want.first == 2 {
			if d := wait.Receive(t, b.told).(*Durable); d.Zxid != 1 {
				t.Fatalf("got %+v, want zxid 1 to be durable", d)
			}
		}
		w := wait.Receive(t, b.disk.writes)
		if len(w.entries) != want.n || w.order != want.order || want.n > 0 && w.entries[0].Zxid != want.first {
			t.Fatalf("%+v is written, want %+v", w, want)
		}
		w.done <- nil
		if want.told != nil {
			if got := wait.Receive(t, b.told); !reflect.DeepEqual(got, want.told) {
				t.Fatalf("told %+v, want %+v", got, want.told)
			}
		}
	}
	if f := wait.Receive(t, b.told).(*Flushed); f.LastZxid != 7 || f.AcceptedEpoch != 3 || f.CurrentEpoch != 2 || !f.LogIntact ||
		f.ClusterID != "e" || len(f.EpochEnds) != 1 {
		t.Errorf("got %+v, want an intact log of cluster e up to zxid 7, with accepted epoch 3, current epoch 2 and one epoch end", f)
	}
	send(&ReadEntries{Peer: 2, JoinID: 5, After: 2})
	if e := wait.Receive(t, b.told).(*Entries); !e.Trimmed || e.Err != nil || e.Peer != 2 || e.JoinID != 5 {
		t.Errorf("got %+v, want Trimmed without an error, for peer 2 and join 5", e)
	}
	send(&ReadEntries{Peer: 2, JoinID: 5, After: 3}) // this read fails, which must not stop the actor
	if e := wait.Receive(t, b.told).(*Entries); !e.Trimmed || !errors.Is(e.Err, persistence.ErrDamaged) {
		t.Errorf("got %+v, want Trimmed with ErrDamaged", e)
	}
	send(&ReadEntries{Peer: 2, JoinID: 5, After: 6})
	if e := wait.Receive(t, b.told).(*Entries); e.Trimmed || len(e.Entries) != 1 || e.Entries[0].Zxid != 7 {
		t.Errorf("got %+v, want only the entry with zxid 7", e)
	}
}

// manyEpochs is a fake disk whose log spans more epochs than EpochEnds returns.
type manyEpochs struct{ fakeDisk }

func (*manyEpochs) TrimmedZxid() wire.Zxid { return wire.MakeZxid(1, 5) }
func (*manyEpochs) LastZxidPerEpoch(wire.Zxid) (ends []wire.Zxid, err error) {
	for e := range wire.Epoch(wal.MaxListedEpochs) {
		ends = append(ends, wire.MakeZxid(100-e, 1))
	}
	return ends, nil
}

// TestLog_ReportsLastZxidPerEpochWithoutSkippingEpochs: the reported epoch ends are contiguous. Otherwise a server that
// was down during many elections, and whose last record is from an epoch in the gap, would be treated as having a
// diverged log.
func TestLog_ReportsLastZxidPerEpochWithoutSkippingEpochs(t *testing.T) {
	ends := (&Log{disk: &manyEpochs{}}).position().EpochEnds
	for i, end := range ends {
		if end.Epoch() != 100-wire.Epoch(i) {
			t.Fatalf("epoch ends = %v, want consecutive epochs from 100 down", ends)
		}
	}
}

func TestLog_BarrierWaitsForEarlierAppends(t *testing.T) {
	b := newBench(t)
	b.append(0, 1)
	b.root.Send(b.log, &Barrier{To: b.leader, Message: "passed"})
	wait.Receive(t, b.disk.writes).done <- nil
	b.expectDurable(1)
	if got := wait.Receive(t, b.told); got != "passed" {
		t.Errorf("got %v, want the barrier's message", got)
	}
}
