//go:build integration

package operator

import (
	"fmt"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// With quorum TLS, each connection costs a handshake, and their number grows with the square of the ensemble's size.
func TestIdle_MembersOpenFewConnections(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const members = 3
	ports, err := servers.ReserveFreePorts(members)
	require.NoError(t, err)
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	e, err := mesh.New(mesh.Spec{
		Kind: servers.Troupe, Binary: servertest.TroupeBinary(t), Dir: t.TempDir(), Servers: members,
		Partitionable: true,
		PerServerConfig: func(i int) []string { // a busy machine must not cause an election
			return []string{fmt.Sprint("admin.serverPort=", ports[i]), "tickTime=2000", "syncLimit=15", "peerTimeout=30000"}
		}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.Kill()) })
	require.NoError(t, e.Start(t.Context()))

	atStart := e.PeerConnections()
	if atStart == 0 {
		t.Fatal("the proxies have counted no connection")
	}
	time.Sleep(45 * time.Second) // the period of observation
	// One server's link to another, its first query, its check for clones and one relayed request may all fall into that period.
	opened, limit := e.PeerConnections()-atStart, int64(5*members*(members-1))
	if opened > limit {
		t.Errorf("idle members have opened %d connections, want at most %d", opened, limit)
	}
	t.Log(opened, "connections")
}
