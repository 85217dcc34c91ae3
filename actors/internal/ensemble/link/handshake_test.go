package link

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestCompareMemberships_CountsDifferingVoters(t *testing.T) {
	t.Parallel()
	list := func(voters string, observers string) (m []peermsg.Member) {
		for _, c := range voters {
			m = append(m, peermsg.Member{ID: wire.ServerID(c - '0'), Voter: true})
		}
		for _, c := range observers {
			m = append(m, peermsg.Member{ID: wire.ServerID(c - '0')})
		}
		return m
	}
	for _, c := range []struct {
		mine, theirs []peermsg.Member
		voters       int
		differences  string // the expected prefix of the description
	}{
		{list("123", ""), list("321", ""), 0, ""},
		{list("123", "4"), list("123", "4"), 0, ""},
		{list("123", ""), list("1234", ""), 1, "server 4 is not listed here and a voter there"},
		{list("1234", ""), list("123", ""), 1, "server 4 is a voter here and not listed there"},
		{list("1234", ""), list("123", "4"), 1, "server 4 is a voter here and an observer there"},
		{list("123", "4"), list("1234", ""), 1, "server 4 is an observer here and a voter there"},
		{list("123", "45"), list("123", ""), 0, "server 4 is an observer here and not listed there, server 5 is an observer here and not listed there"},
		{list("123", ""), list("124", ""), 2, "server 3 is a voter here and not listed there, server 4 is not listed here and a voter there"},
		{list("123", ""), list("", "123"), 3, "server 1 is a voter here and an observer there"},
		{nil, nil, 0, ""},
	} {
		if voters, got := CompareMemberships(c.mine, c.theirs); voters != c.voters || !strings.HasPrefix(got, c.differences) ||
			c.differences == "" && got != "" {
			t.Errorf("CompareMemberships(%v, %v) = %d, %q; want %d, %q", c.mine, c.theirs, voters, got, c.voters, c.differences)
		}
	}
}

// startPairWithHello starts two servers. f changes the Hello of the second.
func startPairWithHello(t *testing.T, f func(*peermsg.Hello)) (a, b *testServer) {
	t.Helper()
	n := newTestNetwork()
	a, b = n.listen(t, 1, []wire.ServerID{2}, setup{}), n.listen(t, 2, []wire.ServerID{1}, setup{})
	change(b, f)
	a.publish()
	b.publish()
	a.link(2, setup{})
	b.link(1, setup{})
	return a, b
}

// TestLink_RefusesIncompatibleServers: both servers log why one refuses the other. They try again, and the
// link comes up once they are compatible.
func TestLink_RefusesIncompatibleServers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		wrong func(*peermsg.Hello)
		words []string
	}{
		"two releases apart": {func(h *peermsg.Hello) { h.LinkVersions = peermsg.VersionRange{Low: 1, High: minLinkVersion - 1} },
			[]string{"release", "or stop all servers and then upgrade them"}},
		"members": {func(h *peermsg.Hello) {
			h.Members = append(h.Members, peermsg.Member{ID: 3, Voter: true}, peermsg.Member{ID: 4, Voter: true})
		}, []string{"server 1", "server 2", "[1 2]", "[1 2 3 4]"}},
		// Must be refused, or this server could lead servers that do not list it.
		"members without this server": {func(h *peermsg.Hello) {
			h.Members = []peermsg.Member{{ID: 2, Voter: true}, {ID: 3, Voter: true}}
		}, []string{"server 1", "server 2", "[1 2]", "[2 3]"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var right peermsg.Hello
			a, b := startPairWithHello(t, func(h *peermsg.Hello) { right = *h; c.wrong(h) })
			a.log.has(t, append(c.words, `"peer":2`)...)
			b.log.has(t, append(c.words, `"peer":1`)...)
			for _, s := range []*testServer{a, b} {
				if strings.Contains(s.log.String(), "link up") {
					t.Error("the link came up between incompatible servers")
				}
			}
			b.hello.Store(&right)
			awaitLinkUp(t, a, b)
			exchange(t, a, b)
		})
	}
}

// TestLink_LogsRefusalsOnce: two servers refuse each other again and again, with different texts. Each of
// them logs both texts once.
func TestLink_LogsRefusalsOnce(t *testing.T) {
	t.Parallel()
	a, b := startPairWithHello(t, func(h *peermsg.Hello) { h.LinkVersions = peermsg.VersionRange{Low: 1, High: 1} })
	for _, s := range []*testServer{a, b} {
		wait.Until(t, "three refusals", func() bool { return s.net.Counters().StreamsRefused.Load() >= 3 })
		for _, line := range []string{"peer_rejected", "rejected_by_peer"} {
			if n := strings.Count(s.log.String(), line); n > 1 {
				t.Errorf("server %d logged %d lines with %s, want at most 1", s.id, n, line)
			}
		}
	}
}

// TestLink_WarnsIfMembershipDiffersByOneVoter: memberships that differ by one voter do not prevent a link, since
// their quorums still overlap. Both servers log a warning once.
func TestLink_WarnsIfMembershipDiffersByOneVoter(t *testing.T) {
	t.Parallel()
	a, b := startPairWithHello(t, func(h *peermsg.Hello) { h.Members = append(h.Members, peermsg.Member{ID: 3, Voter: true}) })
	awaitLinkUp(t, a, b)
	b.send(1, &Disconnect{"to warn again"})
	again(t, a, b)
	for _, s := range []*testServer{a, b} {
		s.log.has(t, "server 3 is", `"level":"warn"`)
		if n := strings.Count(s.log.String(), "server 3 is"); n != 1 {
			t.Errorf("warned %d times about server 3, want once", n)
		}
	}
}

