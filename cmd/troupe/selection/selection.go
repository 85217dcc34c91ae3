// Package selection is the one place that selects the server of a command that names none. The first of these applies:
//
//  1. $TROUPE_SERVER
//  2. $TROUPE_CONFIG
//  3. the server that runs in ./troupe-data
//  4. the server that listens at 127.0.0.1:2181
//  5. /etc/troupe/zoo.cfg, unless its server is stopped too and ./troupe-data exists
//
// Commands differ only in what they need of that server, which they tell Default.
package selection

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"troupe/actors/config"
	"troupe/cmd/troupe/daemon"
	"troupe/cmd/troupe/ensemble"
	"troupe/cmd/troupe/output"
	"troupe/cmd/troupe/remote"
	"troupe/wire/client"
)

// ServerFlagHelp describes a --server flag whose default has the need ClientPort.
const ServerFlagHelp = "servers to connect to, host:port[,host:port...][/chroot]; default: $TROUPE_SERVER, this machine's server, or localhost:2181"

// Need is what a command needs of its server.
type Need int

// The needs. Each comment names the fields of Server that are set.
const (
	ClientPort    Need = iota // Addresses
	Session                   // Addresses, ConfigPath or both; a zoo.cfg also has credentials
	SessionAndLog             // like Session, with a zoo.cfg where possible
	AdminAPI                  // Config and ConfigPath; or else Addresses, with Local if that server is on this machine
	ZooCfg                    // ConfigPath
	DataDirs                  // Local, or else ConfigPath
)

// Server is a selected server.
type Server struct {
	Addresses  string         // a connection string
	ConfigPath string         // "" for a server without a zoo.cfg
	Config     *config.Config // the content of ConfigPath, or the defaults
	// Local has only the directories of a server on this machine that was found by its client port.
	Local *config.Config
	// IsElsewhere is set if $TROUPE_SERVER has selected servers of which none is known to be this machine's.
	IsElsewhere bool
	Warning     string // for the standard error
}

// Default selects a server. id has the command's TLS settings; it may be nil.
func Default(ctx context.Context, need Need, id *remote.Identity) (Server, error) {
	id = cmp.Or(id, new(remote.Identity))
	if servers := os.Getenv(remote.ServerVariable); servers != "" && need == ClientPort { // saves the search for a local member
		_, err := parseServerVariable(servers)
		return Server{Addresses: servers}, err
	}
	found, err := findCandidates(ctx)
	if err != nil {
		return Server{}, err
	}
	switch need {
	case ClientPort:
		return Server{Addresses: found.clientAddress(ctx, id.TLS != nil)}, nil
	case Session:
		return found.forSession(ctx), nil
	case SessionAndLog:
		return found.withLocalEnsemble(ctx).forSession(ctx), nil
	case AdminAPI:
		return found.forAdminAPI(ctx, id), nil
	case DataDirs:
		if s := found.forAdminAPI(ctx, id); s.Local != nil {
			return Server{Local: s.Local}, nil
		}
	}
	return found.withLocalEnsemble(ctx).forZooCfg()
}

func parseServerVariable(servers string) ([]string, error) {
	addresses, _, err := client.ParseServers(servers)
	if err != nil {
		return nil, output.Usagef("$%s: %w", remote.ServerVariable, err)
	}
	return addresses, nil
}

// addresses returns those of $TROUPE_SERVER, or else quickStartServer.
func (c candidates) addresses() []string {
	all, _, _ := client.ParseServers(cmp.Or(c.Servers, quickStartServer)) // findCandidates has checked them
	return all
}

// clientAddress returns the address of this machine's server, for the given transport.
func (c candidates) clientAddress(ctx context.Context, usesTLS bool) string {
	if c.Config == nil {
		return "localhost:2181" // as in zkCli, whose prompt shows it
	}
	cfg := *c.Config
	if usesTLS && cfg.Secure.Port != 0 {
		cfg.Secure.Only = true
	}
	host, port := daemon.ClientAddress(&cfg)
	if c.ConfigPath == "" {
		host = "localhost"
		if actual, err := boundClientPort(ctx, &cfg); err == nil { // it may have been started with --port
			port = actual
		}
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

func (c candidates) forSession(ctx context.Context) Server {
	s := Server{ConfigPath: c.ConfigPath}
	hasChroot := strings.Contains(c.Servers, "/")
	if c.ConfigPath == "" || hasChroot { // otherwise the zoo.cfg has the same ensemble, and also its credentials
		s.Addresses = c.Servers
	}
	if c.Config != nil && c.ConfigPath == "" && c.Servers == "" {
		if port, err := boundClientPort(ctx, c.Config); err == nil && port != c.Config.ClientPort { // started with --port
			s.Addresses = fmt.Sprint("127.0.0.1:", port)
		}
	}
	return s
}

// forAdminAPI prefers the server of the zoo.cfg. A stopped one yields to $TROUPE_SERVER.
func (c candidates) forAdminAPI(ctx context.Context, id *remote.Identity) Server {
	if c.Config != nil && (c.Servers == "" || isRunning(c.Config)) {
		return Server{Config: c.Config, ConfigPath: c.ConfigPath}
	}
	if address, local := findLocalSocket(ctx, id, c.addresses()); local != nil {
		return Server{Addresses: address, Local: local}
	}
	return Server{Addresses: cmp.Or(c.Servers, quickStartServer), IsElsewhere: c.Servers != ""}
}

// forZooCfg fails rather than silently select another server than $TROUPE_SERVER does.
func (c candidates) forZooCfg() (Server, error) {
	path := os.Getenv(remote.ConfigVariable)
	switch {
	case c.Config != nil, c.Servers == "":
		return Server{ConfigPath: c.ConfigPath}, nil
	case path != "": // the variable may name a load balancer, so a backup job goes on
		return Server{ConfigPath: path,
			Warning: fmt.Sprintf("using %s from $%s, which lists none of the servers in $%s", path, remote.ConfigVariable, remote.ServerVariable)}, nil
	}
	return Server{}, output.Usagef("$%s is %q, but this command needs that server's zoo.cfg: run it on a server, and give the zoo.cfg",
		remote.ServerVariable, c.Servers)
}

// withLocalEnsemble adds the zoo.cfg of a running server of 'troupe ensemble', if $TROUPE_SERVER lists one.
func (c candidates) withLocalEnsemble(ctx context.Context) candidates {
	if c.Config != nil || c.Servers == "" {
		return c
	}
	if _, running := findLocalSocket(ctx, new(remote.Identity), c.addresses()); running != nil {
		c.Config, c.ConfigPath = ensemble.ConfigOf(running.DataDir)
	}
	return c
}

// ClientServers returns the value of a command's --server flag, or else the addresses of the default server.
func ClientServers(ctx context.Context, given string, id *remote.Identity) (string, error) {
	if given != "" {
		return given, nil
	}
	s, err := Default(ctx, ClientPort, id)
	return s.Addresses, err
}
