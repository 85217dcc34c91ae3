package link

import (
	"context"
	"net"
	"net/netip"
	"strings"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// CredentialsHandler answers the questions of a blind comparison, which are keyed by the kind of credentials.
type CredentialsHandler func(caller netip.Addr, questions map[string][]byte) (answers map[string][]byte)

// SetCredentialsHandler makes this server compare its credentials with members that ask.
func (n *Network) SetCredentialsHandler(f CredentialsHandler) { n.onCredentials.Store(&f) }

// answerCredentials returns nil unless the caller has authenticated or connects from a member's address.
func (n *Network) answerCredentials(caller net.Addr, questions map[string][]byte) map[string][]byte {
	f := n.onCredentials.Load()
	from, err := netip.ParseAddrPort(caller.String())
	if f == nil || err != nil {
		return nil
	}
	if !n.o.Security.authenticates() && !n.memberHosts.isMemberIP(from.Addr(), true) {
		return nil
	}
	return (*f)(from.Addr(), questions)
}

// AskCredentials sends questions to a member's CredentialsHandler. Release 0.6.0 and earlier give no answers.
func (n *Network) AskCredentials(ctx context.Context, id wire.ServerID, questions map[string][]byte) (answers map[string][]byte, err error) {
	for address := range strings.SplitSeq(n.address(id), "|") {
		var answer peermsg.NodeInfo
		// HealthCheck keeps earlier releases from taking the message for a request to join.
		answer, err = n.ExchangeNodeInfo(ctx, address, peermsg.NodeInfo{HealthCheck: true, Credentials: questions})
		if err == nil {
			return answer.Credentials, nil
		}
	}
	return nil, err
}
