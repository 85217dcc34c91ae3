package peer

import (
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/reason"
	"troupe/actors/ensemble/role"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/wire"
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
	c.Send(c.Parent(), &Unavailable{health.Reason{Code: o.reason.Code, Text: o.String()}})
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
	why := p.explainUnavailability(d)
	switch changed := p.changedIDs(); {
	case changed == "":
	case d.UnavailableCause == node.FormerQuorumLost && len(d.Unreachable) == 0:
		why.Text = changed // the voters that seem to be missing run under other ids, so starting or overriding them is wrong
	default:
		why.Text = changed + ". Meanwhile, " + why.Text
	}
	if p.node.WasRecoveredBefore(p.localState()) && why.Code != reason.RecoveryConflict.Code() { // a conflict names the flag where it is needed
		why.Text = reason.AfterRecovery(why.Text)
	}
	return &unavailability{d, why}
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

func (u *unavailability) String() string {
	var details []string
	if len(u.Unreachable) > 0 {
		details = append(details, "unreachable: "+quorum.JoinIDs(u.Unreachable, " "))
	}
	if len(u.EmptyVoters) > 0 {
		details = append(details, "empty: "+quorum.JoinIDs(u.EmptyVoters, " "))
	}
	if u.Leader != wire.Nobody {
		details = append(details, fmt.Sprint("leader: ", u.Leader))
	}
	if u.QuorumSize > 0 {
		details = append(details, fmt.Sprint("voters needed: ", u.QuorumSize))
	}
	if len(details) == 0 {
		return u.reason.Text
	}
	return fmt.Sprintf("%s (%s)", u.reason.Text, strings.Join(details, "; "))
}

// reasonWithDetails returns the reason symptom, with details on why each of the given servers is unreachable. If one of them has
// a data conflict with this server, the conflict replaces symptom, because starting the servers would not help.
func (p *Peer) reasonWithDetails(symptom reason.Kind, unreachable ...wire.ServerID) health.Reason {
	if p.o.Ensemble == nil {
		return symptom.New()
	}
	var conflict health.Reason
	var details []string
	for _, id := range unreachable {
		if c := p.o.Ensemble.DataConflict(id); c.Text != "" {
			if conflict.Text == "" || id == p.node.ServingMember() {
				conflict = c
			}
		} else if why := p.o.Ensemble.UnreachableReason(id); why != "" {
			details = append(details, why)
		}
	}
	if conflict.Text == "" {
		return symptom.WithDetails(details)
	}
	conflict.Text = strings.Join(append([]string{conflict.Text}, details...), "; ")
	return conflict
}

// notAMemberReason says that the ensemble does not list this server and, if that is known, why the server could not join.
func (p *Peer) notAMemberReason(unreachable []wire.ServerID) health.Reason {
	r := reason.NotAMember.New()
	if p.o.Ensemble == nil {
		return r
	}
	var obstacles []string
	for _, id := range unreachable {
		if why := p.o.Ensemble.UnreachableReason(id); why != "" && !link.IsNonMemberRejection(why) {
			obstacles = append(obstacles, why)
		}
	}
	if len(obstacles) > 0 {
		r.Text += "; " + strings.Join(obstacles, "; ")
	}
	return r
}

// noQuorumReason says why the voters are unreachable, and what to do if they never return.
func (p *Peer) noQuorumReason(unreachable []wire.ServerID) health.Reason {
	r := p.reasonWithDetails(reason.NoQuorum, unreachable...)
	if r.Code == reason.NoQuorum.Code() && p.position.LastZxid != 0 {
		r.Text += "; " + reason.QuorumMayBeLost.Format()
	}
	return r
}

// conflictOr returns the data conflict with one of the unreachable servers, since starting them would not help. Otherwise it
// returns r, and why each server is unreachable.
func (p *Peer) conflictOr(r health.Reason, unreachable []wire.ServerID) health.Reason {
	if p.o.Ensemble == nil {
		return r
	}
	if conflict := p.reasonWithDetails(reason.NoQuorum, unreachable...); conflict.Code != reason.NoQuorum.Code() {
		return conflict
	}
	for _, id := range unreachable {
		if why := p.o.Ensemble.UnreachableReason(id); why != "" {
			r.Text += "; " + why
		}
	}
	return r
}

// formerQuorumReason names the previous voters that an edit of the server.N lines lacks.
func formerQuorumReason(d node.Diagnosis) health.Reason {
	if len(d.Unreachable) == 0 {
		return reason.FormerVotersEmpty.New(quorum.JoinIDs(d.EmptyVoters, ", "))
	}
	return reason.FormerQuorumLost.New(quorum.JoinIDs(d.Unreachable, ", "))
}
