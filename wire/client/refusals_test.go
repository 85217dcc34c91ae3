package client

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"troupe/wire"
)

// loginServers are three servers that may refuse all credentials, or be down.
type loginServers struct {
	refusing, down atomic.Int32 // the number of servers, counted from the first and from the last
	resumed        atomic.Int32 // handshakes with an existing session, each of which renews it
}

const refusalTimeout = 30 * time.Second

func (l *loginServers) options(t *testing.T) Options {
	return Options{Servers: []string{"0", "1", "2"}, Dial: func(_ context.Context, address string) (net.Conn, error) {
		index := int32(address[0] - '0')
		if index >= 3-l.down.Load() {
			return nil, syscall.ECONNREFUSED
		}
		s := &fakeServer{t: t, timeout: int32(refusalTimeout.Milliseconds())}
		s.hello = func(q wire.ConnectRequest, _ *wire.ConnectResponse) bool {
			if q.Session != 0 {
				l.resumed.Add(1)
			}
			return true
		}
		s.answer = func(c *fakeConn, r request) (wire.Reply, bool) {
			if r.op == wire.OpAuth && index < l.refusing.Load() {
				return wire.Reply{Err: wire.AuthFailed}, true
			}
			return echo(c, r)
		}
		return s.pipe(), nil
	}}
}

func TestSession_AfterARefusedLogin(t *testing.T) {
	for name, c := range map[string]struct {
		refusing, down int32
		lasts          time.Duration
		want           State
	}{
		"the user is removed":                    {refusing: 3, lasts: 2 * refusalTimeout, want: AuthFailed},
		"the user is removed, and one is down":   {refusing: 3, down: 1, lasts: 2 * refusalTimeout, want: AuthFailed},
		"a rotation refuses the user briefly":    {refusing: 3, lasts: refusalTimeout / 2, want: Connected},
		"one is outdated, and the rest are down": {refusing: 1, down: 2, lasts: 2 * refusalTimeout, want: Connected},
	} {
		for _, byAddAuth := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var servers loginServers
					opts := servers.options(t)
					if !byAddAuth {
						opts.Auth = []wire.Auth{{Scheme: "digest", Auth: []byte("a:b")}}
					}
					s := mustOpen(t, opts, nil)
					conn, err := s.Wait(t.Context())
					if err == nil && byAddAuth {
						err = s.AddAuth(t.Context(), "digest", []byte("a:b"))
					}
					if err != nil {
						t.Fatal(err)
					}
					servers.refusing.Store(c.refusing)
					servers.down.Store(c.down)
					conn.Abandon()
					time.Sleep(c.lasts)
					if n := servers.resumed.Load(); n != 1 {
						t.Errorf("the refused client has renewed its session %d times, want once", n)
					}
					servers.refusing.Store(0)
					_, err = s.Wait(t.Context())
					if s.State() != c.want || errors.Is(err, ErrLogin) != (c.want == AuthFailed) {
						t.Errorf("state %v and error %v, want %v", s.State(), err, c.want)
					}
				})
			})
		}
	}
}

func TestDial_ResumesPastAnOutdatedServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var servers loginServers
		servers.refusing.Store(1)
		opts := servers.options(t)
		opts.Session = 0x77
		opts.Auth = []wire.Auth{{Scheme: "digest", Auth: []byte("a:b")}}
		if c := mustDial(t, opts); c.Server() != "1" {
			t.Errorf("connected to server %s, want 1", c.Server())
		}
	})
}

func TestDial_DoesNotRenewTheSessionOfAClientWithoutATicket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var servers loginServers
		opts := servers.options(t)
		opts.Session = 0x77
		opts.Login = func(string) (Login, error) { return nil, errors.New("no ticket") }
		if _, err := Dial(t.Context(), opts); err == nil || servers.resumed.Load() > 0 {
			t.Errorf("got %v after %d handshakes, want an error before any", err, servers.resumed.Load())
		}
	})
}

func TestCheckLogin_PassesOnAReadOnlyServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &fakeServer{t: t, timeout: int32(refusalTimeout.Milliseconds())}
		s.answer = func(c *fakeConn, r request) (wire.Reply, bool) {
			if r.op == wire.OpSync {
				return wire.Reply{Err: wire.NotReadOnly}, true
			}
			return echo(c, r)
		}
		opts := Options{Servers: []string{"0"}, Auth: []wire.Auth{{Scheme: "digest", Auth: []byte("a:b")}},
			Dial: func(context.Context, string) (net.Conn, error) { return s.pipe(), nil }}
		if err := CheckLogin(t.Context(), opts); err != nil {
			t.Errorf("got %v, which keeps a session from the only server that serves", err)
		}
	})
}
