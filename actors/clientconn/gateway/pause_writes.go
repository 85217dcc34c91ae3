package gateway

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/clientconn/session"
)

// writePause tracks which connections have yet to confirm that they hold back writes for a leadership transfer.
type writePause struct {
	*PauseWrites
	unconfirmed map[string]bool // connections that may still send a write, by the id of their actor's PID
}

func (g *Gateway) onPauseWrites(c actor.Context, m *PauseWrites) {
	if g.serve == nil || !g.serve.RolePID.Equal(m.RolePID) { // no connection uses the role, and no LeaderLost would end the pause
		c.Send(m.RolePID, m.Reply)
		return
	}
	g.pause = &writePause{m, make(map[string]bool, len(g.sessions))}
	for id, s := range g.sessions {
		g.pause.unconfirmed[id] = true
		c.Send(s.pid, &session.PauseWrites{})
	}
	if len(g.sessions) == 0 {
		c.Send(m.RolePID, m.Reply)
	}
}

// confirmPause records that a connection has paused or ended, and answers PauseWrites after the last one.
func (g *Gateway) confirmPause(c actor.Context, who *actor.PID) {
	if g.pause == nil || !g.pause.unconfirmed[who.Id] {
		return
	}
	delete(g.pause.unconfirmed, who.Id)
	if len(g.pause.unconfirmed) == 0 {
		c.Send(g.pause.RolePID, g.pause.Reply)
	}
}
