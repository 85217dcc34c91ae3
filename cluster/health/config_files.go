package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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

// target returns the membership that the operator is rolling out: the one that most edited files have, or else the
// active one.
func (s *rollout) target() quorum.Config {
	target := s.Quorum
	count := make(map[string]int)
	for _, f := range s.Files {
		rule := f.Config.QuorumRuleText()
		if f.WasInEffect || rule == s.Quorum.QuorumRuleText() {
			continue
		}
		count[rule]++
		if count[rule] > count[target.QuorumRuleText()] {
			target = f.Config
		}
	}
	return target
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
	target := s.target()
	var edited []wire.ServerID
	for _, f := range s.Files {
		if f.Config.QuorumRuleText() == target.QuorumRuleText() {
			edited = append(edited, f.Server)
		} else if slices.Contains(target.AllServers(), f.Server) {
			r.NeedRestart = append(r.NeedRestart, f.Server)
		}
	}
	var steps []string
	r.EditPending = target.QuorumRuleText() != s.Quorum.QuorumRuleText()
	if r.EditPending {
		steps = append(steps, fmt.Sprintf("the lines of server %s ask for %s, which takes effect once enough servers run with them",
			formatIDs(edited), target.Describe()))
	}
	if len(r.NeedRestart) > 0 {
		steps = append(steps, fmt.Sprintf("server %s still needs a restart with the new lines", formatIDs(r.NeedRestart)))
	}
	if len(steps) > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the server.N lines are being changed: the ensemble has %s; %s",
			s.Quorum.Describe(), strings.Join(steps, "; ")))
	}
}

func formatIDs(ids []wire.ServerID) string { return strings.Trim(fmt.Sprint(ids), "[]") }
