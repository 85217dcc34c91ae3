//go:build integration

package chaos

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/checks"
	"troupe/bench/internal/history"
	"troupe/bench/relay"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/client"
)

// closingFirst returns an address that closes its first connection, as a server in an election does, and leads to addr
// from then on.
func closingFirst(t *testing.T, addr string) string {
	return spoilingFirst(t, addr, func(net.Conn) {})
}

// spoilingFirst returns an address whose first connection is served by spoil, and which leads to addr from then on.
func spoilingFirst(t *testing.T, addr string, spoil func(net.Conn)) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var accepted atomic.Int64
	proxy := relay.Serve(listener, func(ctx context.Context, near net.Conn) {
		if accepted.Add(1) == 1 {
			spoil(near)
		} else if far, err := net.Dial("tcp", addr); err == nil { // otherwise the client sees the closed connection
			relay.Route{}.Forward(ctx, near, far)
		}
	})
	t.Cleanup(func() { proxy.Close() })
	return listener.Addr().String()
}

func TestFinalTrees_AreReadFromAServerThatServesAgainWithinTheTimeout(t *testing.T) {
	server := zktest.Start(t, zktest.Config("4lw.commands.whitelist=dump"))
	conn, err := client.Dial(t.Context(), client.Options{Servers: []string{server.Addr()}})
	require.NoError(t, err)
	for _, path := range []string{history.Root, history.TTLAndContainerRoot, history.QuotaRoot + history.Root} {
		_, err := conn.Create(t.Context(), path, nil, wire.OpenACL, wire.ModePersistent)
		require.NoError(t, err)
	}
	require.NoError(t, conn.Close(t.Context()))

	var progress strings.Builder
	var record checks.RunRecord
	addr := closingFirst(t, server.Addr())
	o := Options{RecoveryTimeout: time.Minute, Progress: &progress}
	require.NoError(t, o.awaitFinalTrees(t.Context(), &record, []string{addr}))
	if _, found := record.FinalTrees[addr][history.Root]; !found || !strings.Contains(progress.String(), addr) {
		t.Errorf("got the trees %v and the output %q, want the tree and a line about the failed attempt", record.FinalTrees, &progress)
	}

	malformed := spoilingFirst(t, server.Addr(), func(conn net.Conn) {
		conn.Write([]byte{0xff, 0xff, 0xff, 0xff}) // a frame's length
		io.Copy(io.Discard, conn)
	})
	if err := o.awaitFinalTrees(t.Context(), &record, []string{malformed}); !errors.Is(err, client.ErrProtocol) {
		t.Errorf("got %v after a malformed reply, want a protocol violation", err)
	}

	o.RecoveryTimeout = 0
	if err := o.awaitFinalTrees(t.Context(), &record, []string{closingFirst(t, server.Addr())}); err == nil {
		t.Error("got no error, although the server has not served within RecoveryTimeout")
	}
}