// TestLink_HelloCheckCanRejectPeer: the owner of one side refuses the peer. Both servers log why.
func TestLink_HelloCheckCanRejectPeer(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	a, b := f.listen(t, 1, []wire.ServerID{2}, setup{}), f.listen(t, 2, []wire.ServerID{1}, setup{})
	var asked atomic.Int64
	no := func(h peermsg.Hello) error {
		asked.Add(1)
		return errors.New("ensemble X is not ensemble Y")
	}
	a.publish()
	b.publish()
	e := a.link(2, setup{})
	e.check.Store(&no)
	b.link(1, setup{}) // start the link on this side only, so that only this side sends Hellos
	wait.Until(t, "asked again", func() bool { return asked.Load() >= 2 })
	a.log.has(t, "ensemble X is not", `"level":"warn"`)
	b.log.has(t, "ensemble X is not", "rejected_by_peer", `"level":"warn"`)
	if n := strings.Count(a.log.String(), "ensemble X is not"); n != 1 {
		t.Errorf("logged the cluster id mismatch %d times, want once", n)
	}
	if e.isUp.Load() {
		t.Error("the link came up although CheckHello rejects the peer")
	}
	yes := func(peermsg.Hello) error { return nil }
	e.check.Store(&yes)
	awaitLinkUp(t, a, b)
	exchange(t, a, b)
}

// TestLink_RejectsDuplicateServerID: a second server with an id that is in use is refused, both sides log that, and the
// link to the first server stays up. When the first server stops, the second gets the link.
func TestLink_RejectsDuplicateServerID(t *testing.T) {
	t.Parallel()
	o := setup{timeout: 10 * waitTimeout} // a long timeout, so that no link goes down for missing heartbeats
	f := newTestNetwork()
	second := f.listen(t, 2, []wire.ServerID{1}, o)
	a := f.start(t, 1, []wire.ServerID{2}, o)
	first := f.start(t, 2, []wire.ServerID{1}, o)
	awaitLinkUp(t, a, first)
	second.link(1, o) // its address is not published, so only the second server dials
	second.log.has(t, "id 2 is in use by another live server, at 127.0.0.1:", `"level":"warn"`)
	a.log.has(t, "id 2 is in use by another live server")
	exchange(t, a, first)
	if len(a.links[2].downs) > 0 || len(first.links[1].downs) > 0 || len(second.links[1].ups) > 0 {
		t.Error("the link to the first server went down, or the second server has one")
	}
	first.close()
	second.publish()
	receive(t, "down", a.links[2].downs)
	awaitLinkUp(t, a, second)
	exchange(t, a, second)
}

// TestLink_ReconnectsQuicklyIfPeerRestartsWithoutClosingItsSockets: a peer's old process vanishes without a FIN or RST.
// Its new process gets the link long before PeerTimeout.
func TestLink_ReconnectsQuicklyIfPeerRestartsWithoutClosingItsSockets(t *testing.T) {
	t.Parallel()
	o := setup{timeout: 10 * waitTimeout} // a long timeout, so that the test fails if recovery depends on it
	f := newTestNetwork()
	second := f.listen(t, 2, []wire.ServerID{1}, o)
	a := f.start(t, 1, []wire.ServerID{2}, o)
	first := f.start(t, 2, []wire.ServerID{1}, o)
	awaitLinkUp(t, a, first)
	first.dead.Store(true)
	f.freeze()
	second.publish()
	second.link(1, o)
	receive(t, "down", a.links[2].downs)
	awaitLinkUp(t, a, second)
	exchange(t, a, second)
}

// TestLink_StaleHelloDoesNotBlockNextHandshake: a Hello that a previous link actor has already accepted or rejected
// does not block the next handshake.
func TestLink_StaleHelloDoesNotBlockNextHandshake(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	l := a.links[2].link
	g := &helloReceived{l.in, l.peerHello, make(chan error, 1)}
	g.verdict <- nil // the stream never reads this verdict
	a.send(2, g)
	a.send(2, &Disconnect{"to see whether the actor works"})
	again(t, a, b)
}

// TestLink_RejectsSelfAndNonMembers: a server refuses a connection from itself, from a non-member, and from a second
// server with an id that is in use.
func TestLink_RejectsSelfAndNonMembers(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	a := f.start(t, 1, []wire.ServerID{2}, setup{})
	f.setAddress(2, a.net.Addr().String())
	a.log.has(t, "the peer has reached server-1, but expected", "server-2")
	unlisted := f.start(t, 7, []wire.ServerID{1}, setup{})
	unlisted.log.has(t, "server 7 is not in the list of server 1")
	twin := f.listen(t, 1, []wire.ServerID{2, 3}, setup{})
	b := f.start(t, 2, []wire.ServerID{1}, setup{})
	awaitLinkUp(t, a, b)
	twin.link(2, setup{})
	twin.log.has(t, "id 1 is in use")
	exchange(t, a, b)
}

// slowConn delays each write, as a server does that gets little CPU time.
type slowConn struct{ net.Conn }

func (c slowConn) Write(b []byte) (int, error) {
	time.Sleep(700 * time.Millisecond)
	return c.Conn.Write(b)
}

// Each timeout makes both servers start again, so a peer that needs longer than a fixed timeout would never be linked.
func TestLink_HandshakeWithASlowPeerCompletes(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	fast := f.start(t, 1, []wire.ServerID{2}, setup{timeout: 500 * time.Millisecond})
	f.start(t, 2, []wire.ServerID{1}, setup{change: func(o *NetworkOptions) {
		dial := o.Dial
		o.Dial = func(ctx context.Context, to wire.ServerID, address string) (net.Conn, error) {
			c, err := dial(ctx, to, address)
			return slowConn{c}, err
		}
	}})
	receive(t, "the link is up", fast.links[2].ups)
}
