// Package members implements 'troupe ensemble members', add, remove and replace. It checks that a change can succeed
// before it requests it, so that operators get advice instead of a bare error code.
package members

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/probe"
)

// Ensemble is a running ensemble.
type Ensemble struct {
	// ReconfigAsOwner, if not nil, requests a change with the rights of the server's OS user. If it returns
	// ErrNotOwner, the session requests the change.
	ReconfigAsOwner func(context.Context, *wire.Reconfig) error
	// AdminHealth, if not nil, returns the health report of the admin API, which no whitelist restricts.
	AdminHealth func(context.Context) (health.Report, error)
	// OnFirstChange, if not nil, is called when a command has stored a membership that the server.N lines defined.
	OnFirstChange func()

	progress
	conn            *client.Conn
	options         client.Options
	auth            []string
	membership      membership.Membership
	version         int64
	clientAddresses map[wire.ServerID]string // client addresses by server id, discovered by findPorts
	hosts           map[wire.ServerID]string // the hosts of members with a wildcard address, discovered by findHosts
	knownListings   membership.Listings      // the result of listings; nil before the first call

	superUserAdvice      string // "" if the servers' configuration is not known
	avoidsPlaintextPorts bool   // see target.Target.AvoidsPlaintextPorts
}

// ServerState is a server's state as it reports it.
type ServerState struct {
	membership.Server
	Mode state.Role // the mode from srvr, such as leader; "" if the server is not serving
	Zxid string
	// Version is the server's release, or "" if the server has not reported it.
	Version string
	Err     error // why the server did not answer
}

// serves reports whether a server is part of a quorum. A read-only server is partitioned, and does not count.
func (s ServerState) serves() bool { return s.Mode.HasQuorum() }

// Open connects to one of the servers in o. Each auth has the form scheme:credentials.
func Open(ctx context.Context, o client.Options, auth []string) (*Ensemble, error) {
	return open(ctx, &Ensemble{auth: auth, options: o})
}

func open(ctx context.Context, e *Ensemble) (*Ensemble, error) {
	e.options.SessionTimeout = 30 * time.Second
	e.hosts = make(map[wire.ServerID]string)
	o, auth := e.options, e.auth
	var err error
	e.conn, err = dial(ctx, o)
	if err != nil {
		err = fmt.Errorf("%w%s", err, remote.ExplainDisconnect(err, o))
		if !errors.Is(err, client.ErrLogin) {
			err = output.WithCode(output.Unreachable, err)
		}
		return nil, err
	}
	if err = authenticate(ctx, e.conn, auth); err == nil {
		err = e.read(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, e.conn.Close(ctx))
	}
	e.avoidsPlaintextPorts = e.avoidsPlaintextPorts || e.linesRefuseTLS(ctx)
	e.findPorts(ctx)
	return e, nil
}

// dial retries until ctx ends, since the servers may be electing a leader. It does not retry after an authentication
// failure.
func dial(ctx context.Context, o client.Options) (*client.Conn, error) {
	var last error
	for {
		conn, err := client.Dial(ctx, o)
		if err == nil || errors.Is(err, client.ErrLogin) {
			return conn, err
		}
		// the error of an attempt that hit the deadline is less informative
		if end, limited := ctx.Deadline(); last == nil || !limited || time.Now().Before(end) {
			last = err
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			return nil, last
		}
	}
}

func authenticate(ctx context.Context, c *client.Conn, auth []string) error {
	for _, a := range auth {
		scheme, credentials, ok := strings.Cut(a, ":")
		if !ok {
			return errors.New("invalid --auth: want scheme:credentials, as in digest:super:secret")
		}
		if err := c.AddAuth(ctx, scheme, []byte(credentials)); err != nil {
			return fmt.Errorf("auth: %w", err)
		}
	}
	return nil
}

// needsAuth reports whether a server has refused a request because of an ACL, or because it enforces authentication.
func needsAuth(err error) bool {
	return errors.Is(err, wire.NoAuth) || errors.Is(err, wire.SessionClosedSasl)
}

// Close ends the session.
func (e *Ensemble) Close(ctx context.Context) error { return e.conn.Close(ctx) }

