package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/actors/security/tlsserver"
	"troupe/cmd/troupe/backup"
	"troupe/cmd/troupe/daemon"
	"troupe/cmd/troupe/memberauth"
	"troupe/cmd/troupe/output"
	"troupe/cmd/troupe/remote"
	"troupe/cmd/troupe/subtree"
	"troupe/wire"
	"troupe/wire/client"
)

// clientFlags select the running ensemble that export, import and restore --path connect to: by --server, or by a
// member's zoo.cfg.
type clientFlags struct {
	server     string
	connection remote.Flags

	// The dial method sets the following fields.
	id  *remote.Identity
	cfg *config.Config // nil if only --server was given
}

func (f *clientFlags) bind(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&f.server, "server", "s", "", "client addresses, as in host1:2181,host2:2181; default: those of the zoo.cfg, $TROUPE_SERVER, or this machine's server")
	f.connection.Bind(cmd)
	cmd.PreRunE = f.useDefaultServer
}

// dial connects to the ensemble. The path argument names a zoo.cfg, and may be empty.
func (f *clientFlags) dial(ctx context.Context, path string, errs io.Writer) (_ *subtree.Conn, err error) {
	if f.server == "" || path != "" {
		f.cfg, _, err = loadAsAnyUser(ctx, path)
		if err != nil {
			return nil, err
		}
	}
	f.id, err = f.connection.Resolve(errs)
	if err != nil {
		return nil, err
	}
	var o client.Options
	var auth []string
	if f.server != "" {
		o, auth = f.id.ClientOptions()
		o.Servers, o.Chroot, err = client.ParseServers(f.server)
		if err != nil {
			return nil, output.WithCode(output.Usage, err)
		}
	} else if o, auth, err = f.memberClientOptions(); err != nil {
		return nil, err
	}
	o.ConnectTimeout, o.SessionTimeout = 10*time.Second, 30*time.Second
	o.FallbackDelay = client.RecommendedFallbackDelay
	conn, err := subtree.Dial(ctx, o, auth)
	if errors.Is(err, wire.SessionClosedSasl) {
		return nil, fmt.Errorf("%w; authenticate with --auth sasl:USER or --auth-file", err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w%s", err, remote.ExplainDisconnect(err, o))
	}
	return conn, nil
}

// memberClientOptions returns client options for connecting to the servers listed in the zoo.cfg. If they require a certificate or
// a SASL user and none was given, it uses the server's own from the zoo.cfg.
func (f *clientFlags) memberClientOptions() (o client.Options, auth []string, err error) {
	cfg, given := f.cfg, f.id.TLS
	if given != nil && cfg.Secure.Port != 0 {
		secure := *cfg
		secure.Secure.Only, cfg = true, &secure
	}
	ownHost, _ := daemon.ClientAddress(cfg)
	var settings func(string) *tls.Config
	switch {
	case given != nil && cfg.Secure.Only:
		settings = func(host string) *tls.Config { return memberauth.UserTLS(f.id, cfg, host == ownHost, host) }
	case cfg.Secure.Only:
		own, err := daemon.ClientTLS(cfg)
		if err != nil {
			return o, nil, fmt.Errorf("%w; give a client certificate with --tls-cert and --tls-ca", err)
		}
		settings = func(host string) *tls.Config {
			if other, err := tlsserver.PeerClientConfig(cfg.Secure.Stores(), host); err == nil && host != ownHost {
				return other
			}
			return own
		}
	case given != nil:
		return o, nil, output.Usagef("TLS was requested, but the zoo.cfg has no secureClientPort; give the TLS port with --server")
	}
	f.id.TLS = settings // so that ClientOptions knows whether a password is sent in clear text
	o, auth = f.id.ClientOptions()
	f.id.TLS = given
	for _, member := range backup.MemberConfigs(cfg) {
		host, port := daemon.ClientAddress(member)
		if address := net.JoinHostPort(host, strconv.Itoa(port)); port != 0 && !slices.Contains(o.Servers, address) {
			o.Servers = append(o.Servers, address)
		}
	}
	if o.Login == nil {
		o.Login, err = memberauth.SASLLogin(cfg, true, "")
	}
	return o, auth, err
}

// znodeFlag validates the znode path given for a flag, and returns it without a trailing slash.
func znodeFlag(name, value string) (string, error) {
	if value != "/" {
		value = strings.TrimSuffix(value, "/")
	}
	switch {
	case !wire.ValidKeeperPath(value):
		return "", output.Usagef("--%s is %q; want the path of a znode, as in /app", name, value)
	case subtree.IsSystemPath(value):
		return "", output.Usagef("invalid --%s: %s is a system path, which is reserved for the server", name, subtree.QuotePath(value))
	}
	return value, nil
}

// warnOfClickHouse warns if a plan would restore the metadata of a ClickHouse replicated table.
func warnOfClickHouse(plan *subtree.Plan, errs io.Writer) {
	if slices.ContainsFunc(plan.Changes, func(c subtree.Change) bool {
		return (c.Action == subtree.Create || c.Action == subtree.Overwrite) && strings.Contains(c.Path, "/replicas/") &&
			strings.HasSuffix(c.Path, "/log_pointer")
	}) {
		fmt.Fprintln(errs,
			"warning: this is metadata of ClickHouse's replicated tables. "+
				"If the tables have changed since, the restored metadata will not match their data on disk: use SYSTEM RESTORE REPLICA instead")
	}
}
