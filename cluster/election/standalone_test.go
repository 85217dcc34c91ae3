package election

import (
	"testing"

	"troupe/wire"
)

func TestStandaloneData_LeadEmptyServersAfterTheWaitOfABootstrap(t *testing.T) {
	for name, c := range map[string]struct {
		standalone, thirdHasData bool
		want                     wire.ServerID
	}{
		"a standalone server grows":         {true, false, 2},
		"the absent voter has data":         {true, true, wire.Nobody},
		"a member's peer has lost its disk": {false, false, wire.Nobody},
	} {
		e := New(2, three)
		e.Step(PeerConnected{Peer: 1}, nil)
		e.Step(StartElection{Config: three, LogPosition: has(0, 5), HasStandaloneData: c.standalone}, nil)
		out := e.Step(Received{1, looking(2, nothing)}, nil)
		if elected(out) != wire.Nobody {
			t.Errorf("%s: does not wait for server 3", name)
		}
		e.Step(PeerProbeResult{Peer: 3, HasData: c.thirdHasData}, nil)
		wait, _ := find[AwaitAbsentVoters](out)
		if got := elected(e.Step(TimerExpired(wait), nil)); got != c.want {
			t.Errorf("%s: elected %d, want %d", name, got, c.want)
		}
	}
}
