package link

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// OnUsage sets the function that tells other members what this server's clients use. Its result is JSON, or nil if the
// server can't tell now.
func (n *Network) OnUsage(f func() json.RawMessage) { n.onUsage.Store(&f) }

// usageFor returns the answer to a request for the usage. That names users and paths, so only those get it who could also
// open a link.
func (n *Network) usageFor(caller net.Addr) json.RawMessage {
	from, err := netip.ParseAddrPort(caller.String())
	if f := n.onUsage.Load(); f != nil && (n.o.Security.authenticates() || err == nil && n.names.has(from.Addr(), true)) {
		return (*f)()
	}
	return nil
}

// AskUsage returns the result of a member's OnUsage function.
func (n *Network) AskUsage(ctx context.Context, id wire.ServerID) (_ json.RawMessage, err error) {
	for address := range strings.SplitSeq(n.address(id), "|") {
		var answer peermsg.NodeInfo
		// A release that does not know UsageRequest must not take this for a server that wants to join.
		if answer, err = n.ExchangeNodeInfo(ctx, address, peermsg.NodeInfo{HealthCheck: true, UsageRequest: true}); err != nil {
			continue
		}
		if answer.Usage == nil {
			return nil, errors.New("the server does not serve clients, or does not know this server's address, or runs an earlier release")
		}
		return answer.Usage, nil
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, errors.New("the server has not answered in time")
	}
	return nil, err
}
