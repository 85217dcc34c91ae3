//go:build integration

package daemon

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/httpapi/local"
	"troupe/actors/config"
)

func TestModeBySocket_PassesOnlyWhileClientsAreServed(t *testing.T) {
	for _, c := range []struct{ srvr, health, want string }{
		{`{"server_stats": {"server_state": "follower"}}`, "", "follower"},
		{`{"error": "not serving"}`, "", ""},
		{`{"server_stats": {"server_state": "standalone"}}`, `{"status": "healthy", "leader_id": 1}`, "standalone"},
		{`{"server_stats": {"server_state": "standalone"}}`, `{"status": "unavailable", "leader_id": -1}`, ""},
	} {
		port, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		cfg := &config.Config{DataDir: t.TempDir()}
		cfg.Secure = config.Secure{Only: true, Address: "127.0.0.1", Port: port.Addr().(*net.TCPAddr).Port}
		require.NoError(t, os.Mkdir(filepath.Join(cfg.DataDir, "troupe"), 0o700))
		socket, err := local.Listen(cfg.DataDir)
		require.NoError(t, err)
		server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Context().Value(http.LocalAddrContextKey).(*local.Peer).AnswerChallenge(w, r)
			fmt.Fprint(w, map[string]string{"/srvr": c.srvr, "/health": c.health}[r.URL.Path])
		})}
		go server.Serve(socket)
		if mode, ok := modeBySocket(t.Context(), cfg); string(mode) != c.want || !ok {
			t.Errorf("%s, %s: mode %q, %t; want %q", c.srvr, c.health, mode, ok, c.want)
		}
		require.NoError(t, port.Close())
		if _, ok := modeBySocket(t.Context(), cfg); ok {
			t.Error("the socket's answer counts although the client port is closed")
		}
		require.NoError(t, server.Close())
	}
}
