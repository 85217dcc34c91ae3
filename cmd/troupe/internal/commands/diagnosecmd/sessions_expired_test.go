//go:build integration

package diagnosecmd

import (
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/telemetry/expiries"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// silentSession creates a session with an ephemeral znode on one server, and moves it to a connection to another server
// that has a timeout of 4 s, authenticates as ann, and then sends nothing.
func silentSession(t *testing.T, first, last string) (id string, conn net.Conn) {
	c := cmdtest.Dial(t, cmdtest.OptionsOf(first))
	cmdtest.Create(t, c, "/"+c.SessionID().String(), wire.ModeEphemeral)
	c.Abandon()
	conn, err := net.Dial("tcp", last)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() }) // the test may have closed it
	var e wire.Encoder
	e.ConnectRequestFrame(&wire.ConnectRequest{Session: c.SessionID(), Password: c.Password(), Timeout: 4000})
	e.RequestFrame(1, &wire.Auth{Scheme: "digest", Auth: []byte("ann:x")})
	_, err = conn.Write(e.Bytes())
	require.NoError(t, err)
	const connectReply, authReply = 40, 20
	_, err = io.ReadFull(conn, make([]byte, connectReply+authReply))
	require.NoError(t, err)
	return c.SessionID().String(), conn
}

func TestSessionsExpired_TellsClosedFromSilentFromUnknown(t *testing.T) {
	t.Parallel()
	e, _ := startWithOneAdminPort(t)
	leader, err := e.Leader(wait.Context(t))
	require.NoError(t, err)
	follower, doomed, cfg := (leader+1)%3, (leader+2)%3, cmdtest.ConfigOf(e.Servers[leader])
	cmdtest.Expect(t, 0, "No expiry is on record", "sessions", cfg, "--expired")
	trace := startTrace(t, cfg, "--errors")
	cmdtest.Expect(t, 0, "", "cli", "-s", e.Addr(follower), "create", "-e", "/orderly")
	frozen, frozenConn := silentSession(t, e.Addr(leader), e.Addr(follower))
	killed, killedConn := silentSession(t, e.Addr(follower), e.Addr(leader))
	require.NoError(t, killedConn.Close())
	orphan, _ := silentSession(t, e.Addr(follower), e.Addr(doomed))
	require.NoError(t, e.Servers[doomed].Kill())

	want := map[string]string{
		frozen: fmt.Sprintf("silent on %d from %s as [digest:ann], lost leader false", follower+1, frozenConn.LocalAddr()),
		killed: fmt.Sprintf("closed on %d from %s as [digest:ann], lost leader false", leader+1, killedConn.LocalAddr()),
		orphan: fmt.Sprintf("unknown on %d from  as []", doomed+1),
	}
	for id := range want {
		trace.await(id + ".* expireSession .*timeout 4s.*ephemerals deleted: 1")
	}
	all := cmdtest.CommandJSON[expiredResult](t, 0, "sessions", cfg, "--expired").Sessions
	if len(all) != len(want) {
		t.Fatalf("the expiries are %+v, want %v", all, want)
	}
	for _, x := range all {
		got := fmt.Sprintf("%s on %d from %s as %v", x.Connection, *x.Server, x.Address, x.Users)
		if x.LostLeader != nil {
			got += fmt.Sprint(", lost leader ", *x.LostLeader)
		}
		if got != want[x.Session] || x.TimeoutMillis != 4000 || x.Ephemerals != 1 || x.Forced {
			t.Errorf("got %q in %+v, want %q with a timeout of 4 s and one ephemeral", got, x, want[x.Session])
		}
	}
	ofAnn := cmdtest.CommandJSON[expiredResult](t, 0, "sessions", cfg, "--expired", "--client", "digest:ann").Sessions
	if len(ofAnn) != 2 || slices.ContainsFunc(ofAnn, func(x expiries.Expiry) bool { return x.Session == orphan }) {
		t.Errorf("the expiries of ann are %+v, want %s and %s", ofAnn, frozen, killed)
	}
	cmdtest.Expect(t, 0, "No expiry of this client", "sessions", cfg, "--expired", "--client", "sasl:bob@EXAMPLE.COM")
	cmdtest.Expect(t, 0, "fell silent", "sessions", cfg, "--expired")
	wait.Until(t, "the leader logs the timeout", func() bool { return cmdtest.CountInLog(t, e.Servers[leader], killed+`","timeout_ms":4000`) == 1 })
}

func TestSessionsExpired_DoesNotBlameTheClientOfAPausedServer(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	spec := servers.EnsembleSpec{Kind: servers.Troupe, Dir: t.TempDir(), Servers: 3, Binary: cmdtest.Binary(t), Config: []string{"peerTimeout=2000"}}
	e, err := servers.StartEnsemble(wait.WithTimeout(t, cmdtest.Timeout), spec)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.Kill()) })
	cmdtest.Ready(t, e.Servers...)
	leader, err := e.Leader(wait.Context(t))
	require.NoError(t, err)
	paused := e.Servers[(leader+1)%3]
	_, conn := silentSession(t, paused.Addr, paused.Addr)
	require.NoError(t, paused.Signal(syscall.SIGSTOP))
	wait.Until(t, "the session has expired", func() bool {
		return cmdtest.CountInLog(t, e.Servers[leader], "session_expired")+cmdtest.CountInLog(t, e.Servers[(leader+2)%3], "session_expired") > 0
	})
	var ping wire.Encoder
	ping.RequestFrame(wire.XidPing, &wire.Ping{})
	_, err = conn.Write(ping.Bytes())
	require.NoError(t, err)
	require.NoError(t, paused.Signal(syscall.SIGCONT))
	var all []expiries.Expiry
	wait.Until(t, "the paused server reports the connection, and its lost leader", func() bool {
		all = cmdtest.CommandJSON[expiredResult](t, 0, "sessions", cmdtest.ConfigOf(e.Servers[leader]), "--expired").Sessions
		return len(all) == 1 && all[0].LostLeader != nil && *all[0].LostLeader
	})
	if x := all[0]; x.Connection != expiries.Dropped || x.LastHeard.After(x.Time) {
		t.Errorf("the expiry is %+v, want a connection that the server has dropped, last heard before the expiry", x)
	}
}
