//go:build integration

package relay

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
)

// exchange sends data through a route to a server that echoes them only after their end, and returns what comes back.
func exchange(t *testing.T, route Route, data []byte) []byte {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	echo := Serve(listener, func(_ context.Context, conn net.Conn) {
		if all, err := io.ReadAll(conn); err == nil {
			_, _ = conn.Write(all) // the reply shows a failure
		}
	})
	defer func() { require.NoError(t, echo.Close()) }()
	s, err := Start(echo.Addr().String(), func() Route { return route })
	require.NoError(t, err)
	defer func() { require.NoError(t, s.Close()) }()
	conn, err := net.DialTCP("tcp", nil, s.Addr())
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.Write(data)
	require.NoError(t, errors.Join(err, conn.CloseWrite()))
	reply, err := io.ReadAll(conn)
	require.NoError(t, err)
	return reply
}

func TestForward_DeliversAllDataAndTheirEnd(t *testing.T) {
	data := []byte(strings.Repeat("0123456789a", 100_000))
	late := Direction{Delay: func() time.Duration { return time.Millisecond }}
	for name, route := range map[string]Route{"at once": {}, "delayed": {Out: late, Back: late}} {
		if got := exchange(t, route, data); !bytes.Equal(got, data) {
			t.Errorf("%s: got %d bytes back, want the same %d", name, len(got), len(data))
		}
	}
}

func TestForward_ChangesOrDropsAReply(t *testing.T) {
	for name, c := range map[string]struct {
		back Direction
		want string
	}{
		"changed":   {back: Direction{Inspect: func(data []byte) bool { return copy(data, bytes.ToUpper(data)) > 0 }}, want: "RUOK"},
		"refused":   {back: Direction{Inspect: func([]byte) bool { return false }}},
		"held back": {back: Direction{Await: func(context.Context) bool { return false }}},
	} {
		if got := exchange(t, Route{Back: c.back}, []byte("ruok")); string(got) != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
