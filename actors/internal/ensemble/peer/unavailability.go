package peer

import (
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/explain"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// An unavailable server reports the reason to the replica after firstReminder, then every nextReminder. It logs the
// reason after firstLogged, then every laterLogged.
const (
	firstReminder = 100 * time.Millisecond
	nextReminder  = time.Second
	firstLogged   = 5 * time.Second
	laterLogged   = 30 * time.Second
)

// scheduleStatusReport schedules the next report of why this server is unavailable.
func (p *Peer) scheduleStatusReport(c actor.Context, in, logAfter time.Duration) {
	sendAfter(c, in, &statusReportDue{p.unavailableSince, logAfter})
}

// onStatusReport reports why this server is unavailable, and logs it at a lower rate. It also drives the switch to read-only
// mode and the client port probes.
func (p *Peer) onStatusReport(c actor.Context, m *statusReportDue) {
	if p.node.IsServing() || p.node.Halted() || p.node.Stopped() || m.since != p.unavailableSince {
		return
	}
	p.reviewClientWait(c)
	p.enterReadOnly(c)
	p.probeClientPorts(c)
	o := p.unavailability()
	waited := time.Since(p.unavailableSince)
	logAfter := m.logAfter
	c.Send(c.Parent(), &Unavailable{o.status()})
	if waited >= logAfter {
		logAfter = waited + laterLogged
		e := p.o.Logger.Warn().Str("code", o.reason.Code).Dur("for_ms", waited).
			Ints64("unreachable", role.ServerIDsForLog(o.Unreachable)).Ints64("empty", role.ServerIDsForLog(o.EmptyVoters))
		if o.QuorumSize > 0 {
			e.Int("needed", o.QuorumSize)
		}
		if o.Leader != wire.Nobody {
			e.Int64("leader", int64(o.Leader))
		}
		served := "no clients are served: "
		if p.readOnly != nil {
			served = "only reads are served: "
		}
		e.Msg(served + o.reason.Text)
	}
	p.scheduleStatusReport(c, nextReminder, logAfter)
}

// unavailability describes why a server is unavailable.
type unavailability struct {
	node.Diagnosis
	reason health.Reason
}

func (p *Peer) unavailability() *unavailability {
	d := p.node.Diagnose(&p.position)
	why := p.explainer().Unavailability(d)
	changed := p.changedIDs()
	renumbered := health.Message{Code: "ids_changed", Text: changed}
	switch {
	case changed == "":
	case d.UnavailableCause == node.FormerQuorumLost && len(d.Unreachable) == 0:
		// The voters that seem to be missing run under other ids, so starting or overriding them is wrong.
		why = health.Reason{Code: why.Code, Text: changed}.WithMessages(renumbered)
	default:
		why = health.Reason{Code: why.Code, Text: changed}.WithMessages(renumbered).Append(". Meanwhile, ", why)
	}
	return &unavailability{d, why}
}

// explainer returns what this server knows of its unavailability, besides the diagnosis.
func (p *Peer) explainer() explain.Server {
	lineage := func(id wire.ServerID) peermsg.SplitBrainInfo {
		if id == p.o.Self {
			return p.lineage()
		}
		return p.node.LastLineage(id)
	}
	return explain.Server{
		ID: p.o.Self, HasHadLeader: p.position.LastZxid != 0 || p.servers().HasStoredRules(), Divergence: p.divergence,
		WasRecoveredBefore: p.node.WasRecoveredBefore(p.localState()), ServingMember: p.node.ServingMember(),
		Lineage: lineage, Peer: p.describeUnlinked, ClientWithData: p.clientWithData(),
	}
}

func (p *Peer) describeUnlinked(id wire.ServerID) explain.Peer {
	if p.o.Ensemble == nil {
		return explain.Peer{}
	}
	failure := p.o.Ensemble.UnreachableReason(id)
	return explain.Peer{Conflict: p.o.Ensemble.DataConflict(id), LinkFailure: failure,
		RejectsNonMember: link.IsNonMemberRejection(failure.Text), ServesWithoutServer: p.servesWithoutThisServer[id]}
}

// changedIDs says which machines had other ids, or returns "". An empty server has no record of that, so it quotes a peer.
func (p *Peer) changedIDs() string {
	if p.o.Ensemble == nil {
		return ""
	}
	if own := p.o.Ensemble.ChangedIDs(); own != "" || p.position.LastZxid != 0 {
		return own
	}
	for _, id := range p.servers().AllVoters() {
		if text := p.o.Ensemble.ChangedIDsAt(id); text != "" {
			return fmt.Sprintf("server %d reports %.2000q", id, text)
		}
	}
	return ""
}

func (u *unavailability) String() string { return u.status().Text }

// status returns the reason, followed by the diagnosis in parentheses.
func (u *unavailability) status() health.Reason {
	var details []string
	var messages []health.Message
	add := func(label, code, format string, ids ...wire.ServerID) {
		details = append(details, label+": "+quorum.JoinIDs(ids, " "))
		messages = append(messages, health.NewMessage(code, format, quorum.JoinIDs(ids, ", ")))
	}
	if len(u.Unreachable) > 0 {
		add("unreachable", "unreachable_servers", "unreachable servers: %v", u.Unreachable...)
	}
	if len(u.EmptyVoters) > 0 {
		add("empty", "empty_voters", "voters without data: %v", u.EmptyVoters...)
	}
	if u.Leader != wire.Nobody {
		add("leader", "known_leader", "the leader is server %v", u.Leader)
	}
	if u.QuorumSize > 0 {
		needed := health.NewMessage("voters_needed", "voters needed: %v", u.QuorumSize)
		details = append(details, needed.Text)
		messages = append(messages, needed)
	}
	if len(details) == 0 {
		return u.reason
	}
	return u.reason.Append(" ", health.Reason{Text: "(" + strings.Join(details, "; ") + ")"}.WithMessages(messages...))
}
