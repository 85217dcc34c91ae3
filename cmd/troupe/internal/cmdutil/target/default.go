package target

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire/client"
)

// ServerFlagHelp describes a --server flag whose default comes from ClientServers.
const ServerFlagHelp = "servers to connect to, host:port[,host:port...][/chroot]; default: the context, $TROUPE_SERVER, this machine's server, or localhost:2181"

// selection is the server of a command that names none.
type selection struct {
	addresses  string         // a connect string
	configPath string         // "" for a server without a zoo.cfg
	config     *config.Config // the content of configPath, or the defaults
	// local has only the directories of a server on this machine that was found by its client port.
	local *config.Config
	// isElsewhere is set if $TROUPE_SERVER has selected servers of which none is known to be this machine's.
	isElsewhere bool
	warning     string // for the standard error
}

// selectDefault applies the precedence in the package's comment.
func selectDefault(ctx context.Context, need Need, id *remote.Identity) (selection, error) {
	found, err := findCandidates(ctx)
	if err != nil {
		return selection{}, err
	}
	switch need {
	case Session:
		return found.forSession(ctx), nil
	case SessionAndLog:
		return found.withLocalEnsemble(ctx).forSession(ctx), nil
	case Ensemble:
		return found.forAdminAPI(ctx, id), nil
	case OneServer:
		return found.forOneServer(ctx, id), nil
	case DataDirs:
		if s := found.forAdminAPI(ctx, id); s.local != nil {
			return s, nil
		}
		found = found.withLocalEnsemble(ctx)
		if found.Config == nil && found.Servers != "" && os.Getenv(remote.ConfigVariable) == "" {
			return selection{addresses: found.Servers, isElsewhere: true}, nil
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
	host, port := clientAddress(c.Config, usesTLS)
	if c.ConfigPath == "" {
		host = "localhost"
		if actual, err := boundClientPort(ctx, c.Config); err == nil { // it may have been started with --port
			port = actual
		}
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

func (c candidates) forSession(ctx context.Context) selection {
	s := selection{configPath: c.ConfigPath}
	hasChroot := strings.Contains(c.Servers, "/")
	if c.ConfigPath == "" || hasChroot { // otherwise the zoo.cfg has the same ensemble, and also its credentials
		s.addresses = c.Servers
	}
	if c.Config != nil && c.ConfigPath == "" && c.Servers == "" {
		if port, err := boundClientPort(ctx, c.Config); err == nil && port != c.Config.ClientPort { // started with --port
			s.addresses = fmt.Sprint("127.0.0.1:", port)
		}
	}
	return s
}

// forAdminAPI prefers the server of the zoo.cfg. A stopped one yields to $TROUPE_SERVER.
func (c candidates) forAdminAPI(ctx context.Context, id *remote.Identity) selection {
	if c.Config != nil && (c.Servers == "" || isRunning(c.Config)) {
		return selection{config: c.Config, configPath: c.ConfigPath}
	}
	if address, local := findLocalSocket(ctx, id, c.addresses()); local != nil {
		return selection{addresses: address, local: local}
	}
	return selection{addresses: cmp.Or(c.Servers, quickStartServer), isElsewhere: c.Servers != ""}
}

// forOneServer is like forAdminAPI, but if one of several addresses is that of this machine's server, it stays selected
// while it is down.
func (c candidates) forOneServer(ctx context.Context, id *remote.Identity) selection {
	all := c.addresses()
	if len(all) == 1 || c.Config != nil && isRunning(c.Config) {
		return c.forAdminAPI(ctx, id)
	}
	own := slices.IndexFunc(all, func(address string) bool {
		if c.Config != nil {
			return listensAt(ctx, c.Config, address)
		}
		host, _, _ := net.SplitHostPort(address) // cannot fail: ParseServers has added a port
		return isThisMachine(ctx, host)
	})
	if own < 0 {
		return c.forAdminAPI(ctx, id)
	}
	c.Servers = all[own]
	s := c.forAdminAPI(ctx, id)
	s.warning = oneServerWarning(c.Servers)
	return s
}

func oneServerWarning(server string) string {
	return "this command acts on one server, so it uses only " + server
}

// forZooCfg fails rather than silently select another server than $TROUPE_SERVER does.
func (c candidates) forZooCfg() (selection, error) {
	path := os.Getenv(remote.ConfigVariable)
	switch {
	case c.Config != nil, c.Servers == "":
		return selection{configPath: c.ConfigPath}, nil
	case path != "": // the variable may name a load balancer, so a backup job goes on
		return selection{configPath: path,
			warning: fmt.Sprintf("using %s from $%s, which lists none of the servers in $%s", path, remote.ConfigVariable, remote.ServerVariable)}, nil
	}
	return selection{}, output.Usagef("$%s is %q, but this command needs that server's zoo.cfg: run it on a server, and give the zoo.cfg, or use --context",
		remote.ServerVariable, c.Servers)
}

// withLocalEnsemble adds the zoo.cfg of a running server of 'troupe ensemble', if $TROUPE_SERVER lists one.
func (c candidates) withLocalEnsemble(ctx context.Context) candidates {
	if c.Config != nil || c.Servers == "" {
		return c
	}
	if _, running := findLocalSocket(ctx, new(remote.Identity), c.addresses()); running != nil {
		c.Config, c.ConfigPath = localEnsembleConfig(running.DataDir)
	}
	return c
}

// ClientServers returns the value of a command's --server flag, or else the connect string of the default server. It is for
// the shell and the recipes, which are ordinary clients: see LocalCredentials.
func ClientServers(ctx context.Context, given string, id *remote.Identity) (string, error) {
	if given != "" {
		return given, nil
	}
	if servers := os.Getenv(remote.ServerVariable); servers != "" { // saves the search for a local member
		_, err := parseServerVariable(servers)
		return servers, err
	}
	found, err := findCandidates(ctx)
	if err != nil {
		return "", err
	}
	return found.clientAddress(ctx, id.TLS != nil), nil
}

// LocalCredentials returns the options of a session with the default server, if that is this machine's, admits no anonymous
// client, and has credentials that this user may read. They serve a user who has named neither a server nor credentials.
func LocalCredentials(ctx context.Context) (o client.Options, ok bool) {
	found, err := findCandidates(ctx)
	if err != nil || found.Config == nil || found.ConfigPath == "" || found.Servers != "" {
		return o, false
	}
	return credentialsOf(ctx, found.Config)
}

// LocalCredentialsAt is like LocalCredentials for a user who has named an address, if the default server is running there.
func LocalCredentialsAt(ctx context.Context, address string) (o client.Options, ok bool) {
	found, err := findCandidates(ctx)
	if err != nil || found.Config == nil || !isRunning(found.Config) || !listensAt(ctx, found.Config, address) {
		return o, false
	}
	return credentialsOf(ctx, found.Config)
}

func credentialsOf(ctx context.Context, cfg *config.Config) (o client.Options, ok bool) {
	// After an error, the session goes without credentials, and the server's refusal says what is missing.
	o, _, err := Of(cfg).SessionOptions(ctx)
	if err != nil || o.Login == nil && o.TLS == nil {
		return o, false
	}
	o.Servers = o.Servers[:1]
	return o, true
}
