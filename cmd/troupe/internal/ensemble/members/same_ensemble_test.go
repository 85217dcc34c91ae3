//go:build integration

package members

import (
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/zktest"
	"troupe/wire/client"
)

func TestCompareHistories_AcceptsAMembershipWithGroups(t *testing.T) {
	server := zktest.Start(t, zktest.Config("skipACL=yes"))
	conn, err := client.Dial(t.Context(), client.Options{Servers: []string{server.Addr()}})
	require.NoError(t, err)
	defer closeQuietly(t.Context(), conn)
	_, err = conn.Set(t.Context(), "/zookeeper/config", []byte("server.1=a:1:2\nserver.2=b:1:2\ngroup.1=1:2\nversion=0"), -1)
	require.NoError(t, err)
	require.NoError(t, compareHistories(t.Context(), conn, conn))
}
