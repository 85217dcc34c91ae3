//go:build integration

package takeover

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// TestNewServer_CannotExhaustTheOldLeadersHeap: with a large jute.maxbuffer, ZooKeeper allocates whatever it takes for the
// length of a packet. New servers with quorum TLS, or with an old server among their peers, send it foreign bytes.
func TestNewServer_CannotExhaustTheOldLeadersHeap(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := newOldEnsembleWith(t, servertest.ApacheVersion, 1, nil, []string{"-Djute.maxbuffer=1000000000", "-XX:+ExitOnOutOfMemoryError"})
	o.leader()
	rejections := func() int {
		log, err := os.ReadFile(o.log(0))
		require.NoError(t, err)
		if !o.running[0].Running() {
			t.Fatal("the old leader has exited")
		}
		return strings.Count(string(log), "Unreasonable length = -")
	}
	oldPeer := fmt.Sprintf("server.3=%s:%d", o.addresses(0)[0], o.ports[1])
	for _, lines := range [][]string{{oldPeer}, append(quorumTLS(t), oldPeer)} {
		before := rejections()
		h := startNewServers(o, 2)
		h.sites[0].config = append(h.sites[0].config, lines...)
		h.startWithoutWaiting(servers.Troupe, 0)
		wait.Within(t, waitTimeout, "the old leader rejects three connections", func() bool { return rejections() >= before+3 })
		h.serve(0)
		h.put(0, fmt.Sprint("/written-", before))
		h.kill(0)
	}
	member := newCluster(t, 2).sites[0] // it takes the old server for one of its own
	member.config = append(member.config, oldPeer)
	member.start(servers.ServerSpec{Kind: servers.Troupe, Binary: servertest.TroupeBinary(t), WaitOnlyForPort: true})
	wait.Within(t, waitTimeout, "the server recognizes ZooKeeper", func() bool {
		return rejections() > 0 && strings.Contains(member.log(), "the peer is an Apache ZooKeeper server")
	})
	if n := o.broadcasts(0); n != 1 {
		t.Errorf("the old leader was elected %d times, want once", n)
	}
}
