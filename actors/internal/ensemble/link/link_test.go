package link

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/silence"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func number(i uint64) []byte { return binary.BigEndian.AppendUint64(nil, i) }

// exchange checks that messages arrive in both directions.
func exchange(t testing.TB, a, b *testServer) {
	t.Helper()
	a.send(b.id, one([]byte("to b")))
	b.send(a.id, one([]byte("to a")))
	if m := receive(t, "a message", b.links[a.id].got); string(m) != "to b" {
		t.Fatalf("received %q, want \"to b\"", m)
	}
	if m := receive(t, "a message", a.links[b.id].got); string(m) != "to a" {
		t.Fatalf("received %q, want \"to a\"", m)
	}
}

func TestLink_DeliversInOrder(t *testing.T) {
	t.Parallel()
	o := setup{}
	_, a, b := pair(t, o)
	const n = 5000
	for i := range uint64(n) {
		a.send(2, one(append(number(i), "body"...)))
		b.send(1, one(number(i)))
	}
	for i := range uint64(n) {
		if m := receive(t, "a message", b.links[1].got); !bytes.Equal(m, append(number(i), "body"...)) {
			t.Fatalf("message %d = %x, want its sequence number and \"body\"", i, m)
		}
		if m := receive(t, "a message", a.links[2].got); !bytes.Equal(m, number(i)) {
			t.Fatalf("message %d = %x, want its sequence number", i, m)
		}
	}
}

// TestLink_BreaksOnATooLongMessage: the limit is in the peer's Hello. A message of exactly that
// length is delivered.
func TestLink_BreaksOnATooLongMessage(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	change(b, func(h *peermsg.Hello) { h.MaxMessageBytes = 1 << 20 })
	b.send(1, &Disconnect{"a new limit"})
	again(t, a, b)
	a.send(2, one(make([]byte, 1<<20)))
	if m := receive(t, "a message", b.links[1].got); len(m) != 1<<20 {
		t.Fatalf("got a message of %d bytes, want 1 MiB", len(m))
	}
	a.send(2, one(make([]byte, 1<<20+1)))
	if err := receive(t, "down", a.links[2].downs); !strings.Contains(err.Error(), "1048577 bytes") {
		t.Errorf("got %v, want a text with \"1048577 bytes\"", err)
	}
	receive(t, "down", b.links[1].downs)
	awaitLinkUp(t, a, b)
	if len(b.links[1].got) > 0 {
		t.Error("the long message was delivered")
	}
}

// change changes the Hello that a server sends.
func change(s *testServer, f func(*peermsg.Hello)) {
	h := *s.hello.Load()
	f(&h)
	s.hello.Store(&h)
}

// again waits until a link has gone down and come up on both sides.
func again(t testing.TB, a, b *testServer) {
	t.Helper()
	receive(t, "down here", a.links[b.id].downs)
	receive(t, "down there", b.links[a.id].downs)
	awaitLinkUp(t, a, b)
}

// TestLink_DropsOldMessagesAfterReconnect: after a disconnect, both sides are notified and the link comes up again. No
// message sent before the disconnect is delivered after it.
func TestLink_DropsOldMessagesAfterReconnect(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	for round := range uint64(6) {
		for range 100 {
			a.send(2, one(number(round)))
		}
		a.send(2, &Disconnect{"a test"})
		again(t, a, b)
		for len(b.links[1].got) > 0 {
			if m := <-b.links[1].got; !bytes.Equal(m, number(round)) {
				t.Fatalf("round %d: got message %x, want the round's number", round, m)
			}
		}
		exchange(t, a, b)
	}
	if n := a.net.Counters().LinksBroken.Load(); n != 6 {
		t.Errorf("%d broken links are counted, want 6", n)
	}
	if n := a.net.Counters().LinksUp.Load(); n != 1 {
		t.Errorf("%d links are counted as up, want 1", n)
	}
}

func TestLink_BreaksWhenDeliverFails(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	taken := 0
	reject := func(m []byte) error {
		taken++
		if taken == 3 {
			return errors.New("refused by the owner")
		}
		return nil
	}
	b.links[1].deliver.Store(&reject)
	a.send(2, &role.Send{Messages: slices.Repeat([]peermsg.Parts{{[]byte("m")}}, 10)}) // one Send, so that none goes out after the reconnect
	if err := receive(t, "down", b.links[1].downs); !strings.Contains(err.Error(), "refused by the owner") {
		t.Errorf("got %v, want a text with \"refused by the owner\"", err)
	}
	receive(t, "down", a.links[2].downs)
	awaitLinkUp(t, a, b)
	if taken != 3 {
		t.Errorf("%d messages were delivered, want 3", taken)
	}
}

