package link

import (
	"context"

	"troupe/actors/ensemble/resolver"
	"troupe/wire/peermsg"
)

// DiscoveryClient sends discovery requests from a process that does not listen at a quorum port.
type DiscoveryClient struct{ network *Network }

// NewDiscoveryClient returns a client that authenticates as a server would. The caller closes the resolver.
func NewDiscoveryClient(security Security, r *resolver.Resolver) DiscoveryClient {
	return DiscoveryClient{&Network{o: NetworkOptions{Security: security, Resolver: r, helloTimeout: defaultHelloTimeout}}}
}

// ExchangeNodeInfo is like Network.ExchangeNodeInfo.
func (c DiscoveryClient) ExchangeNodeInfo(ctx context.Context, address string, info peermsg.NodeInfo) (peermsg.NodeInfo, error) {
	return c.network.ExchangeNodeInfo(ctx, address, info)
}

// Resolver returns the client's resolver.
func (c DiscoveryClient) Resolver() *resolver.Resolver { return c.network.Resolver() }
