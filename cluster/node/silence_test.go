package node

import (
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/cluster/silence"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func followerOfThree() *Machine {
	m := New(Options{Self: 1})
	m.PeerConnected(2, 22, false)
	m.PeerConnected(3, 33, true)
	m.Elected(0, 3)
	m.OnRoleServing()
	return m
}

var cutOff = silence.State{IsCutOff: true, Silent: []wire.ServerID{2, 3}}

func TestSilence_ClientsWaitOnlyOnce(t *testing.T) {
	m := followerOfThree()
	w := ClientWait{PeerTimeout: time.Second, MaxWait: 10 * time.Second}
	if !m.OnSilence(cutOff) || m.OnSilence(cutOff) {
		t.Error("the clients are not told exactly once that the server is cut off")
	}
	if w.TurnsAway(m, 1*time.Second) || w.TurnsAway(m, 9*time.Second) {
		t.Error("a server that keeps its role turns its clients away")
	}
	m.RoleEnded(zab.RoleEnded{})
	if m.OnSilence(silence.State{}) {
		t.Error("the end of the role ends the clients' waits")
	}
	if w.TurnsAway(m, 10*time.Second) || !w.TurnsAway(m, 11*time.Second) {
		t.Error("the clients are not turned away 10 s after the server was cut off")
	}
}

func TestSilence_OnlyAServingServerIsCutOff(t *testing.T) {
	m := followerOfThree()
	if m.OnSilence(silence.State{Silent: []wire.ServerID{2}}) || m.IsCutOff() {
		t.Error("a server that hears its leader is cut off")
	}
	m.OnSilence(cutOff)
	if m.RoleEnded(zab.RoleEnded{}); m.IsCutOff() {
		t.Error("a server without a role is cut off")
	}
	m.Elected(0, 3)
	m.OnSilence(cutOff)
	m.OnRoleServing()
	if !m.OnSilence(cutOff) {
		t.Error("the clients are not told that the server was cut off when it began to serve")
	}
}

// A restarted member withholds its vote while a peer reports its predecessor, and two confirmed leaders are a split brain.
func TestSilence_ServerDoesNotVouchForSilentPeers(t *testing.T) {
	m := followerOfThree()
	m.OnSilence(cutOff)
	l := m.Status().Lineage(LocalState{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}})
	if l.Serving || len(l.LinkedProcesses) > 0 {
		t.Errorf("serving = %v, linked to %v; want neither", l.Serving, l.LinkedProcesses)
	}
}

func TestSilence_RoleIsObsoleteIfWaitingCannotSaveIt(t *testing.T) {
	for name, c := range map[string]struct {
		peer                        peermsg.Notification
		shutsDown, isFenced, isLost bool
	}{
		"a peer has the same leader": {peer: peermsg.Notification{State: peermsg.Following, Leader: 3}},
		"a peer votes for another":   {peer: peermsg.Notification{State: peermsg.Looking, Leader: 2}},
		"a peer has no leader":       {peer: peermsg.Notification{State: peermsg.Observing, Leader: wire.Nobody}},
		"a peer leads":               {peer: peermsg.Notification{State: peermsg.Leading, Leader: 2}, isLost: true},
		"the server shuts down":      {peer: peermsg.Notification{State: peermsg.Following, Leader: 3}, shutsDown: true, isLost: true},
		"the server is fenced":       {peer: peermsg.Notification{State: peermsg.Following, Leader: 3}, isFenced: true, isLost: true},
	} {
		m := followerOfThree()
		m.Received(2, &c.peer)
		if c.shutsDown {
			m.Shutdown()
		}
		if c.isFenced {
			m.fence = &Fence{}
		}
		if got := m.SilenceRole(quorum.Config{}).IsObsolete; got != c.isLost {
			t.Errorf("%s: obsolete = %v, want %v", name, got, c.isLost)
		}
	}
}
