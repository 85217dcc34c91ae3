package session

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/wire"
)

// A ping is normally answered in order, like any request. If it is stuck behind a slow write or a leader election until
// the client is about to drop the connection, the actor answers it early, and discards the reply that the tree delivers
// later. Every ping gets exactly one reply: aiozk and Rust's zookeeper-client drop the connection if they get another.

// pingTracker counts the pings whose replies the tree has not delivered yet.
type pingTracker struct {
	unanswered    int
	answeredEarly int
	timerRunning  bool
	// zxid is the latest that the client has seen in a reply. An early reply must not carry a later one, since the client
	// may restore its watches relative to it.
	zxid wire.Zxid
}

// trackPings counts the pings among new requests, and starts the timer if one may have to wait.
func (s *Session) trackPings(c actor.Context, m *Frames) {
	before := s.pings.unanswered
	for i := range m.Frames {
		if f := &m.Frames[i]; f.Op == wire.OpPing && f.Xid == wire.XidPing {
			s.pings.unanswered++
		}
	}
	mayWait := len(m.Frames) > 1 || len(s.outstanding) > 0 || !s.conn.IsServing() || s.conn.HasRequestsAtLeader()
	if s.pings.unanswered > before && mayWait {
		s.startPingTimer(c, max(s.untilReplyDue(), maxSilence(s.conn.Timeout())/4))
	}
}

// untilReplyDue returns how much longer the client may go without a reply.
func (s *Session) untilReplyDue() time.Duration {
	silence := time.Since(time.UnixMilli(s.o.Stats.LastReply.Load()))
	return maxSilence(s.conn.Timeout()) - max(silence, 0)
}

func (s *Session) startPingTimer(c actor.Context, after time.Duration) {
	if !s.pings.timerRunning {
		s.pings.timerRunning = true
		self, root := c.Self(), c.ActorSystem().Root
		time.AfterFunc(max(after, aliveInterval), func() { root.Send(self, &pingOverdue{}) })
	}
}

// onPingOverdue answers one waiting ping, unless the client has had another reply recently or has output left to read.
func (s *Session) onPingOverdue(c actor.Context) {
	p := &s.pings
	p.timerRunning = false
	if p.unanswered == 0 || s.state != open {
		return
	}
	if s.conn.HasSession() && s.untilReplyDue() <= 0 && !s.out.draining && len(s.queue) == 0 {
		p.unanswered--
		p.answeredEarly++
		s.o.Stats.LastReply.Store(time.Now().UnixMilli())
		e := wire.Encoder{Xid64: s.xidWidener()}
		e.ReplyFrame(&wire.Reply{Xid: wire.XidPing, Zxid: p.zxid})
		if !s.write(c, e.Bytes()) {
			return
		}
		s.performActions(c, s.keepWaitingClientAlive(nil))
	}
	if p.unanswered > 0 {
		s.startPingTimer(c, s.untilReplyDue())
	}
}

// withoutAnswered removes the replies to the pings that were answered early.
func (p *pingTracker) withoutAnswered(replies []wire.Reply) []wire.Reply {
	if p.unanswered+p.answeredEarly == 0 {
		return replies
	}
	return slices.DeleteFunc(replies, func(r wire.Reply) bool {
		switch {
		case r.Xid != wire.XidPing:
		case p.answeredEarly > 0:
			p.answeredEarly--
			return true
		case p.unanswered > 0:
			p.unanswered--
		}
		return false
	})
}
