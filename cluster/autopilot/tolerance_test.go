package autopilot

import (
	"testing"
	"time"

	"troupe/wire"
)

func TestAutopilot_PromotesAtOnceIfThatRaisesTheFailureTolerance(t *testing.T) {
	for _, c := range []struct {
		name              string
		voters, observers int
		joiners           []wire.ServerID
		neverReplace      bool
		want              string
	}{
		{name: "three grow to five", voters: 3, joiners: []wire.ServerID{4, 5}, want: "1 2 3 4 5"},
		{name: "a new server takes the place", voters: 3, joiners: []wire.ServerID{4}, want: "1 2 4 / 3"},
		{name: "an earlier standby waits for ReplaceAfter", voters: 3, observers: 1, want: "1 2 3 / 4"},
		{name: "a standby and a new server", voters: 3, observers: 1, joiners: []wire.ServerID{5}, want: "1 2 3 4 5"},
		{name: "replacement is disabled", voters: 3, joiners: []wire.ServerID{4}, neverReplace: true, want: "1 2 3 / 4"},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := begin(t, c.voters, c.observers)
			if c.neverReplace {
				e.k.o.ReplaceAfter = 0
			}
			e.pass(time.Minute)
			e.away[3] = true
			e.pass(time.Second)
			for _, id := range c.joiners {
				e.join(lineOf(id).Host, id)
			}
			e.pass(20 * time.Second)
			e.is(c.want)
		})
	}
}

func TestAutopilot_ARecentStandbyDoesNotReplaceAVoterThatRestarts(t *testing.T) {
	e := begin(t, 3, 0)
	e.askToJoin("new", 4)
	e.pass(time.Minute)
	e.away[3] = true
	e.pass(time.Minute)
	e.is("1 2 3 / 4")
}

func TestAutopilot_AnUnreachableObserverDelaysNoPromotion(t *testing.T) {
	e := begin(t, 3, 3)
	e.away[3] = true
	e.away[6] = true
	e.pass(time.Minute)
	e.is("1 2 3 4 5 / 6")
}
