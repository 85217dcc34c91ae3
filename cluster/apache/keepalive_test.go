package apache

import (
	"slices"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestLearner_EndsBeforeTheLeaderCanExpireASession(t *testing.T) {
	const beat = 250 * time.Millisecond
	echo := Received{Packet: &peermsg.Packet{Kind: peermsg.PacketRevalidate, Data: make([]byte, 9)}}
	for _, c := range []struct {
		name          string
		timeoutMillis int32
		fromLeader    []Event // after each heartbeat
		endsAfter     time.Duration
	}{
		{"a healthy leader", 4000, []Event{echo}, 0},
		{"a silent leader", 4000, nil, time.Second + beat},
		{"a silent leader and a long session", 40_000, nil, 5*time.Second + beat},
		{"a leader that does not hear this server", 4000, []Event{packet(peermsg.PacketPing, z)}, 2*time.Second + 2*beat},
		{"a silent leader and no client", 0, nil, 0},
	} {
		s := servingLearner(t, Options{PeerTimeout: time.Second})
		if c.timeoutMillis != 0 {
			s.sessions[7] = c.timeoutMillis
			s.attached[7] = 1
		}
		endedAfter := time.Duration(0)
		for now := beat; now < time.Minute && endedAfter == 0; now += beat {
			s.tell(Heartbeat{beat})
			if slices.Contains(s.done, "over false") {
				endedAfter = now
			}
			s.tell(c.fromLeader...)
		}
		if endedAfter != c.endsAfter {
			t.Errorf("%s: the role ends after %v, want %v", c.name, endedAfter, c.endsAfter)
		}
	}
}

func TestLearner_RenewsSessionsWithoutWaitingForAPing(t *testing.T) {
	s := servingLearner(t, Options{PeerTimeout: time.Second, Sessions: map[wire.SessionID]int32{7: 4000}})
	s.attached[7] = 1
	s.tell(TouchSession{7}, Heartbeat{time.Millisecond})
	s.want("send 5 0x0", "send 6 0x0")
}

func TestLearner_ShortestSessionDecidesTheLeaderTimeout(t *testing.T) {
	o := Options{PeerTimeout: time.Second, Sessions: make(map[wire.SessionID]int32)}
	for id := wire.SessionID(1); id <= 1000; id++ {
		o.Sessions[id] = 40_000
		o.AttachedSessions = append(o.AttachedSessions, peermsg.AttachedSession{Session: id, Generation: 1})
	}
	o.Sessions[500] = 16_000
	if got := New(o).LeaderTimeout(); got != 2*time.Second {
		t.Errorf("the leader may be silent for %v, want an eighth of 16s", got)
	}
}
