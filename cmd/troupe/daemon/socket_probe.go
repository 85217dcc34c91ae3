package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"troupe/actors/admin/httpapi/local"
	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/wire"
)

// socketProbeTimeout leaves the rest of a probe's time for the client port.
const socketProbeTimeout = 3 * time.Second

// maxAdminReply limits an answer of the admin socket. That to mntr grows with the ensemble and its quotas.
const maxAdminReply = 16 << 20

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
	transport, err := local.NewTransport(ctx, cfg.DataDir, 0)
	if err != nil {
		return "", err
	}
	client := &http.Client{Transport: transport}
	defer client.CloseIdleConnections()
	var srvr struct {
		Stats struct {
			Mode state.Role `json:"server_state"`
		} `json:"server_stats"`
	}
	if err := getJSON(ctx, client, cfg.Admin.CommandURL+"/srvr", &srvr); err != nil || srvr.Stats.Mode != state.RoleStandalone {
		return srvr.Stats.Mode, err
	}
	// The admin server reports that mode even while no client is admitted, as when a part of the server is stuck.
	var report health.Report
	if err := getJSON(ctx, client, "/health", &report); err != nil || report.LeaderID == wire.Nobody {
		return "", err
	}
	return srvr.Stats.Mode, nil
}

// Health asks the server that runs in cfg's dataDir for the ensemble's health, through the local admin socket.
func Health(ctx context.Context, cfg *config.Config) (report health.Report, err error) {
	ctx, cancel := context.WithTimeout(ctx, socketProbeTimeout)
	defer cancel()
	transport, err := local.NewTransport(ctx, cfg.DataDir, 0)
	if err != nil {
		return report, err
	}
	client := &http.Client{Transport: transport}
	defer client.CloseIdleConnections()
	err = getJSON(ctx, client, "/health", &report)
	return report, err
}

// getJSON decodes the answer of a route. An unavailable server answers in the same format.
func getJSON(ctx context.Context, client *http.Client, path string, answer any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://localhost"+path, nil)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK && response.StatusCode != http.StatusServiceUnavailable {
		return fmt.Errorf("the admin socket answers %s", response.Status)
	}
	return json.NewDecoder(io.LimitReader(response.Body, maxAdminReply)).Decode(answer)
}
