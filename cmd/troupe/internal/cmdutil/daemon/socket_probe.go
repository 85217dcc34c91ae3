package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"

	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
)

// socketProbeTimeout leaves the rest of a probe's time for the client port.
const socketProbeTimeout = 3 * time.Second

// modeBySocket asks a server that has only a TLS port for its mode, through the local admin socket. A handshake at that port
// needs a client certificate, and the server's own may have been renewed on disk, or not be valid for clients.
//
// The mode is "" if the server does not serve clients. ok is false if the answer has to come from the client port.
func modeBySocket(ctx context.Context, cfg *config.Config) (mode state.Role, ok bool) {
	if !cfg.Secure.Only {
		return "", false
	}
	ctx, cancel := context.WithTimeout(ctx, socketProbeTimeout)
	defer cancel()
	mode, err := askSocket(ctx, cfg)
	if err != nil {
		return "", false
	}
	host, port := ClientAddress(cfg)
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		return "", false
	}
	_ = conn.Close() // opened only to see that the port accepts connections
	return mode, true
}

func askSocket(ctx context.Context, cfg *config.Config) (mode state.Role, err error) {
	admin, err := new(remote.Identity).LocalAdminClient(ctx, cfg)
	if err != nil {
		return "", err
	}
	defer admin.Close()
	var srvr struct {
		Stats struct {
			Mode state.Role `json:"server_state"`
		} `json:"server_stats"`
	}
	if err := getJSON(ctx, admin, "srvr", &srvr); err != nil || srvr.Stats.Mode != state.RoleStandalone {
		return srvr.Stats.Mode, err
	}
	// The admin server reports that mode even while no client is admitted, as when a part of the server is stuck.
	if report, err := admin.Health(ctx); err != nil || report.LeaderID == wire.Nobody {
		return "", err
	}
	return srvr.Stats.Mode, nil
}

// getJSON decodes the answer of a public admin command. An unavailable server answers in the same format.
func getJSON(ctx context.Context, admin *remote.AdminClient, command string, answer any) error {
	status, body, err := admin.GetUnauthenticated(ctx, admin.CommandPath(command))
	if err != nil {
		return err
	}
	if status != http.StatusOK && status != http.StatusServiceUnavailable {
		return fmt.Errorf("the admin socket answers with the status %d", status)
	}
	return json.Unmarshal(body, answer)
}
