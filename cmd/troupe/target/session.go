package target

import (
	"context"
	"errors"
	"fmt"

	"troupe/cmd/troupe/output"
	"troupe/wire/client"
)

// SessionOptions returns the options of a session, and the credentials that it has to add with addAuth. With a zoo.cfg, the
// session may use any member, and the server's own certificate and SASL users serve if the user has given none.
func (t *Target) SessionOptions(ctx context.Context) (o client.Options, addAuth []string, err error) {
	switch {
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
	return all, nil
}