// read loads the membership from /zookeeper/config.
func (e *Ensemble) read(ctx context.Context) error {
	data, _, err := e.conn.Get(ctx, "/zookeeper/config", false)
	if needsAuth(err) {
		return fmt.Errorf("cannot read the membership from /zookeeper/config: %w; pass --auth with a user who may read it", err)
	}
	if err != nil {
		return fmt.Errorf("cannot read the membership from /zookeeper/config: %w", err)
	}
	list, version, _ := strings.Cut(string(data), "version=")
	e.membership, err = membership.Parse(list)
	if err == nil && version != "" {
		e.version, err = strconv.ParseInt(strings.TrimSpace(version), 16, 64)
	}
	if err != nil {
		return fmt.Errorf("cannot parse the membership in /zookeeper/config: %w", err)
	}
	if len(e.membership.Servers) == 0 {
		return errStandalone
	}
	e.FindOmittedPorts(ctx)
	e.findHosts(ctx)
	return nil
}

// ConfigVersion returns the version of the membership.
func (e *Ensemble) ConfigVersion() int64 { return e.version }

// Membership returns the membership.
func (e *Ensemble) Membership() membership.Membership { return e.membership }

// ServerStates asks all members for their states.
func (e *Ensemble) ServerStates(ctx context.Context) []ServerState {
	return e.ask(ctx, e.membership.Servers)
}

func (e *Ensemble) ask(ctx context.Context, servers []membership.Server) []ServerState {
	states := make([]ServerState, len(servers))
	var all sync.WaitGroup
	for i, s := range servers {
		all.Go(func() { states[i] = e.askOne(ctx, e.withClientPort(s)) })
	}
	all.Wait()
	slices.SortFunc(states, func(a, b ServerState) int { return int(a.ID - b.ID) })
	return states
}

// askTimeout is how long a server may take to answer.
const askTimeout = 3 * time.Second

// ErrNoClientPort means that a server cannot be queried, because its client port is not known.
var ErrNoClientPort = errors.New("cannot query this member, because its server.N line has no client port: add its client address (HOST:PORT) to --server")

func (e *Ensemble) askOne(ctx context.Context, s membership.Server) ServerState {
	st := ServerState{Server: s}
	if s.ClientPort == 0 || e.membership.HasAmbiguousLoopbackAddress(s) {
		st.Err = ErrNoClientPort
		return st
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var answer string
	answer, st.Err = e.askFirst(ctx, clientAddresses(s), "srvr")
	if st.Err != nil {
		return st
	}
	for line := range strings.Lines(answer) {
		if key, value, ok := strings.Cut(strings.TrimSpace(line), ": "); ok {
			switch key {
			case "Mode":
				st.Mode = state.Role(value)
			case "Zookeeper version":
				st.Version, _, _ = strings.Cut(value, ",")
				if _, own, ok := strings.Cut(st.Version, "-troupe."); ok {
					st.Version = own
				}
			case "Zxid":
				st.Zxid = value
			}
		}
	}
	return st
}

// askFirst sends a four-letter word to all addresses of a server at once, and returns the first answer.
func (e *Ensemble) askFirst(ctx context.Context, addrs []string, word string) (answer string, err error) {
	type reply struct {
		answer string
		err    error
	}
	replies := make(chan reply, len(addrs))
	for _, addr := range addrs {
		go func() {
			answer, err := probe.FourLetterWordTLS(ctx, e.options.TLS, addr, word)
			replies <- reply{answer, err}
		}()
	}
	for range addrs {
		r := <-replies
		if r.err == nil {
			return r.answer, nil
		}
		err = errors.Join(err, r.err)
	}
	return "", err
}

// clientAddresses returns the addresses at which clients reach a server.
func clientAddresses(s membership.Server) []string {
	hosts := []string{s.ClientAddress}
	if membership.IsWildcard(s.ClientAddress) {
		hosts = nil
		for _, a := range s.Addresses() {
			hosts = append(hosts, a.Host)
		}
	}
	for i, host := range hosts {
		hosts[i] = net.JoinHostPort(host, strconv.Itoa(s.ClientPort))
	}
	return slices.Compact(hosts)
}

func (e *Ensemble) member(id wire.ServerID) (s membership.Server, isMember bool) {
	return e.membership.Server(id)
}
