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
)

// socketProbeTimeout leaves the rest of a probe's time for the client port.
const socketProbeTimeout = 3 * time.Second

// modeBySocket asks a server that has only a TLS port for its mode, through the local admin socket. A handshake at that port
// needs a client certificate, and the server's own may have been renewed on disk, or not be valid for clients.
//
// The mode is "" if the server does not serve clients. ok is false if the answer has to come from the client port.
func modeBySocket(ctx context.Context, cfg *config.Config) (mode string, ok bool) {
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

func askSocket(ctx context.Context, cfg *config.Config) (mode string, err error) {
	transport, err := local.NewTransport(ctx, cfg.DataDir, 0)
	if err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://localhost"+cfg.Admin.CommandURL+"/srvr", nil)
	if err != nil {
		return "", err
	}
	client := http.Client{Transport: transport}
	defer client.CloseIdleConnections()
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the admin socket answers %s", response.Status)
	}
	var answer struct {
		Stats struct {
			Mode string `json:"server_state"`
		} `json:"server_stats"`
	}
	err = json.NewDecoder(io.LimitReader(response.Body, maxSrvrReply)).Decode(&answer)
	return answer.Stats.Mode, err
}
