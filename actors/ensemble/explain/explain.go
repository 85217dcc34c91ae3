// Package explain turns a member's diagnosis into the reason that its status shows. It does no I/O, so the simulator's
// operator reads the same text as a real one, and a remedy that does not work fails a test.
package explain

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"troupe/actors/ensemble/reason"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Server is what an unavailable member knows besides its diagnosis.
type Server struct {
	ID                 wire.ServerID
	HasHadLeader       bool          // it has data or stored quorum rules, so a quorum may be lost rather than not started yet
	WasRecoveredBefore bool          // see node.Machine.WasRecoveredBefore
	ServingMember      wire.ServerID // see node.Machine.ServingMember
	Divergence         string        // how its log has diverged from the ensemble's; "" if it has not
	ClientWithData     origin.Client // the client for whose data empty servers wait
	// Lineage returns the last known lineage of a member, this one included.
	Lineage func(wire.ServerID) peermsg.SplitBrainInfo
	// Peer describes a member to which this server has no link.
	Peer func(wire.ServerID) Peer
}

// Peer says why a member has no link.
type Peer struct {
	Conflict            health.Reason // the data conflict for which the two servers reject each other, if there is one
	LinkFailure         health.Reason // any other cause, with its remedy; zero if it is unknown
	RejectsNonMember    bool          // LinkFailure says only that the peer does not list this server
	ServesWithoutServer bool          // the peer serves, and its stored membership lacks this server
}

// Unavailability returns why the server is unavailable, and what an operator can do.
func (s Server) Unavailability(d node.Diagnosis) health.Reason {
	why := s.reasonFor(d)
	if s.WasRecoveredBefore && why.Code != reason.RecoveryConflict.Code() { // a conflict names the flag where it is needed
		why = reason.AfterRecovery(why)
	}
	return why
}

func (s Server) reasonFor(d node.Diagnosis) health.Reason {
	var diverged health.Reason
	if s.Divergence != "" {
		diverged = health.Reason{Code: reason.LogDiverged.Code(), Text: s.Divergence}
	}
	switch d.UnavailableCause {
	case node.FormerQuorumLost:
		return s.formerQuorumLost(d)
	case node.NotMember:
		return s.withDetails(reason.NotAMember, d.Unreachable...)
	case node.Removed:
		return s.removed(d.Unreachable)
	case node.NoQuorum:
		return s.noQuorum(d.Unreachable)
	case node.RecoveryAwaitsVoters:
		return s.conflictOr(reason.RecoveryWaiting.New(quorum.JoinIDs(d.Unreachable, ", ")), d.Unreachable)
	case node.RecoveredDiskCannotLead:
		return reason.RecoveredDiskCannotLead.New(d.Peer)
	case node.FirstElectionWaits:
		return cmp.Or(diverged, s.firstElectionWaits(d.Wait))
	case node.QuorumDataLost:
		return s.conflictOr(reason.QuorumDataLost.New(), d.Unreachable)
	case node.StandaloneDataDiffers:
		return reason.StandaloneDataDiffer.New(s.ID, d.Peer, reason.DescribeLogs(s.Lineage(s.ID), s.Lineage(d.Peer)))
	case node.PeersDataDiffer:
		a := s.Lineage(d.DifferingVoters[0])
		b := s.Lineage(d.DifferingVoters[1])
		return reason.StandaloneDataDiffer.New(a.Server, b.Server, reason.DescribeLogs(a, b))
	case node.StandaloneDataRejected:
		return reason.OtherDataThanEnsemble.New(fmt.Sprint("server ", d.Peer), reason.FormerlyStandalone, fmt.Sprint("server ", s.ID))
	case node.LogsDiverged:
		return cmp.Or(diverged, reason.DivergedWithoutQuorum.New())
	case node.Syncing:
		return cmp.Or(diverged, reason.Syncing.New())
	case node.LeaderStillLooking:
		return cmp.Or(diverged, reason.LeaderStillLooking.New(d.Leader))
	case node.LeaderUnreachable:
		return cmp.Or(diverged, s.withDetails(reason.LeaderUnreachable, d.Leader))
	case node.StaleConfig:
		return cmp.Or(diverged, reason.ConfigSuperseded.New(fmt.Sprintf("%.255q", d.Address)))
	case node.DuplicateID:
		return DuplicateID(s.ID, d.Address)
	case node.ProbingForEnsemble:
		return reason.ProbingForEnsemble.New()
	case node.JoinOnly:
		return reason.StartAsFollower.New()
	case node.PeerHasOtherVoters:
		return s.conflictOr(reason.PeerHasOtherVoters.New(), d.Unreachable)
	}
	return cmp.Or(diverged, reason.NoLeaderElected.New())
}

