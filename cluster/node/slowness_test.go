package node

import (
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestMachine_TellsTheElectorWhatWasMeasured(t *testing.T) {
	for name, c := range map[string]struct {
		leader wire.ServerID
		cause  peermsg.LeaveCause
		probes []bool
		later  time.Duration
		slow   bool
	}{
		"it has stepped down for its links":     {self, peermsg.LeaveSlowLinks, nil, time.Minute, true},
		"it has stepped down for its disk":      {self, peermsg.LeaveSlowDisk, nil, time.Minute, true},
		"and has passed a probe since":          {self, peermsg.LeaveSlowLinks, []bool{true}, 0, true},
		"but long ago":                          {self, peermsg.LeaveSlowLinks, nil, time.Hour, false},
		"it has stepped down for an operator":   {self, peermsg.LeaveByOperator, nil, 0, false},
		"its leader was slow":                   {other, peermsg.LeaveSlowLinks, nil, 0, false},
		"it has failed the latest probe":        {other, peermsg.LeaveSlowLinks, []bool{true, false}, 4 * time.Second, true},
		"it has failed only an earlier probe":   {other, peermsg.LeaveSlowLinks, []bool{false, true}, 0, false},
		"the probe has not caused the election": {other, peermsg.LeaveStopped, []bool{false}, time.Minute, false},
	} {
		s := start(t, 0)
		s.elect(c.leader)
		s.RoleEnded(zab.RoleEnded{Cause: c.cause})
		for _, passed := range c.probes {
			s.OnBandwidthProbe(passed)
		}
		s.uptime += c.later
		if got := s.OnLogFlushed(whole)[0].(StartElection); got.Slow != c.slow || got.Ineligible {
			t.Errorf("%s: slow = %v, ineligible = %v; want %v, false", name, got.Slow, got.Ineligible, c.slow)
		}
	}
}

func TestMachine_SlowServerStandsIfTheOthersKeepFailing(t *testing.T) {
	s := start(t, 0)
	isSlowAfter := func(times int, leader wire.ServerID, serves bool, cause peermsg.LeaveCause) bool {
		for range times {
			s.elect(leader)
			if serves {
				s.OnRoleServing()
			}
			s.RoleEnded(zab.RoleEnded{Cause: cause})
		}
		return s.OnLogFlushed(whole)[0].(StartElection).Slow
	}
	for _, step := range []struct {
		after     string
		got, want bool
	}{
		{"a step-down", isSlowAfter(1, self, true, peermsg.LeaveSlowDisk), true},
		{"two leaders that have failed", isSlowAfter(2, other, false, peermsg.LeaveSuperseded), true},
		{"many that have failed", isSlowAfter(4, other, false, peermsg.LeaveOther), false},
		{"many that have served", isSlowAfter(6, other, true, peermsg.LeaveStopped), true},
		{"many more that have failed", isSlowAfter(6, other, false, peermsg.LeaveSuperseded), false},
		{"a step-down before it has served", isSlowAfter(1, self, false, peermsg.LeaveSlowLinks), true},
	} {
		if step.got != step.want {
			t.Errorf("after %s: slow = %v, want %v", step.after, step.got, step.want)
		}
	}
}