// TestLink_DropsMessagesWhileDown: messages that are sent before the link is up are never delivered.
func TestLink_DropsMessagesWhileDown(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	a := f.start(t, 1, []wire.ServerID{2}, setup{})
	for range 1000 {
		a.send(2, one([]byte("early")))
	}
	b := f.start(t, 2, []wire.ServerID{1}, setup{})
	awaitLinkUp(t, a, b)
	exchange(t, a, b)
}

// TestLink_DetectsPeerExitImmediately: when the peer ends, the link goes down long before PeerTimeout.
// It comes up again with the server's next process.
func TestLink_DetectsPeerExitImmediately(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	a := f.start(t, 1, []wire.ServerID{2}, setup{timeout: time.Minute})
	// Start all listeners before any traffic, because starting one sets gRPC's global logger.
	processes := make([]*testServer, 4)
	for i := range processes {
		processes[i] = f.listen(t, 2, []wire.ServerID{1}, setup{})
	}
	for i, b := range processes {
		if i > 0 {
			processes[i-1].close()
			receive(t, "down", a.links[2].downs) // arrives well before PeerTimeout, or receive would fail
		}
		b.publish()
		b.link(1, setup{timeout: time.Minute})
		awaitLinkUp(t, a, b)
		exchange(t, a, b)
	}
}

// TestLink_ReplacesBrokenConnections: the link recovers if its connection breaks.
func TestLink_ReplacesBrokenConnections(t *testing.T) {
	t.Parallel()
	f, a, b := pair(t, setup{timeout: time.Minute})
	for range 2 {
		f.reset(1, 2)
		again(t, a, b)
		exchange(t, a, b)
	}
}

// TestLink_TimesOutOnSilentPeer: the link breaks on both sides after PeerTimeout if nothing arrives in one
// direction or in both. It comes up again when the connection works.
func TestLink_TimesOutOnSilentPeer(t *testing.T) {
	t.Parallel()
	f, a, b := pair(t, setup{stepped: true})
	for name, ways := range map[string][][2]wire.ServerID{"both": {{1, 2}, {2, 1}}, "there": {{1, 2}}, "back": {{2, 1}}} {
		t.Run(name, func(t *testing.T) {
			for _, w := range ways {
				f.blackhole(w[0], w[1], true)
			}
			ticks := 0
			for ; len(a.links[2].downs)+len(b.links[1].downs) == 0 && ticks < 2*silence.TicksPerTimeout; ticks++ {
				a.tick(2)
				b.tick(1)
			}
			if ticks != silence.TicksPerTimeout+1 {
				t.Errorf("the link timed out after %d ticks, want %d", ticks, silence.TicksPerTimeout+1)
			}
			here, there := receive(t, "down here", a.links[2].downs), receive(t, "down there", b.links[1].downs)
			// One side reports the silence, and the other one only that a stream has ended.
			if !strings.Contains(here.Error()+there.Error(), "received") {
				t.Errorf("the link went down with %v and %v, want a receive timeout on one side", here, there)
			}
			for _, w := range ways {
				f.blackhole(w[0], w[1], false)
			}
			awaitLinkUp(t, a, b)
			exchange(t, a, b)
		})
	}
}

// TestLink_ToleratesDelayedHeartbeats: heartbeats may arrive late, so the peer's receive timeout is measured by their
// send times, not by their arrival times.
func TestLink_ToleratesDelayedHeartbeats(t *testing.T) {
	l := New(Options{PeerTimeout: time.Second})
	l.peerConn = &peerConn{out: outboundState{sent: 100}}
	l.tracker = silence.NewTracker(silence.Options{PeerTimeout: time.Second}, 0)
	say := func(received, at uint64) error {
		l.tracker.OnHeard(l.clock.now)
		if err := l.onHeartbeat(silence.Heartbeat{Received: received, SilentMillis: at}); err != nil {
			return err
		}
		return l.checkSilence()
	}
	l.clock.now = time.Hour
	for _, ok := range [][2]uint64{{0, 5000}, {0, 5900}, {10, 6500}, {10, 7400}, {100, 9000}, {10, 10_500}, {100, 10_000}} {
		if err := say(ok[0], ok[1]); err != nil {
			t.Errorf("%v: got %v, want no error", ok, err)
		}
		l.clock.now += time.Hour
	}
	if err := say(100, 10_001); err == nil || !strings.Contains(err.Error(), "received nothing from this server for 1001 ms") {
		t.Errorf("got %v, want an error and a text with \"received nothing from this server for 1001 ms\"", err)
	}
	if err := say(101, 10_002); !errors.Is(err, errBadFrame) {
		t.Errorf("a heartbeat acknowledges a frame that was not sent: error = %v, want errBadFrame", err)
	}
}

