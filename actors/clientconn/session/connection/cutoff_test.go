package connection

import "testing"

func TestCutOff_BeginsTheOnlyWaitForALeader(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile      func(r *harness)
		isDisconnected bool
	}{
		"nothing is heard":     {meanwhile: func(*harness) {}, isDisconnected: true},
		"the role ends":        {meanwhile: (*harness).loseLeader, isDisconnected: true},
		"a quorum is heard":    {meanwhile: func(r *harness) { r.SetCutOff(false, r.now, nil) }},
		"another server leads": {meanwhile: func(r *harness) { r.loseLeader(); r.findLeader(0) }},
		"another silence begins": {meanwhile: func(r *harness) {
			r.SetCutOff(false, r.now, nil)
			r.SetCutOff(true, r.now, nil)
		}},
	} {
		r := serving(t)
		wait := r.SetCutOff(true, r.now, nil)[0].(WaitForLeader)
		c.meanwhile(r)
		r.LeaderWaitElapsed(wait.TimerID, nil)
		if got := r.State() == Ended; got != c.isDisconnected {
			t.Errorf("%s: disconnected = %v, want %v", name, got, c.isDisconnected)
		}
	}
}
