package leader

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/telemetry/event"
	"troupe/cluster/backlog"
	"troupe/cluster/zab"
	"troupe/wire"
)

// Links is what a leader needs to handle slow links. link.Network implements it.
type Links interface {
	Backlog(to wire.ServerID) backlog.Estimate
	DiscardBacklog(to wire.ServerID)
	// ProbeLinks blocks for some seconds.
	ProbeLinks(zab.ProbeLinks) (reached []wire.ServerID, err error)
}

// reportBacklogs tells the Zab state machine how its links to the learners are doing.
func (l *Leader) reportBacklogs(c actor.Context) {
	if l.o.Links == nil {
		return
	}
	for _, id := range l.zab.Learners() {
		l.step(c, zab.LinkBacklog{Peer: id, Estimate: l.o.Links.Backlog(id)})
	}
}

func (l *Leader) probeLinks(c actor.Context, f zab.ProbeLinks) {
	self := c.Self()
	root := c.ActorSystem().Root
	links := l.o.Links
	go func() {
		reached, err := links.ProbeLinks(f)
		root.Send(self, &linksProbed{zab.LinksProbed{From: f.From, Reached: reached}, err})
	}()
}

func (l *Leader) onLinksProbed(c actor.Context, m *linksProbed) {
	l.step(c, m.result)
	mayHaveRecovered := len(m.result.Reached) > 0 && !l.zab.WaitsForLinks()
	if !l.ended && !mayHaveRecovered {
		l.o.Logger.Warn().Str("code", "quorum_links_slow").Int64("server", int64(m.result.From)).AnErr("why", m.err).
			Msg("writes wait for the links to the other servers; the leader stays, because it has found no quorum with faster links")
	}
}

func (l *Leader) reportSlowLinks(f zab.SlowLinks) {
	event.LeaderLinksSlow.Emit(l.o.Events, l.o.Logger).Int64("server", int64(f.From)).Int("bytes_per_second", f.BytesPerSecond).
		Msg("the leader's links are much slower than those between the other voters: stepping down")
}
