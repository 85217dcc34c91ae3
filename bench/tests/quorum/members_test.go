//go:build integration

package quorum

import (
	"testing"

	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// killLeadersUnderLoad kills two leaders under load. Every acknowledged write has to be there in the end.
func (e *ensemble) killLeadersUnderLoad() {
	e.Helper()
	l := e.load(4, 10)
	for range 2 {
		victim := e.leader()
		l.awaitWrites(50)
		e.kill(victim)
		l.awaitWrites(50)
		e.up(victim)
	}
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())
}

// TestServerIDs_AnyValuesWork: any server ids work, including 0 and ids with the same low byte.
func TestServerIDs_AnyValuesWork(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{Observers: 2, ServerIDs: []int64{0, 256, 1001, -256, 3232235776}})
	e.killLeadersUnderLoad()
	sessions := map[wire.SessionID]bool{0: true}
	for range 5 {
		for i := range e.Servers {
			id := e.session(i, waitTimeout).SessionID()
			if sessions[id] {
				t.Errorf("the session id %v was assigned twice", id)
			}
			sessions[id] = true
		}
	}
}

// TestSidecar_PeersConnectThroughProxy: all peer connections come from an unlisted address, as in a service mesh or
// behind NAT. The servers link, also after a kill.
func TestSidecar_PeersConnectThroughProxy(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{Observers: 1, Partitionable: true, ProxySourceAddr: "127.0.0.6"})
	e.killLeadersUnderLoad()
	for i := range e.Servers {
		e.awaitLog(i, `link up.*127\.0\.0\.6:|127\.0\.0\.6:.*link up`)
	}
}
