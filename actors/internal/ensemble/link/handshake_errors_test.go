package link

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/wire"
)

// mtuBlackHole drops the first large write, and so all later ones, which TCP would deliver only after it.
type mtuBlackHole struct {
	net.Conn
	stuck bool
}

func (c *mtuBlackHole) Write(b []byte) (int, error) {
	c.stuck = c.stuck || len(b) > 200
	if c.stuck {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func TestHandshake_TimeoutIsNotBlamedOnTheSecret(t *testing.T) {
	t.Parallel()
	for name, helloTimeout := range map[string]time.Duration{"the dialer gives up": time.Minute, "the listener gives up": 3 * stepTimeout} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			security, err := quorumport.AuthBySecret([]byte("the same secret"))
			require.NoError(t, err)
			var listenerLog logged
			listener, err := Listen(NetworkOptions{System: newSystem(), Self: 1, Bind: "127.0.0.1:0", Security: security,
				Log: zerolog.New(&listenerLog), helloTimeout: helloTimeout})
			require.NoError(t, err)
			defer listener.Close()
			dialer, err := Listen(NetworkOptions{System: newSystem(), Self: 2, Bind: "127.0.0.1:0", Security: security, Log: discard,
				Addresses: map[wire.ServerID]string{1: listener.Addr().String()},
				Dial: func(ctx context.Context, _ wire.ServerID, address string) (net.Conn, error) {
					c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
					if err == nil {
						_, err = c.Write([]byte{0x16}) // the start of the handshake gets through
					}
					return &mtuBlackHole{Conn: c}, err
				}})
			require.NoError(t, err)
			defer dialer.Close()
			for range 2 { // the dialer's timeout doubles, and passes the listener's
				wait.Until(t, "the handshake times out", func() bool {
					_, err := dialer.peers.get(1).connectSecurely(t.Context(), 0)
					return err != nil && strings.Contains(dialer.LastError(1).Text, "MTU")
				})
			}
			if helloTimeout < time.Minute { // otherwise the listener has seen only an abandoned handshake
				listenerLog.has(t, "MTU")
			}
			if all := dialer.LastError(1).Text + listenerLog.String(); strings.Contains(all, "secret") {
				t.Errorf("the secret is blamed: %s", all)
			}
		})
	}
}
