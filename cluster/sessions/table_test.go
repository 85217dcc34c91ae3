package sessions

import (
	"math"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func newTable(existing map[wire.SessionID]int32) *Table {
	return New(3, existing, 10*time.Millisecond, 0, func(time.Duration) time.Duration { return 0 })
}

func TestTable_NewSessionIDsSkipThoseInUse(t *testing.T) {
	first, _ := newTable(nil).Admit(2, 0, 4000, 0, 1000)
	table := newTable(map[wire.SessionID]int32{first: 4000, first + 1: 4000, first + 3: 4000})
	for _, want := range []wire.SessionID{first + 2, first + 4, first + 5} {
		// Ids that are already in use must be skipped, as happens after the clock has been set back.
		if id, _ := table.Admit(2, 0, 4000, 0, 1000); id != want || uint64(id)>>56 != 2 {
			t.Errorf("session id = %v, want %v", id, want)
		}
	}
}

// TestTable_IDsAreUniqueAcrossServersWithSameLowByte: servers whose ids have the same low byte get session ids with the
// same first byte. Even so, no session id is issued twice, not even after its session has ended.
func TestTable_IDsAreUniqueAcrossServersWithSameLowByte(t *testing.T) {
	for _, servers := range [][]wire.ServerID{{1, 257, 1<<56 + 1, -255}, {0, 256, -256}, {254, 255, 510, 511}, {128, -128}} {
		for _, wall := range []int64{0, 1000, 1 << 40} {
			table := New(0, nil, time.Second, 0, TimeoutSlack) // in epoch 0, the counter starts at 0
			given := map[wire.SessionID]bool{0: true, math.MinInt64: true}
			for range 300 {
				for _, at := range servers {
					id, generation := table.Admit(at, 0, 4000, 0, wall)
					if given[id] || uint64(id)>>56 == 255 {
						t.Fatalf("servers %v at time %d: session id %v is a duplicate or reserved", servers, at, id)
					}
					given[id] = true
					table.AllowWrite(&schema.Record{Op: wire.OpCloseSession, Session: id, SessionGeneration: generation})
				}
			}
		}
	}
}

func TestTable_EachReconnectGetsAHigherSessionGeneration(t *testing.T) {
	table := newTable(map[wire.SessionID]int32{7: 4000})
	_, first := table.Admit(1, 7, 4000, 0, 0)
	_, second := table.Admit(2, 7, 4000, 0, 0)
	if first >= second || uint64(first)>>32 != 3 {
		t.Fatalf("generations = %x, %x; want increasing ones of epoch 3", first, second)
	}
	if table.AllowWrite(&schema.Record{Session: 7, SessionGeneration: first}) || !table.AllowWrite(&schema.Record{Session: 7, SessionGeneration: second}) {
		t.Error("FilterWrites passed an earlier connection's write, or dropped the current one's")
	}
	if g, ok := table.RegisterConnection(peermsg.AttachedSession{Session: 7, Generation: first}, 0); ok || g != second {
		t.Errorf("RegisterConnection of an old generation = %x, %v; want %x, false", g, ok, second)
	}
	if _, ok := table.RegisterConnection(peermsg.AttachedSession{Session: 8, Generation: 1}, 0); !ok || len(table.generations) != 1 {
		t.Errorf("RegisterConnection of an ended session = %v with %d attached sessions, want true and 1", ok, len(table.generations))
	}
	table.EnterEpoch(9)
	if _, g := table.Admit(1, 7, 4000, 0, 0); uint64(g)>>32 != 9 {
		t.Errorf("generation %x does not belong to epoch 9", g)
	}
}

// TestTable_ResumedTimeoutSurvivesLeaderChange: a session keeps the timeout that it was resumed with under the next
// leader.
func TestTable_ResumedTimeoutSurvivesLeaderChange(t *testing.T) {
	table := newTable(map[wire.SessionID]int32{5: 50, 6: 50})
	table.RegisterConnection(peermsg.AttachedSession{Session: 5, Generation: 1, Timeout: 500}, 0)
	for now := time.Duration(0); now < 400*time.Millisecond; now += 10 * time.Millisecond {
		for _, id := range table.Tick(now) {
			if id != 6 {
				t.Errorf("session %v expired after %v, want only session 6 to expire", id, now)
			}
		}
	}
}

func TestTable_RefusesEndedSessions(t *testing.T) {
	table := newTable(map[wire.SessionID]int32{5: 50, 6: 50})
	if !table.AllowWrite(&schema.Record{Session: 6, Op: wire.OpCloseSession}) {
		t.Error("a close is refused")
	}
	var over []wire.SessionID
	for now := time.Duration(0); now < 200*time.Millisecond; now += 10 * time.Millisecond {
		over = append(over, table.Tick(now)...)
	}
	if len(over) != 1 || over[0] != 5 {
		t.Errorf("expired sessions = %v, want [5]", over)
	}
	for _, id := range []wire.SessionID{5, 6, 7} {
		if got, g := table.Admit(1, id, 50, 200*time.Millisecond, 0); got != 0 || g != 0 {
			t.Errorf("ended session %v was resumed as %v, %x", id, got, g)
		}
	}
	over = table.Tick(time.Second)
	if len(over) != 0 {
		t.Errorf("sessions %v expired a second time", over)
	}
}

func TestTable_EndedSessionCannotResume(t *testing.T) {
	table := newTable(map[wire.SessionID]int32{5: 4000, 6: 4000})
	if !table.End(5) || table.End(5) || table.End(7) {
		t.Error("End must return true only for a live session")
	}
	if id, _ := table.Admit(1, 5, 4000, 0, 0); id != 0 {
		t.Error("a session that was ended is resumed")
	}
	if id, _ := table.Admit(1, 6, 4000, 0, 0); id != 6 {
		t.Error("End also ended another session")
	}
}
