package overload

import (
	"io"
	"net"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
)

func TestIsHealthCheck_MatchesWholeConfiguredPaths(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer ln.Close()
	paths := []string{"/readyz", "/ready", "/keeper/health/readiness", ""}
	for path, want := range map[string]bool{"/readyz?voting": true, "/ready": true, "/keeper/health/readiness": true,
		"/readyzz": false, "/metrics": false, "": false} {
		t.Run(path, func(t *testing.T) {
			client, err := net.Dial("tcp", ln.Addr().String())
			require.NoError(t, err)
			defer client.Close()
			request := "GET " + path + " HTTP/1.1\r\n"
			_, err = io.WriteString(client, request)
			require.NoError(t, err)
			conn, err := ln.Accept()
			require.NoError(t, err)
			defer conn.Close()
			wait.Until(t, "the request has arrived", func() bool {
				return len(readAvailable(conn.(*net.TCPConn), make([]byte, len(request)), syscall.MSG_PEEK)) == len(request)
			})
			if got := isHealthCheck(conn, paths); got != want {
				t.Errorf("isHealthCheck(%q) = %v, want %v", request, got, want)
			}
		})
	}
}
