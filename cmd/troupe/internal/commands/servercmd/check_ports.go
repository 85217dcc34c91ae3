package servercmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/ports"
)

// listenAddress is an address at which a server listens.
type listenAddress struct {
	name     string // the zoo.cfg key, for messages
	host     string
	port     int
	optional bool // the server starts even if it cannot listen here
}

const quorumPortName = "the quorum port (Keeper: the Raft port)"

// listenAddresses returns the addresses that the server listens on, in the order in which it opens them.
func listenAddresses(cfg *config.Config) (all []listenAddress) {
	add := func(on bool, a listenAddress) {
		if on && a.port != 0 {
			all = append(all, a)
		}
	}
	if cfg.Ensemble() {
		for address := range strings.SplitSeq(cfg.BindAddress(), "|") {
			host, digits, _ := net.SplitHostPort(address) // the configuration has been validated
			port, _ := strconv.Atoi(digits)
			add(true, listenAddress{name: quorumPortName, host: host, port: port})
		}
	}
	add(!cfg.Secure.Only, listenAddress{name: "clientPort", host: cfg.ClientAddress, port: cfg.ClientPort})
	add(true, listenAddress{name: "secureClientPort", host: cfg.Secure.Address, port: cfg.Secure.Port})
	add(cfg.Admin.Enabled, listenAddress{"admin.serverPort", cfg.Admin.Address, cfg.Admin.Port, true})
	m := cfg.Exporter
	add(m.Enabled && m.Plain, listenAddress{"metricsProvider.httpPort", m.Address, m.Port, true})
	add(m.Enabled && m.HTTPS != nil, listenAddress{"metricsProvider.httpsPort", m.Address, m.HTTPSPort, true})
	return all
}

func (a listenAddress) clashes(b listenAddress) bool {
	loopback := func(host string) string { return strings.Replace(host, "localhost", "127.0.0.1", 1) }
	return a.port == b.port && (membership.IsWildcard(a.host) || membership.IsWildcard(b.host) || membership.SameHost(loopback(a.host), loopback(b.host)))
}

// checkPorts returns an error if a port that the start needs is used twice, or by an unrelated process.
func (r *checkReport) checkPorts(ctx context.Context, cfg *config.Config) error {
	own, running, _ := datadir.LockHolder(cfg.DataDir) // a lock that can't be read counts as free
	all := listenAddresses(cfg)
	for i, a := range all {
		var problem string
		certain := true
		if j := slices.IndexFunc(all[:i], a.clashes); j >= 0 {
			problem = fmt.Sprintf("%s and %s are both %d: change one of them", all[j].name, a.name, a.port)
		} else if err := tryListen(ctx, a); isUnbindable(cfg, a, err) {
			// Only warn, because the server may run on another machine, or with more privileges, than this check.
			r.unbindable = true
			certain, problem = false, fmt.Sprintf("%s: %v, so the server would not start on this machine as this user", a.name, err)
		} else if errors.Is(err, syscall.EADDRINUSE) {
			who := ports.FindListener(a.port)
			if running && (who.PID == 0 || who.PID == own || ports.IsListening(own, a.port)) { // others may have that port at other addresses
				continue
			}
			// Only warn if the port's owner is unknown, or is an Apache ZooKeeper or ClickHouse, which will be stopped
			// before Troupe replaces it.
			certain = who.PID != 0 && !who.Replaceable
			problem = fmt.Sprintf("%s %d is taken%s: stop that process before you start the server, or choose another port",
				a.name, a.port, strings.TrimSuffix(" by "+who.Description, " by "))
		}
		switch {
		case problem == "":
		case a.optional:
			fmt.Fprintf(r.errs, "warning: %s\n", cfg.WithFileKeyNames(problem+"; the server would start without "+a.name))
		case certain:
			return errors.New(problem)
		default:
			fmt.Fprintf(r.errs, "warning: %s\n", cfg.WithFileKeyNames(problem))
		}
	}
	return nil
}

// isUnbindable reports whether a listen error means that the port is privileged, or that this machine lacks the
// address. It ignores a missing quorum address of a static ensemble, which package connectivity reports.
func isUnbindable(cfg *config.Config, a listenAddress, err error) bool {
	return errors.Is(err, syscall.EACCES) || errors.Is(err, syscall.EADDRNOTAVAIL) && (a.name != quorumPortName || cfg.Gather.Enabled())
}

// tryListen returns the error of listening at the address, or nil if the address is optional. It binds the port only
// briefly, and a server that starts at the same moment waits for the port.
func tryListen(ctx context.Context, a listenAddress) error {
	if a.optional {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(a.host, strconv.Itoa(a.port)))
	if err == nil {
		_ = l.Close() // the listener has accepted no connection
	}
	return err
}