// TestLink_HeartbeatsKeepIdleLinkUp: heartbeats keep a link up on which no messages are sent.
func TestLink_HeartbeatsKeepIdleLinkUp(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{stepped: true})
	here, there := a.links[2], b.links[1]
	for n := range uint64(3 * silence.TicksPerTimeout) { // three times PeerTimeout
		a.tick(2)
		b.tick(1)
		wait.Until(t, "both heartbeats arrive", func() bool {
			return a.inbound(2).received.Load() > n && b.inbound(1).received.Load() > n
		})
	}
	if len(here.downs)+len(there.downs) > 0 {
		t.Error("the link went down")
	}
}

// TestClock_DoesNotCountPauses: if a tick comes more than one tick late, this process was paused, and
// only one tick is counted.
func TestClock_DoesNotCountPauses(t *testing.T) {
	t.Parallel()
	var k stallFreeClock
	k.start(100 * time.Millisecond)
	at := k.last
	for _, d := range []time.Duration{100, 150, 10_000, 100, 201} {
		at = at.Add(d * time.Millisecond)
		k.advance(at)
	}
	if k.now != (100+150+100+100+100)*time.Millisecond {
		t.Errorf("clock = %v, want 550ms, which excludes the pause", k.now)
	}
}

// TestLink_GoodbyeTakesLinkDownAtOnce: when a server shuts down gracefully, OnDown is called on both sides at once. The
// link stays down until a new process of that server connects.
func TestLink_GoodbyeTakesLinkDownAtOnce(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	o := setup{timeout: time.Minute}
	a := f.start(t, 1, []wire.ServerID{2}, o)
	next := f.listen(t, 2, []wire.ServerID{1}, o)
	b := f.start(t, 2, []wire.ServerID{1}, o)
	awaitLinkUp(t, a, b)
	b.send(1, one([]byte("last")))
	b.send(1, &Goodbye{})
	if err := receive(t, "down", b.links[1].downs); !errors.Is(err, ErrGoodbye) {
		t.Errorf("got %v, want ErrGoodbye", err)
	}
	b.send(1, one([]byte("too late")))
	if err := receive(t, "down", a.links[2].downs); !errors.Is(err, ErrGoodbye) {
		t.Errorf("got %v, want ErrGoodbye", err)
	}
	b.close() // waits briefly for the goodbye frame to be sent
	if m := receive(t, "the last message", a.links[2].got); string(m) != "last" {
		t.Errorf("received %q, want \"last\"", m)
	}
	next.publish()
	next.link(1, o)
	awaitLinkUp(t, a, next)
	exchange(t, a, next)
	if len(b.links[1].ups) > 0 {
		t.Error("the link came up again after a goodbye")
	}
}

// TestLink_ReconnectsAfterItsActorIsReplaced: when the link actor is replaced, as happens when the replica restarts,
// the peer sees the link go down and come up again.
func TestLink_ReconnectsAfterItsActorIsReplaced(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	for range 5 {
		old := a.links[2]
		if err := a.system.Root.StopFuture(old.pid).Wait(); err != nil {
			t.Fatal(err)
		}
		receive(t, "down here", old.downs)
		receive(t, "down there", b.links[1].downs)
		a.link(2, setup{})
		awaitLinkUp(t, a, b)
		exchange(t, a, b)
	}
}

// TestLink_OnePeerFailureLeavesOthersUp: when one of three servers ends, the link between the others stays up.
func TestLink_OnePeerFailureLeavesOthersUp(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	a := f.start(t, 1, []wire.ServerID{2, 3}, setup{})
	b := f.start(t, 2, []wire.ServerID{1, 3}, setup{})
	c := f.start(t, 3, []wire.ServerID{1, 2}, setup{})
	awaitLinkUp(t, a, b)
	awaitLinkUp(t, b, c)
	awaitLinkUp(t, a, c)
	c.close()
	receive(t, "down", a.links[3].downs)
	receive(t, "down", b.links[3].downs)
	exchange(t, a, b)
}

// TestLink_LogsUpAndDown: a link logs when it comes up and when it goes down, and nothing in between.
func TestLink_LogsUpAndDown(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	before := a.log.String()
	for range 100 {
		exchange(t, a, b)
	}
	if s := strings.TrimPrefix(a.log.String(), before); s != "" {
		t.Errorf("while the link was up, this was logged:\n%s", s)
	}
	b.close()
	receive(t, "down", a.links[2].downs)
	a.log.has(t, `"link down"`, `"level":"info"`, `"peer":2`, `"address":"127.0.0.1:`, `"why":`)
	if s := a.log.String(); strings.Count(s, `"link up"`) != 1 || strings.Contains(s, "proto.actor") {
		t.Errorf("want one line for the link, and none of Proto.Actor:\n%s", s)
	}
}
