package health

import (
	"cmp"
	"fmt"
	"slices"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// rollout compares the quorum rule in effect with the configuration files.
type rollout membership.View

// rollout returns nil unless the membership follows the files.
func (v View) rollout() *rollout {
	if v.Membership == nil || !v.Membership.FollowsFiles() {
		return nil
	}
	return (*rollout)(v.Membership)
}

// withStaticRules returns the view with the quorum rules in effect, which may be joint, and with all of their voters, even
// those whose lines this server lacks.
func (v View) withStaticRules() View {
	if v.rollout() == nil {
		return v
	}
	v.Quorum = v.Membership.Quorum.Quorum()
	v.Members = slices.Clone(v.Members)
	for _, id := range v.Membership.Quorum.AllVoters() {
		i, found := slices.BinarySearchFunc(v.Members, id, func(m Member, id wire.ServerID) int { return cmp.Compare(m.ID, id) })
		if !found {
			v.Members = slices.Insert(v.Members, i, Member{ID: id})
		}
		v.Members[i].Voter = true
	}
	return v
}

// asksForChange reports whether a file may be newer than the rule in effect.
func (s *rollout) asksForChange(f membership.ConfigFile) bool {
	return !f.WasInEffect && f.Config.QuorumRuleText() != s.Quorum.QuorumRuleText()
}

// target returns the membership that the operator is rolling out, which may be the active one. That is not certain if
// there are two edits, or only files that may as well be outdated.
func (s *rollout) target() (target quorum.Config, isCertain bool) {
	if !slices.ContainsFunc(s.Files, s.asksForChange) {
		return s.Quorum, true
	}
	edits := make(map[string]bool)
	for _, f := range s.Files {
		awaitsVote := f.Config.IsVoter(f.Server) && !s.Quorum.IsVoter(f.Server)
		isNewer := awaitsVote || membership.View(*s).IsEdit(f)
		if isNewer && s.asksForChange(f) {
			target = f.Config
			edits[target.QuorumRuleText()] = true
		}
	}
	return target, len(edits) == 1
}

// isJoining reports whether the file of a voter gives a vote to a server that has none yet. s may be nil.
func (s *rollout) isJoining(id wire.ServerID) bool {
	return s != nil && slices.ContainsFunc(s.Files, func(f membership.ConfigFile) bool {
		return s.Quorum.IsVoter(f.Server) && !f.WasInEffect && f.Config.IsVoter(id)
	})
}

// isLeaving reports whether an edit of the files has taken the vote of a non-member. s may be nil.
func (s *rollout) isLeaving(id wire.ServerID) bool {
	return s != nil && slices.ContainsFunc(s.Files, func(f membership.ConfigFile) bool { return f.WasInEffect && f.Config.IsVoter(id) })
}

// isListedObserver reports whether the file of a voter has a server as an observer. s may be nil.
func (s *rollout) isListedObserver(id wire.ServerID) bool {
	return s != nil && slices.ContainsFunc(s.Files, func(f membership.ConfigFile) bool {
		return s.Quorum.IsVoter(f.Server) && slices.Contains(f.Config.Observers, id)
	})
}

// awaitsAnotherLeader reports whether a future voter runs, but cannot dial the leader, because the same edit removes the
// leader's line. s may be nil.
func (s *rollout) awaitsAnotherLeader(id, leader wire.ServerID) bool {
	if s == nil || s.Quorum.IsVoter(id) {
		return false
	}
	return slices.ContainsFunc(s.Files, func(f membership.ConfigFile) bool {
		return f.Server == id && f.Config.IsVoter(id) && !slices.Contains(f.Config.AllServers(), leader)
	})
}

// addRollout says which servers an unfinished edit of the files is waiting for. That is a warning, not a problem,
// because a rolling restart waits for a healthy ensemble between its steps.
func (r *Report) addRollout(s *rollout) {
	if s == nil {
		return
	}
	// A server that only its own file lists is no sign of a rollout: it may be waiting for a reconfig.
	s = &rollout{Quorum: s.Quorum, Files: slices.DeleteFunc(slices.Clone(s.Files), func(f membership.ConfigFile) bool {
		return slices.Contains(r.NonMembers, f.Server) && !s.isJoining(f.Server)
	})}
	r.EditPending = slices.ContainsFunc(s.Files, s.asksForChange)
	target, isCertain := s.target()
	for _, f := range s.Files {
		if isCertain && f.Config.QuorumRuleText() != target.QuorumRuleText() && slices.Contains(target.AllServers(), f.Server) {
			r.NeedRestart = append(r.NeedRestart, f.Server)
		}
	}
	if !r.EditPending && len(r.NeedRestart) == 0 {
		return
	}
	warning := fmt.Sprintf("the server.N lines are being changed: the ensemble has %s; %s", s.Quorum.Describe(), describeFiles(s.Files))
	switch {
	case !isCertain:
		warning += "; restart the servers whose lines are not the intended ones, with corrected files"
	case len(r.NeedRestart) > 0:
		warning += fmt.Sprintf("; restart %s with the lines for %s", quorum.NameServers(r.NeedRestart), target.Describe())
	}
	if r.EditPending {
		warning += ". An edit takes effect once enough servers run with it"
	}
	r.Warnings = append(r.Warnings, warning)
}
