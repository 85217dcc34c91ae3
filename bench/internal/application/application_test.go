//go:build integration

package application

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/mesh"
	"troupe/wire"
)

// exchange passes a request and its reply through a tap byte by byte, and reports whether all of the reply is delivered.
func exchange(tap mesh.Tap, request, reply *wire.Encoder) bool {
	for piece := range slices.Chunk(request.Bytes(), 1) {
		tap.Request(piece)
	}
	for piece := range slices.Chunk(reply.Bytes(), 1) {
		if !tap.Reply(piece) {
			return false
		}
	}
	return true
}

// call sends one request on a new connection of a session.
func call(m *Monitor, r wire.Request, code wire.ErrorCode, body wire.Body) (isDelivered bool) {
	tap := m.NewTap(0)
	defer tap.Close()
	var request, reply wire.Encoder
	request.ConnectRequestFrame(&wire.ConnectRequest{Session: 7})
	request.RequestFrame(1, r)
	reply.ConnectResponseFrame(&wire.ConnectResponse{Session: 7, Timeout: 4000})
	reply.ReplyFrame(&wire.Reply{Xid: 1, Err: code, Body: body})
	return exchange(tap, &request, &reply)
}

func TestMonitor_LosesOnlyRepliesToAppliedWrites(t *testing.T) {
	m := NewMonitor(NewJournal(time.Now()), "/own")
	m.LoseReplies()
	create := &wire.Create{Kind: wire.OpCreate, Path: "/owner-", ACL: wire.OpenACL, Mode: wire.ModePersistentSequential}
	failedMulti := &wire.MultiReply{Results: []wire.Result{{Op: wire.OpError, Err: wire.NoNode}}}
	for _, c := range []struct {
		name            string
		delivered, want bool
	}{
		{"a read", call(m, &wire.Exists{Path: "/own"}, wire.OK, &wire.StatReply{}), true},
		{"a refused write", call(m, create, wire.NoNode, nil), true},
		{"a failed multi", call(m, &wire.Multi{Ops: []wire.Request{create}}, wire.OK, failedMulti), true},
		{"the first delete", call(m, &wire.Delete{Path: "/own/a"}, wire.OK, nil), false},
		{"the first create", call(m, create, wire.OK, &wire.PathReply{Path: "/owner-1"}), false},
		{"its retry", call(m, create, wire.OK, &wire.PathReply{Path: "/owner-2"}), true},
		{"a close", call(m, &wire.CloseSession{}, wire.OK, nil), true},
	} {
		if c.delivered != c.want {
			t.Errorf("%s: delivered = %t, want %t", c.name, c.delivered, c.want)
		}
	}
	if got, want := m.Stats(), (Stats{Writes: 3, LostReplies: 2, ReservedWrites: 1}); got != want || len(m.Sessions()) > 0 {
		t.Errorf("got %+v and the sessions %v, want %+v and none", got, m.Sessions(), want)
	}
}

func TestMonitor_NoticesTheRetryOfAWriteThatWasInFlight(t *testing.T) {
	j := NewJournal(time.Now())
	m := NewMonitor(j)
	var request, reply wire.Encoder
	request.ConnectRequestFrame(&wire.ConnectRequest{})
	request.RequestFrame(9, &wire.Delete{Path: "/a"})
	reply.ConnectResponseFrame(&wire.ConnectResponse{Session: 7, Timeout: 4000})
	broken := m.NewTap(0)
	exchange(broken, &request, &reply)
	broken.Close()
	call(m, &wire.Delete{Path: "/a"}, wire.OK, nil)
	got := slices.DeleteFunc(j.Entries(), func(e Entry) bool { return e.Kind == SessionEvent })
	if len(got) != 2 || got[0].Kind != LostReply || got[1].Kind != RepeatedWrite {
		t.Errorf("got %v, want a lost reply and a repeated write", got)
	}
}

func TestMonitor_FourLetterWordIsNoSession(t *testing.T) {
	m := NewMonitor(NewJournal(time.Now()))
	if !exchange(m.NewTap(0), wire.NewEncoder([]byte("ruok")), wire.NewEncoder([]byte("imok"))) || m.Stats() != (Stats{}) {
		t.Errorf("got %+v, want the answer delivered and nothing counted", m.Stats())
	}
}

func TestJournal_FloodKeepsBothEndsAsText(t *testing.T) {
	j := NewJournal(time.Now())
	output := "\x1b[31mfirst\x1b[0m\x00\xff\n" + strings.Repeat("y\n", keptFirst+keptLast+5) + "last"
	require.NoError(t, j.CopyOutput(strings.NewReader(output), io.Discard))
	all := j.Entries()
	if len(all) != keptFirst+1+keptLast {
		t.Fatalf("got %d entries, want %d and a note", len(all), keptFirst+keptLast)
	}
	got := []string{all[0].Text, all[keptFirst].Text, all[len(all)-1].Text}
	if want := []string{"first\uFFFD\uFFFD", `the next 7 lines of the kind "output" are omitted`, "last"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
