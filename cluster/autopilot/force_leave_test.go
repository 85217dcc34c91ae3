package autopilot

import (
	"strings"
	"testing"
	"time"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func (e *ensemble) forceLeave(id wire.ServerID) (pendingReason string) {
	_, pendingReason = e.k.HandleRequest(membership.Request{Kind: peermsg.RequestLeave, ID: id, Forced: true}, e.v)
	return pendingReason
}

func TestForcedLeave_RemovesDeadVotersAndKeepsTheirNumberOdd(t *testing.T) {
	e := begin(t, 5, 0)
	e.away[4], e.away[5] = true, true
	e.pass(time.Minute)
	e.forceLeave(5)
	e.pass(3 * time.Second)
	e.is("1 2 3 / 4")
	e.forceLeave(4)
	e.pass(3 * time.Second)
	e.is("1 2 3")
}

func TestForcedLeave_SparesAMemberThatServesOrReturns(t *testing.T) {
	e := begin(t, 3, 0)
	e.pass(time.Minute)
	if why := e.forceLeave(3); !strings.Contains(why, "is serving") {
		t.Errorf("pending reason = %q, want that the server is serving", why)
	}
	e.away[3] = true
	e.pass(time.Minute)
	e.is("1 2 3")

	e.forceLeave(3)
	e.away[3] = false
	e.pass(time.Minute)
	e.is("1 2 3")
}
