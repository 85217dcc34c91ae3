package link

import (
	"context"
	"io"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/quorumport"
)

// A peer may have an address on each of several networks. If one network fails, no server hears a quorum, and yet new
// connections help. So while a link is overdue, it finds out whether the peer answers at only some of its addresses. If it
// answers at all of them, the outage is over, and the link is about to resume.
//
// A peer may also have restarted on another machine. If it connects through NAT or a sidecar, its new stream cannot be verified
// until the old link has ended. So after such a claim, any answer at a listed address shows that a new connection helps.

// checkPaths starts a check, unless one is running or there is nothing to find out.
func (l *Link) checkPaths(c actor.Context) {
	addresses := strings.Split(l.o.Network.address(l.o.Peer), "|")
	isClaimed := l.isClaimed
	if len(addresses) < 2 && !isClaimed || l.checksPaths {
		return
	}
	l.isClaimed = false
	l.checksPaths = true
	p := l.peerConn
	nonce := l.id
	self := c.Self()
	root := c.ActorSystem().Root
	answers := make(chan bool)
	for _, address := range addresses {
		go func() { answers <- p.answersAt(address) }()
	}
	go func() {
		answered := 0
		for range addresses {
			if <-answers {
				answered++
			}
		}
		root.Send(self, &pathsChecked{nonce, answered > 0 && (isClaimed || answered < len(addresses))})
	}()
}

func (l *Link) onPathsChecked(m *pathsChecked) {
	l.checksPaths = false
	l.hasOtherPath = m.hasOtherPath && m.nonce == l.id && l.isOverdue()
}

// answersAt reports whether the peer's process answers a preface. A proxy would accept the connection without it.
func (p *peerConn) answersAt(address string) bool {
	ctx, cancel := context.WithTimeout(p.network.done, connectTimeout)
	defer cancel()
	c, err := p.network.dialer.Dial(ctx, quorumport.Target{Address: address, ForLink: true, StepTimeout: stepTimeout})
	if err != nil {
		return false
	}
	defer c.Close()
	if _, err := io.WriteString(c, tcpPreface); err != nil {
		return false
	}
	_, err = readPreface(c)
	return err == nil
}
