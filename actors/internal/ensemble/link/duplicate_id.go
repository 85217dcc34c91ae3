package link

import (
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/quorumport"
)

// duplicateClaim is a second process that claims the id of a connected peer. Either the peer has restarted and its old
// connection is still open, or two servers have the same id.
type duplicateClaim struct {
	hello       *helloReceived
	probeSeq    uint64        // sequence number of the heartbeat that the connected process must acknowledge
	probeSentAt time.Duration // when that heartbeat was sent, on the link's pause-free clock
}

// challengeDuplicate handles a second process that claims the peer's id. It checks whether the already connected process is
// alive, by sending it a heartbeat that it must answer at once.
func (l *Link) challengeDuplicate(g *helloReceived) {
	if l.duplicate != nil {
		l.duplicate.hello.decide(errors.New("the connection was replaced by a newer one from the same peer"))
	}
	l.duplicate = &duplicateClaim{g, l.sendHeartbeat(true), l.clock.now}
}

// resolveDuplicate decides between two processes that claim the peer's id. If the connected process has answered the
// heartbeat sent by challenge, the newcomer is rejected. If it is silent for half of PeerTimeout, the newcomer replaces
// it. The wait is also capped at half of the Hello timeout, since the newcomer's stream is closed at that timeout. Any
// frame from the connected process extends the wait, because other traffic may delay its answer. If the link has timed out
// already, the newcomer does not wait.
func (l *Link) resolveDuplicate(c actor.Context) {
	l.noteFrames()
	d := l.duplicate
	switch {
	case d == nil:
	case !l.up:
		l.duplicate = nil
		l.onGotHello(c, d.hello)
	case l.tracker.Confirmed() >= d.probeSeq:
		l.duplicate = nil
		l.refuse(d.hello, fmt.Errorf("id %d is in use by another live server, at %s: %s", l.o.Peer, l.in.conn.RemoteAddr(),
			l.o.Network.myidHint("do two servers have the same myid?", "was its disk cloned? Stop the copy, and empty its dataDir and dataLogDir")))
	case l.isSilent, min(l.clock.now-d.probeSentAt, l.heardAgo()) >= min(l.o.PeerTimeout, quorumport.DefaultHandshakeTimeout)/2:
		l.duplicate = nil
		l.fail(c, errors.New("the peer has restarted, so the connection to its previous process is closed"))
		l.onGotHello(c, d.hello)
	}
}
