package peer

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/reason"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/health"
	"troupe/cluster/quorum"
)

// reviewSilence tells the links what the server would lose with them, and the clients and operators whether it is cut off.
func (p *Peer) reviewSilence(c actor.Context) {
	state := p.silences.SetRole(p.node.SilenceRole(p.servers()))
	tellsClients := p.node.OnSilence(state)
	p.publishStatus()
	if !tellsClients {
		return
	}
	c.Send(c.Parent(), &role.CutOff{IsCutOff: state.IsCutOff})
	if !state.IsCutOff {
		p.o.OnCutOff(health.Reason{})
		p.o.Logger.Info().Str("code", "quorum_heard").Msg("the other servers answer again; this server has kept its role")
		return
	}
	var details []health.Reason
	if len(state.Silent) > 0 {
		text := "nothing arrives from " + quorum.NameServers(state.Silent)
		silent := health.Message{Code: "peers_silent", Fields: []string{quorum.JoinIDs(state.Silent, ", ")}, Text: text}
		details = append(details, health.Reason{Text: text}.WithMessages(silent))
	}
	p.o.OnCutOff(reason.QuorumSilent.WithDetails(details))
	p.o.Logger.Warn().Str("code", "quorum_silent").Ints64("unreachable", role.ServerIDsForLog(state.Silent)).
		Msg("this server hears no quorum; it keeps its role for up to syncLimit ticks, and writes wait")
}
