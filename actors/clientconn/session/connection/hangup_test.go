package connection

import (
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

const socketClosed = "close the socket: by the client"

func TestHangUp_OnlyTheCloseSessionReachesTheNextLeader(t *testing.T) {
	hangUp := func(r *harness) { r.do = r.OnClientClosed(nil); r.expect(socketClosed) }
	for name, begin := range map[string]func(*harness){
		"it was submitted":          func(r *harness) { r.ask(1, write, write, closeLocal); hangUp(r); r.loseLeader() },
		"the leader is lost first":  func(r *harness) { r.ask(1, write, write, closeLocal); r.loseLeader(); hangUp(r) },
		"it waits for a leader":     func(r *harness) { r.loseLeader(); r.ask(1, write, read, closeLocal); hangUp(r) },
		"it waits behind a sync":    func(r *harness) { r.ask(1, sync, write, closeLocal); hangUp(r); r.loseLeader() },
		"it waits behind a dry run": func(r *harness) { r.ask(1, large, write, closeLocal); hangUp(r); r.loseLeader() },
		"the sync is answered": func(r *harness) {
			r.ask(1, sync, write, closeLocal)
			hangUp(r)
			r.loseLeader()
			r.do = r.OnSyncsAnswered(1, nil)
		},
		"the server ends the wait": func(r *harness) {
			r.loseLeader()
			r.ask(3, closeLocal)
			r.do = r.LeaderWaitElapsed(r.round, nil)
			r.expect("close the socket: no leader was elected in time")
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := leased(t, false)
			begin(r)
			if r.HasSession() {
				t.Error("the connection would keep the session alive")
			}
			for range 2 {
				r.now = r.now.Add(time.Hour)
				r.do = r.OnClientClosed(r.TurnAway(r.LeaderWaitElapsed(r.round, r.do)))
				r.findLeader(0)
				r.expect("order 3")
				if r.writes.count != 1 || len(r.queue) > 0 {
					t.Errorf("%d writes are unanswered and %d requests queued, want only the closeSession", r.writes.count, len(r.queue))
				}
				r.do = r.LeaderLost(r.now, nil)
				r.expect()
			}
			r.do = r.OnSessionEnded(&responder.Ended{Reason: "moved"}, nil)
			r.findLeader(0)
			if r.expect("finish: by the client"); r.State() != Ended {
				t.Error("the connection outlives its session")
			}
		})
	}
}

func TestHangUp_TheLeaseDoesNotEndACloseSession(t *testing.T) {
	r := leased(t, false)
	r.loseLeader()
	r.BeforeSend(r.now.Add(3*time.Second), nil)
	r.ask(1, write, closeLocal)
	r.now = r.now.Add(10 * time.Second)
	r.findLeader(0)
	r.expect("close the socket: the client has been silent for nearly its session timeout", "order 2")
	if expired, _ := r.Lease().Check(r.now); expired {
		t.Error("the stall monitor would end the connection")
	}
}

func TestHangUp_EndsAConnectionThatHasNoGlobalSessionToClose(t *testing.T) {
	ephemeral := Frame{Request: &wire.Create{Kind: wire.OpCreate, Path: "/e", Mode: wire.ModeEphemeral}}
	for name, c := range map[string]struct {
		isLocal       bool
		leader        sessions.LeaderInfo
		before, after []Frame // the loss of the leader
	}{
		"only writes":               {before: []Frame{write}, after: []Frame{write}},
		"a local session":           {isLocal: true, after: []Frame{closeLocal}},
		"an upgrade in flight":      {isLocal: true, before: []Frame{ephemeral}, after: []Frame{closeLocal}},
		"a write to ZooKeeper":      {leader: sessions.LeaderInfo{IsZooKeeper: true}, before: []Frame{write}, after: []Frame{closeLocal}},
		"an authentication's delay": {after: []Frame{auth("slow"), closeLocal}},
	} {
		t.Run(name, func(t *testing.T) {
			r := leased(t, c.isLocal)
			r.SetLeader(c.leader)
			r.ask(1, c.before...)
			r.loseLeader()
			r.ask(5, c.after...)
			r.do = r.OnClientClosed(nil)
			r.expect("stop: by the client")
		})
	}
}
