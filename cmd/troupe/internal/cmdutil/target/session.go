package target

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire/client"
	"troupe/wire/probe"
)

// SessionOptions returns the options of a session, and the credentials that it has to add with addAuth. With a zoo.cfg, the
// session may use any member, and the server's own certificate and SASL users serve if the user has given none.
func (t *Target) SessionOptions(ctx context.Context) (o client.Options, addAuth []string, err error) {
	switch {
	case t.adminURL != "" && t.Connection.Context() != nil:
		o, addAuth = t.ID.ClientOptions()
		o.Servers = t.Connection.Context().Addresses
	case t.adminURL != "":
		o, addAuth = t.ID.ClientOptions()
		o.Servers, err = t.clientAddresses(ctx)
	case t.server != "":
		o, addAuth = t.ID.ClientOptions()
		o.Servers = t.Servers
	default:
		o, addAuth, err = t.memberSessionOptions()
	}
	if t.AppliesChroot {
		o.Chroot = t.Chroot
	}
	o.FallbackDelay = client.RecommendedFallbackDelay
	return o, addAuth, err
}

func (t *Target) memberSessionOptions() (o client.Options, addAuth []string, err error) {
	if t.AvoidsPlaintextPorts() && t.Config.Secure.Port == 0 {
		return o, nil, output.Usagef("TLS was requested, but the zoo.cfg has no secureClientPort; give the TLS port with --server")
	}
	if _, _, err := ClientEndpoint(t.Config, true, t.ID); err != nil {
		return o, nil, fmt.Errorf("%w; give a client certificate with --tls-cert and --tls-ca", err)
	}
	o, addAuth = t.ID.ClientOptionsWithTLS(t.ProbeTLS())
	o.Servers = t.memberAddresses()
	if o.Login == nil {
		o.Login, err = SASLLogin(t.Config, true, "")
	}
	return o, addAuth, err
}

// clientAddresses returns the members' client addresses, as the target's health report has them.
func (t *Target) clientAddresses(ctx context.Context) (all []string, err error) {
	r, err := t.OwnHealth(ctx)
	if err != nil {
		return nil, err
	}
	for _, m := range r.Members {
		if m.ClientAddress != "" {
			all = append(all, m.ClientAddress)
		}
	}
	if len(all) == 0 {
		return nil, errors.New("the server does not know the members' client addresses: give them with --server")
	}
	if t.ID.TLS != nil {
		return t.tlsAddresses(ctx, all)
	}
	return all, nil
}

// tlsAddresses returns the TLS ports of the servers at these addresses. A health report names the plaintext port of a
// server that has both.
func (t *Target) tlsAddresses(ctx context.Context, reported []string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, remote.HealthTimeout)
	defer cancel()
	found, isPlaintext := make([]string, len(reported)), make([]bool, len(reported))
	var asking sync.WaitGroup
	for i, address := range reported {
		asking.Go(func() { found[i], isPlaintext[i] = t.tlsAddress(ctx, address) })
	}
	asking.Wait()
	found = slices.DeleteFunc(found, func(address string) bool { return address == "" })
	switch {
	case !slices.Contains(isPlaintext, true):
		return reported, nil // if they fail, the session says why
	case len(found) == 0:
		return nil, output.Errorf(output.Unreachable, "the members' client ports accept plaintext, but no TLS handshake with these settings: "+
			"give their TLS ports with --server, instead of --admin")
	}
	return found, nil
}

// tlsAddress returns the TLS port of the server at a client address, or "". It also reports whether that address answers
// only without TLS.
func (t *Target) tlsAddress(ctx context.Context, address string) (secure string, isPlaintext bool) {
	if _, err := probe.FourLetterWordTLS(ctx, t.ID.TLS, address, "srvr"); err == nil {
		return address, false
	}
	conf, err := probe.FourLetterWordTLS(ctx, nil, address, "conf")
	if err != nil || conf == "" || conf[0] < ' ' { // a TLS port sends nothing, or an alert
		return "", false
	}
	port := parseConf(conf)["secureClientPort"]
	if port == "" || port == "-1" {
		return "", true
	}
	host, _, _ := net.SplitHostPort(address) // cannot fail: the address has been dialed
	return net.JoinHostPort(host, port), true
}
