package gateway

import (
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/admission"
	"troupe/actors/config"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/health"
	"troupe/cluster/sessions"
	"troupe/wire"
)

func TestGateway_AdmitsOnlyInProcessClientsWhileTheRootACLIsPending(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	cfg := config.Default()
	published := state.New()
	published.SetRootACLPending(health.Reason{Code: "root_acl_pending", Text: "it waits for a leader"})
	h := actortest.New(t)
	nodes := h.NewRecorder("the tree", nil)
	role := h.NewRecorder("the role", nil)
	g := New(Options{Listener: listener, Config: &cfg, State: published, Metrics: metrics.NewRegistry(),
		Admission: admission.New(admission.Options{MaxOutstanding: 100})})
	h.Start("gateway", func() actor.Actor { return g })
	dial := func() net.Conn {
		c, err := net.Dial("tcp", listener.Addr().String())
		require.NoError(t, err)
		return c
	}
	askForSession := func(c net.Conn) {
		t.Cleanup(func() { require.NoError(t, c.Close()) })
		require.NoError(t, c.SetDeadline(time.Now().Add(time.Minute)))
		var e wire.Encoder
		e.ConnectRequestFrame(&wire.ConnectRequest{Timeout: 4000, Session: 7})
		_, err := c.Write(e.Bytes())
		require.NoError(t, err)
	}

	early := dial()
	wait.Until(t, "the connection is accepted", func() bool { return g.o.Metrics.OpenConnections() == 1 })
	h.SendToActor(&Serve{TreePID: nodes.PID, RolePID: role.PID})
	actortest.NextMessage[*sessions.ConnectionsRouted](role)
	for when, c := range map[string]net.Conn{"before": early, "after": dial()} {
		askForSession(c)
		if reply, err := io.ReadAll(c); len(reply) > 0 || err != nil {
			t.Fatalf("a client that has connected %s the election gets %x, %v; want to be disconnected", when, reply, err)
		}
	}

	near, far := net.Pipe()
	h.SendToActor(&AcceptInProcess{&InProcessConn{Conn: far, ClientAddr: netip.MustParseAddrPort("127.0.0.1:1")}})
	askForSession(near)
	actortest.NextMessage[*tree.Connect](nodes)

	published.SetRootACLPending(health.Reason{})
	askForSession(dial())
	actortest.NextMessage[*tree.Connect](nodes)
}
