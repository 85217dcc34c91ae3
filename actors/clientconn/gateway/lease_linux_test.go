package gateway

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/admission"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// A client that does not read leaves output in the server's socket, as a lost acknowledgement does.
func TestDisconnectExpired_ResetsAConnectionWhoseOutputCouldStillArrive(t *testing.T) {
	own, dir := certtest.SelfSigned(t, certtest.NamedTemplate("app")), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"key.pem": own.PEM(t)})
	policy, err := tlsserver.Open(tlsserver.Settings{KeyStore: tlsstore.Store{Path: filepath.Join(dir, "key.pem")},
		DetectTimeout: time.Minute, Handshakes: 10}, "", nil, zerolog.Nop())
	require.NoError(t, err)
	for _, isSecure := range []bool{false, true} {
		t.Run(fmt.Sprint("TLS=", isSecure), func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(t, err)
			cfg := config.Default()
			cfg.MaxSessionTimeout = time.Hour
			cfg.Secure.Unified = true
			g := New(Options{Listener: listener, TLS: policy, Config: &cfg, State: state.New(), Metrics: metrics.NewRegistry(),
				Admission: admission.New(admission.Options{MaxOutstanding: 100})})
			g.settings.Leases = true
			h := actortest.New(t)
			nodes, role := h.NewRecorder("the tree", nil), h.NewRecorder("the role", nil)
			var root *actor.RootContext
			h.Start("gateway", func() actor.Actor {
				return actor.ReceiveFunc(func(c actor.Context) {
					if _, isFirst := c.Message().(*actor.Started); isFirst {
						root = c.ActorSystem().Root
					}
					g.Receive(c)
				})
			})
			h.SendToActor(&Serve{TreePID: nodes.PID, RolePID: role.PID})
			actortest.NextMessage[*sessions.ConnectionsRouted](role)

			socket, err := net.Dial("tcp", listener.Addr().String())
			require.NoError(t, err)
			defer socket.Close()
			require.NoError(t, socket.SetDeadline(time.Now().Add(time.Minute)))
			stream := socket
			if isSecure {
				stream = tls.Client(socket, &tls.Config{InsecureSkipVerify: true})
			}
			var e wire.Encoder
			e.ConnectRequestFrame(&wire.ConnectRequest{Timeout: int32(time.Hour.Milliseconds())})
			_, err = stream.Write(e.Bytes())
			require.NoError(t, err)
			conn := actortest.NextMessage[*tree.Connect](nodes).Actor
			h.Send(conn, &responder.ConnectResult{})
			h.Send(conn, &responder.Attached{Session: 7, Generation: 1})
			const size = 900_000
			h.Send(conn, &responder.Deliver{Replies: []wire.Reply{{Xid: wire.XidWatchEvent,
				Body: &wire.WatchEvent{Path: string(make([]byte, size))}}}})
			wait.Until(t, "the event is written", func() bool { return g.o.Metrics.Traffic.BytesOut.Load() > size })

			var lease *sessions.Lease
			g.o.Connections.take(func(s *client) bool { lease = s.actor.Lease(); return false })
			lease.Start(time.Second, time.Now())
			wait.Until(t, "the connection is closed", func() bool {
				g.o.Connections.DisconnectExpired(root, time.Now(), 0)
				return g.o.Metrics.OpenConnections() == 0
			})
			if n, err := io.Copy(io.Discard, socket); !errors.Is(err, syscall.ECONNRESET) || n >= size {
				t.Errorf("the client reads %d bytes and %v, want a reset before the end of the event", n, err)
			}
		})
	}
}
