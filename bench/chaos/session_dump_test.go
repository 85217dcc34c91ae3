//go:build integration

package chaos

import (
	"errors"
	"io"
	"net"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/application"
)

func TestDumpExpecting_FindsASessionThatOneListSkips(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	answer := func(sessions string) error {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		_, readErr := conn.Read(make([]byte, 64))
		_, err = io.WriteString(conn, sessions+"\nephemeral nodes dump:\n0x3:\n\t/a\n")
		return errors.Join(readErr, err, conn.Close())
	}
	served := make(chan error, 1)
	go func() { served <- errors.Join(answer("0x1"), answer("0x2")) }()
	dump, err := dumpExpecting(t.Context(), listener.Addr().String(), []application.Session{{ID: 1}, {ID: 2}})
	require.NoError(t, err)
	for id, want := range map[string]bool{"0x1": true, "0x2": true, "0x3": true, "0x4": false} {
		if dump.has(id) != want {
			t.Fatalf("session %s is alive: %t, want %t", id, !want, want)
		}
	}
	require.NoError(t, <-served)
}