// DuplicateID says that the process at address has the given id too.
func DuplicateID(id wire.ServerID, address string) health.Reason {
	return reason.DuplicateID.New(id, fmt.Sprintf("%.255q", address))
}

// firstElectionWaits says for whom a first election waits.
func (s Server) firstElectionWaits(w origin.Wait) health.Reason {
	ids := quorum.JoinIDs(w.Servers, ", ")
	switch w.Cause {
	case origin.SilentVoters:
		return reason.AwaitingVoter.New(ids)
	case origin.SilentWithData:
		if slices.ContainsFunc(w.Servers, func(id wire.ServerID) bool { return s.Peer(id).ServesWithoutServer }) {
			return reason.NotAMember.New()
		}
		return s.conflictOr(reason.VoterWithDataSilent.New(quorum.NameServers(w.Servers)), w.Servers)
	case origin.ClientSawData:
		client := s.ClientWithData
		return s.conflictOr(reason.ClientSawData.New(client.Address, client.LastZxidSeen, client.At.UTC().Format(time.RFC3339), ids), w.Servers)
	case origin.OnlyObserver:
		return reason.OnlyObserverHasData.New(w.Servers[0])
	case origin.NewestCannotLead:
		return reason.NewestCannotLead.New(quorum.NameServers(w.Servers))
	case origin.MustJoin:
		return s.conflictOr(reason.EmptyAwaitsRecovery.New(cmp.Or(ids, "none")), w.Servers)
	case origin.ImportNeedsAll:
		return s.conflictOr(reason.ImportNeedsAll.New(ids), w.Servers)
	}
	others := slices.DeleteFunc(slices.Clone(w.Servers), func(id wire.ServerID) bool { return id == s.ID })
	if len(others) == 0 {
		return reason.NoLeaderElected.New()
	}
	return reason.AwaitingOtherElection.New(quorum.NameServers(others))
}

// withDetails returns the reason symptom, with details on why each of the given servers is unreachable. If one of them has
// a data conflict with this server, the conflict replaces symptom, because starting the servers would not help.
func (s Server) withDetails(symptom reason.Kind, unreachable ...wire.ServerID) health.Reason {
	conflict, failures := s.obstacles(unreachable)
	if conflict.Text == "" {
		return symptom.WithDetails(failures)
	}
	return appended(conflict, failures...)
}

// conflictOr is like withDetails, but keeps the remedy of r.
func (s Server) conflictOr(r health.Reason, unreachable []wire.ServerID) health.Reason {
	conflict, failures := s.obstacles(unreachable)
	if conflict.Text == "" {
		return appended(r, failures...)
	}
	return appended(conflict, failures...)
}

// obstacles returns the data conflict with one of the servers, if possible one that serves, and why those without a conflict
// are unreachable.
func (s Server) obstacles(unreachable []wire.ServerID) (conflict health.Reason, failures []health.Reason) {
	for _, id := range unreachable {
		switch p := s.Peer(id); {
		case p.Conflict.Text == "" && p.LinkFailure.Text != "":
			failures = append(failures, p.LinkFailure)
		case p.Conflict.Text != "" && (conflict.Text == "" || id == s.ServingMember):
			conflict = p.Conflict
		}
	}
	return conflict, failures
}

func appended(r health.Reason, details ...health.Reason) health.Reason {
	for _, detail := range details {
		r = r.Append("; ", detail)
	}
	return r
}

// removed says that the ensemble does not list this server and, if that is known, why the server could not join.
func (s Server) removed(unreachable []wire.ServerID) health.Reason {
	if conflict, failures := s.obstacles(unreachable); conflict.Text != "" {
		return appended(conflict, failures...)
	}
	r := reason.NotAMember.New()
	for _, id := range unreachable {
		if p := s.Peer(id); p.LinkFailure.Text != "" && !p.RejectsNonMember {
			r = appended(r, p.LinkFailure)
		}
	}
	return r
}

// noQuorum says why the voters are unreachable, and what to do if they never return.
func (s Server) noQuorum(unreachable []wire.ServerID) health.Reason {
	r := s.withDetails(reason.NoQuorum, unreachable...)
	if r.Code == reason.NoQuorum.Code() && s.HasHadLeader {
		return appended(r, reason.QuorumMayBeLost.New())
	}
	return r
}

// formerQuorumLost names the voters in effect that keep the server.N lines from taking effect.
func (s Server) formerQuorumLost(d node.Diagnosis) health.Reason {
	if len(d.Unreachable) == 0 {
		return reason.FormerVotersEmpty.New(quorum.JoinIDs(d.EmptyVoters, ", "))
	}
	if conflict, failures := s.obstacles(d.Unreachable); conflict.Text != "" {
		return appended(conflict, failures...)
	}
	return reason.FormerQuorumLost.New(quorum.JoinIDs(d.Unreachable, ", "))
}
