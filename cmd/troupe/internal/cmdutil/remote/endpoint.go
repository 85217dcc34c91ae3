package remote

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"troupe/actors/admin/httpapi/local"
	"troupe/actors/config"
)

// DialTimeout limits establishing a connection.
const DialTimeout = 5 * time.Second

// Endpoint is a way to reach a server's admin API.
type Endpoint struct {
	Root         string // scheme and host
	CommandsPath string // URL path of the admin commands, such as /commands
	Transport    http.RoundTripper
	Verified     bool // the server is authenticated, by TLS or by its local socket
}

// TCPEndpoint returns the admin port at an address: with HTTPS if settings is not nil, and otherwise with HTTP.
func TCPEndpoint(address, commandsPath string, settings *tls.Config) Endpoint {
	e := Endpoint{Root: "http://" + address, CommandsPath: commandsPath,
		Transport: &http.Transport{TLSClientConfig: settings, DialContext: (&net.Dialer{Timeout: DialTimeout}).DialContext}}
	if settings != nil {
		e.Root = "https://" + address
		e.Verified = true
	}
	return e
}

// SocketRoot is the Root of every local socket.
const SocketRoot = "http://localhost"

// SocketEndpoint returns the local socket of a configuration's server. It fails if no server answers there.
func SocketEndpoint(ctx context.Context, cfg *config.Config) (Endpoint, error) {
	transport, err := local.NewTransport(ctx, cfg.DataDir, 0)
	if err != nil {
		return Endpoint{}, err
	}
	return Endpoint{Root: SocketRoot, CommandsPath: cfg.Admin.CommandURL, Transport: transport, Verified: true}, nil
}

// TunnelEndpoint returns the admin API at the end of the connections that dial opens. The address is for messages.
func TunnelEndpoint(address string, dial func(context.Context) (net.Conn, error)) Endpoint {
	return Endpoint{Root: "http://" + address, CommandsPath: defaultCommandsPath,
		Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }}}
}

// String returns the URL of the admin commands.
func (e Endpoint) String() string { return e.Root + e.CommandsPath }

// Close closes idle connections.
func (e Endpoint) Close() { (&http.Client{Transport: e.Transport}).CloseIdleConnections() }
