package expiries

import (
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

func TestMerge_SaysOnlyWhatAServerHasSeen(t *testing.T) {
	const id, closed = 7, "the connection was closed from the client's side; "
	first, second := Connection{Generation: 5, State: Closed}, Connection{Generation: 6, State: Silent}
	for name, c := range map[string]struct {
		events func(leader, other *Log) // of servers 1 and 2; the leader then applies the expiry
		want   string
		lines  int // in a trace of both servers
	}{
		"killed client": {func(leader, other *Log) {
			other.LeaderLost()
			other.Disconnected(id, first)
			leader.Decided(id, Decision{Generation: 5, Server: 2})
			other.Ended(id, End{})
			other.LeaderLost()
			other.Ended(id, End{})
		}, closed + "server 2 had a leader throughout", 1},
		"frozen client": {func(leader, other *Log) {
			leader.Decided(id, Decision{Generation: 6, Server: 2})
			other.Ended(id, End{})
			other.Disconnected(id, second)
			other.Disconnected(id, first)
		}, "the connection stayed open, but fell silent; server 2 had a leader throughout", 1},
		"election between the disconnect and the expiry": {func(leader, other *Log) {
			other.Disconnected(id, Connection{Generation: 4, State: Broken})
			other.Disconnected(id, first)
			other.LeaderLost()
			leader.Decided(id, Decision{Generation: 5, Server: 2})
			other.Ended(id, End{})
			other.Resumed(id, 6) // too late
		}, closed + "server 2 had lost its leader", 1},
		"a deposed leader remembers an earlier connection": {func(leader, other *Log) {
			other.Disconnected(id, first)
			other.Decided(id, Decision{Generation: 5, Server: 2})
			leader.Disconnected(id, second)
			leader.Decided(id, Decision{Generation: 6, Server: 1})
		}, "the connection stayed open, but fell silent; server 1 had a leader throughout", 1},
		"ended by an operator": {func(leader, other *Log) {
			leader.Ended(id, End{Forced: true})
			leader.Disconnected(id, Connection{Generation: 5, State: Open})
			other.Ended(id, End{Forced: true})
		}, forcedText + "; the connection was open; server 1 had a leader throughout", 1},
		"local session": {func(leader, _ *Log) {
			leader.Disconnected(id, first)
			leader.Ended(id, End{Local: true})
		}, closed + "server 1 had a leader throughout", 1},
		"partitioned server": {func(leader, other *Log) {
			other.Disconnected(id, first)
			other.Resumed(id, 5)
			other.LeaderLost()
			leader.Decided(id, Decision{Generation: 5, Server: 2, ServerLeft: true})
		}, closed + "server 2 had lost its leader", 1},
		"moved to a server that has crashed": {func(leader, other *Log) {
			other.Disconnected(id, first)
			leader.Decided(id, Decision{Generation: 6, Server: 3, ServerLeft: true})
		}, "the connection is unknown: server 3 does not answer, or has no record of it", 1},
		"moved to a leader that has crashed": {func(leader, other *Log) {
			other.Disconnected(id, first)
			other.Resumed(id, 6)
			leader.Decided(id, Decision{ServerLeft: true})
		}, "the connection is unknown: no server that answers has a record of it", 1},
		"disconnected twice before a failover": {func(leader, other *Log) {
			leader.Disconnected(id, Connection{Generation: 4, State: Broken})
			other.Disconnected(id, first)
			other.LeaderLost()
			leader.Decided(id, Decision{ServerLeft: true})
		}, closed + "server 2 had lost its leader; it is unknown whether the client reached another server afterwards", 1},
	} {
		var hub requesttrace.Hub
		trace, err := hub.Start(requesttrace.Filter{})
		require.NoError(t, err)
		leader, other := NewLog(&hub), NewLog(&hub)
		other.Disconnected(id+1, first) // it does not expire
		c.events(leader, other)
		leader.Ended(id, End{})
		if got := Merge(map[wire.ServerID][]Report{1: leader.Reports(), 2: other.Reports()}); len(got) != 1 || got[0].Explanation != c.want {
			t.Errorf("%s: got %+v, want one expiry with %q", name, got, c.want)
		}
		if got, _ := hub.Stop(trace); len(got.Lines) != c.lines {
			t.Errorf("%s: the trace has %+v, want %d lines", name, got.Lines, c.lines)
		}
	}
}

func TestLog_IsBoundedAndKeepsTheLatest(t *testing.T) {
	l := NewLog(new(requesttrace.Hub))
	const sessions = 3 * maxPending
	users := slices.Repeat([]string{strings.Repeat("u", 100)}, 80)
	for id := range wire.SessionID(sessions) {
		l.Disconnected(id, Connection{Users: users})
		if id%2 == 1 {
			l.Ended(id, End{})
		}
	}
	l.ClosedByClient(sessions - 1) // too late
	all := l.Reports()
	if len(all) > MaxExpiries+maxPending || len(l.bySession) != len(all) {
		t.Fatalf("%d reports and %d sessions, want at most %d of both", len(all), len(l.bySession), MaxExpiries+maxPending)
	}
	if last := all[MaxExpiries-1]; last.Session != sessions-1 || len(last.Connection.Users) != 5 {
		t.Errorf("the last expiry is of session %d with %d users, want %d with 5", last.Session, len(last.Connection.Users), sessions-1)
	}
	l.ClosedByClient(sessions - 2)
	if got := len(l.Reports()); got != len(all)-1 {
		t.Errorf("%d reports after a client has closed its session, want %d", got, len(all)-1)
	}
}
