package link

import (
	"testing"

	"troupe/wire"
)

// TestNetwork_ReconnectsToPeerThatIsRemovedAndAddedAgain: a peer is removed and added again while a stream to it is
// still open or opening. The next link to that peer still comes up.
func TestNetwork_ReconnectsToPeerThatIsRemovedAndAddedAgain(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	a := f.start(t, 1, []wire.ServerID{2}, setup{})
	again := func() {
		if err := a.system.Root.StopFuture(a.links[2].pid).Wait(); err != nil {
			t.Fatal(err)
		}
		a.net.RemoveServer(2)
		a.net.SetPeerAddress(2, "")
		a.link(2, setup{})
	}
	for range 10 {
		again()
	}
	b := f.start(t, 2, []wire.ServerID{1}, setup{})
	awaitLinkUp(t, a, b)
	for range 10 {
		again()
		awaitLinkUp(t, a, b)
	}
}

// TestLink_StopsIfPeerWasAlreadyRemoved: a server may be removed from the membership before its link starts. The link
// then just stops.
func TestLink_StopsIfPeerWasAlreadyRemoved(t *testing.T) {
	t.Parallel()
	a := newTestNetwork().start(t, 1, []wire.ServerID{2}, setup{})
	a.link(3, setup{})
	if err := a.system.Root.StopFuture(a.links[3].pid).Wait(); err != nil {
		t.Error(err)
	}
	delete(a.links, 3)
}

// TestPeerConns_KeepsRemovedPeerUntilLastStreamEnds: a peer is removed after its first stream has ended and the link
// has redialed. The first stream's goroutine cleans up late. Proto.Actor's remote must still find the peer for the
// second stream. Otherwise the remote pauses, and drops the first frame of a link that is created in the meantime.
func TestPeerConns_KeepsRemovedPeerUntilLastStreamEnds(t *testing.T) {
	var conns peerConns
	conns.put(nil, 2, "")
	p := conns.get(2)
	p.state = streamDialing
	conns.remove(2)
	conns.closeRemoved(p)
	if found, _ := conns.byLogicalAddress(logicalAddress(2)); found != p {
		t.Error("the peerConn was dropped while a stream to the peer was being opened")
	}
	p.state = streamIdle
	conns.closeRemoved(p)
	if found, _ := conns.byLogicalAddress(logicalAddress(2)); found != nil {
		t.Error("the server is kept after its last stream")
	}
}

// TestNetwork_DialAfterPeerRemovalDoesNotBlockReconnecting: actors stop asynchronously, so a link may redial after its
// peer has been removed. That dial must not keep the next link to the same peer from coming up.
func TestNetwork_DialAfterPeerRemovalDoesNotBlockReconnecting(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	a := f.start(t, 1, nil, setup{})
	a.net.SetPeerAddress(2, "")
	late := a.net.peers.get(2)
	a.net.RemoveServer(2)
	late.dial(1, []byte{kindHello})
	if !late.closeStream() {
		t.Error("a stream was opened to a removed peer")
	}
}
