package zab

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func (r *term) confirmsPause(id wire.ServerID) *term {
	return r.heard(id, &peermsg.PauseWritesAck{JoinID: peermsg.JoinID(id)})
}

// acceptsWrites flushes, and reports whether a request then gets a zxid.
func (r *term) acceptsWrites() bool {
	before := r.step(Flush{}).l.LastProposed()
	return r.step(submit(1)).l.LastProposed() > before
}

func TestHandover_ProposesUntilEveryServerHasPausedOrLeft(t *testing.T) {
	r := servingThree(t, schema.MaxClusterVersion).step(Shutdown{Handover: true})
	if said[PauseClients](r.out) == nil {
		t.Errorf("effects = %v, want PauseClients", r.out)
	}
	for id := wire.ServerID(2); id <= 4; id++ {
		if _, ok := told[*peermsg.PauseWrites](r.out, id); !ok {
			t.Errorf("effects = %v, want PauseWrites to server %d", r.out, id)
		}
	}
	if r.step(TransferLeadership{2}); len(r.out) > 0 {
		t.Errorf("effects of a transfer during the handover = %v, want none", r.out)
	}
	if !r.confirmsPause(2).confirmsPause(3).acceptsWrites() || !r.step(PeerDisconnected{4}).acceptsWrites() {
		t.Fatal("a write was dropped before all servers had paused")
	}
	if r.step(ClientsPaused{}).acceptsWrites() {
		t.Fatal("a write was proposed after all servers had paused")
	}
	z := r.step(Flush{}).l.LastProposed()
	r.step(Logged{z}).acks(z, 2, 3).step(Flush{})
	last, ok := told[*peermsg.VerifyLeader](r.out, 2)
	if !ok {
		t.Fatalf("effects = %v, want a VerifyLeader after the last commit", r.out)
	}
	for id := wire.ServerID(2); id <= 3; id++ {
		if said[RoleEnded](r.out) != nil {
			t.Fatalf("the role ended before server %d had confirmed the last commit", id)
		}
		r.heard(id, &peermsg.VerifyLeaderAck{JoinID: peermsg.JoinID(id), Round: last.Round}).step(Flush{})
	}
	if got := said[RoleEnded](r.out); got == nil || got.Reason != "handed over" {
		t.Errorf("effects = %v, want RoleEnded with the reason \"handed over\"", r.out)
	}
}

func TestHandover_WaitsForASilentServerUntilTheTimeout(t *testing.T) {
	const start = 10 * time.Second
	r := servingThree(t, schema.MaxClusterVersion).step(Shutdown{Handover: true, Now: start})
	if got := said[FlushWithin](r.out); got == nil || got.Delay != pauseTimeout {
		t.Errorf("timer = %v, want one of %v", got, pauseTimeout)
	}
	r.step(ClientsPaused{}).confirmsPause(2).confirmsPause(3)
	if r.step(Shutdown{Handover: true, Now: start + pauseTimeout - 1}); !r.l.Serving() {
		t.Fatal("the leader retired before the timeout, without the observer's confirmation")
	}
	if r.step(Flush{Now: start + pauseTimeout}); r.l.Serving() {
		t.Fatal("the leader still accepts writes after the timeout")
	}
	if r.step(Tick{start + pauseTimeout + drainTimeout + 1}); said[RoleEnded](r.out) == nil {
		t.Errorf("effects = %v, want RoleEnded", r.out)
	}
}

func TestHandover_IsSkipped(t *testing.T) {
	for name, r := range map[string]*term{
		"below cluster version 7": servingThree(t, schema.ClusterVersionPrevious).step(Shutdown{Handover: true}),
		"without learners":        lead(t, 1, history(5, 5)).step(Flush{}).step(Shutdown{Handover: true}),
		"when fenced":             servingThree(t, schema.MaxClusterVersion).step(Shutdown{}),
		"when fenced meanwhile":   servingThree(t, schema.MaxClusterVersion).step(Shutdown{Handover: true}).step(Shutdown{}),
	} {
		if _, sent := told[*peermsg.PauseWrites](r.out, 2); sent || said[PauseClients](r.out) != nil || r.l.Serving() {
			t.Errorf("%s: effects = %v, serving = %t; want the leader to retire without a pause", name, r.out, r.l.Serving())
		}
	}
}

func TestFollower_ConfirmsThePauseAfterItsConnections(t *testing.T) {
	f := NewFollower(FollowerOptions{Self: 2, Leader: 1, JoinID: 2}, history(5, 5), nil)
	if out := f.Step(Received{From: 1, Message: &peermsg.PauseWrites{JoinID: 2}}, nil); len(out) != 1 || said[PauseClients](out) == nil {
		t.Fatalf("effects = %v, want only PauseClients", out)
	}
	out := f.Step(ClientsPaused{}, nil)
	if m, ok := told[*peermsg.PauseWritesAck](out, 1); !ok || m.JoinID != 2 {
		t.Errorf("effects = %v, want PauseWritesAck", out)
	}
}
