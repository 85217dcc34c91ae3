package gateway

import (
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/require"
	"troupe/actors/clientconn/session"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

func TestServing_ElectionWithoutAProspectKeepsOldClientsAndRefusesNewOnes(t *testing.T) {
	withFixture(t, func(f *fixture) {
		old := f.connect(1)
		f.tell(&LeaderLost{})
		f.tell(&TurnAway{OnlyNew: true})
		f.expect("open closed", old, f.connect(2))
		f.tell(f.serve)
		time.Sleep(time.Minute)
		f.expect("open open", old, f.connect(2))

		f.tell(&LeaderLost{})
		f.tell(&Serve{TreePID: f.serve.TreePID, RolePID: f.serve.RolePID, Service: connection.ServeReadOnly})
		time.Sleep(time.Minute)
		f.expect("closed closed", old, f.connect(2)) // neither has accepted a read-only server
	})
}

func TestServing_NewSessionsWaitForTheNextLeader(t *testing.T) {
	for _, isElected := range []bool{true, false} {
		withFixture(t, func(f *fixture) {
			early := f.dial(1)
			f.tell(&LeaderLost{})
			waiting := []net.Conn{early, f.dial(2)}
			for _, c := range waiting {
				var e wire.Encoder
				e.ConnectRequestFrame(&wire.ConnectRequest{Timeout: 8000})
				_, err := c.Write(e.Bytes())
				require.NoError(f, err)
			}
			f.expect("open open", waiting...)
			if isElected {
				f.tell(f.serve)
			} else {
				f.tell(&TurnAway{OnlyNew: true})
			}
			for _, c := range waiting {
				if response, isClosed := readAvailable(c); (len(response) > 0) != isElected || isClosed == isElected {
					f.Errorf("elected: %t: got %x, closed: %t", isElected, response, isClosed)
				}
			}
		})
	}
}

func TestServing_StopClosesAllConnections(t *testing.T) {
	for _, shuttingDown := range []bool{false, true} {
		withFixture(t, func(f *fixture) {
			established, silent := f.connect(1), f.dial(1)
			f.tell(&StopServing{ShuttingDown: shuttingDown})
			f.expect("closed closed closed", established, silent, f.connect(1))
			if strings.Contains(f.log.String(), "reloading its data") == shuttingDown {
				f.Errorf("shutting down: %t, and the log is %s", shuttingDown, f.log.String())
			}
		})
	}
}

func TestServing_PanicClosesOnlyItsOwnConnection(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.tell(&SetLimits{Total: 2})
		failing, bystander := f.connect(1), f.connect(1)
		f.send(f.sessions[1], (*session.Frames)(nil))
		f.expect("closed open open closed", failing, bystander, f.connect(1), f.connect(1))
		if !strings.Contains(f.log.String(), string(reasonPanic)) {
			f.Errorf("the log is %s, want %q", f.log.String(), reasonPanic)
		}
	})
}

func TestServing_TurnsAwayOnlyClientsThatWaitForALeader(t *testing.T) {
	withFixture(t, func(f *fixture) {
		established := f.connect(1)
		f.tell(&TurnAway{})
		f.expect("open", established)
		f.tell(&LeaderLost{})
		f.expect("open", established)
		f.tell(&TurnAway{})
		f.expect("closed", established)
	})
}

func TestServing_StallRefusesNewClientsAndClosesSessionsAtRisk(t *testing.T) {
	withFixture(t, func(f *fixture) {
		all := f.gateway.o.Connections
		established, silent := f.connect(1), f.dial(1)
		all.Refuse(true)
		f.withRoot(func(root *actor.RootContext) { all.Disconnect(root, 7*time.Second) })
		f.expect("open open closed", established, silent, f.connect(1))
		f.withRoot(func(root *actor.RootContext) { all.Disconnect(root, 8*time.Second) })
		all.Refuse(false)
		f.expect("closed open open", established, silent, f.connect(1))
	})
}

func TestServing_ConnectionEndsWithItsLease(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.gateway.settings.Leases = true
		checkAfter := func(d time.Duration) {
			time.Sleep(d)
			f.withRoot(func(root *actor.RootContext) {
				f.gateway.o.Connections.DisconnectExpired(root, time.Now(), 4*time.Second)
			})
		}
		first := f.connect(1)
		checkAfter(3 * time.Second)
		f.send(f.sessions[1], &responder.Deliver{Replies: make([]wire.Reply, 1)}) // the client takes it as a sign of life
		second := f.connect(1)
		checkAfter(4400 * time.Millisecond)
		f.expect("open open", first, second)
		checkAfter(100 * time.Millisecond)
		f.expect("closed open", first, second)
	})
}

func TestServing_OnlyAPermanentAcceptErrorIsFatal(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.listener.errs <- syscall.EMFILE
		synctest.Wait()
		f.expect("open", f.connect(1))
		require.NoError(f, f.listenerErr)
		f.listener.errs <- syscall.EBADF
		if synctest.Wait(); !errors.Is(f.listenerErr, syscall.EBADF) {
			f.Errorf("the server is told %v, want EBADF", f.listenerErr)
		}
	})
}

func TestServing_SessionsHaveLeasesOnlyInAnEnsemble(t *testing.T) {
	for lines, want := range map[string]bool{"": false, "initLimit=1\nsyncLimit=1\nserver.1=a:2:3\nserver.2=b:2:3\nserver.3=c:2:3\n": true} {
		cfg, _, err := config.Parse(strings.NewReader("dataDir="+t.TempDir()+"\nclientPort=1\n"+lines), "zoo.cfg")
		require.NoError(t, err)
		if got := New(Options{Config: &cfg, Metrics: metrics.NewRegistry()}).settings.Leases; got != want {
			t.Errorf("with %q, leases = %t, want %t", lines, got, want)
		}
	}
}

func TestServing_LivenessProbeNeedsTheTreeOnlyWhileServing(t *testing.T) {
	withFixture(t, func(f *fixture) {
		var root *actor.RootContext
		f.withRoot(func(r *actor.RootContext) { root = r })
		if root.RequestFuture(f.harness.Actor, &Ping{}, time.Second).Wait() == nil {
			f.Error("the probe succeeds although the tree does not answer")
		}
		f.tell(&LeaderLost{})
		require.NoError(f, root.RequestFuture(f.harness.Actor, &Ping{}, time.Second).Wait())
	})
}
