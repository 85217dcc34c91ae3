package quorumport

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"troupe/actors/ensemble/resolver"
	"troupe/wire"
)

// testPort is a Port that does not listen. Its server 2 has the host name somebody.example.
type testPort struct {
	Port
	hasServer3 atomic.Bool
}

func (p *testPort) addServer3() {
	p.hasServer3.Store(true)
	p.PeersChanged()
}

// withResolver returns a port whose DNS queries use connections from dial.
func withResolver(t *testing.T, dial func(ctx context.Context) (net.Conn, error)) *testPort {
	p := &testPort{done: t.Context()}
	p.memberHosts.port = &p.Port
	p.o.Resolver = resolver.New(resolver.Options{Dial: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }})
	t.Cleanup(p.o.Resolver.Close)
	p.o.PeerAddresses = func() map[wire.ServerID]string {
		all := map[wire.ServerID]string{2: "somebody.example:1"}
		if p.hasServer3.Load() {
			all[3] = "127.0.0.9:1"
		}
		return all
	}
	return p
}

// TestKnownHosts_IncludeServerAddedDuringDNSLookup: a new server's address is recognized at once, even if a DNS lookup
// was in progress when the server was added.
func TestKnownHosts_IncludeServerAddedDuringDNSLookup(t *testing.T) {
	begun, added := make(chan struct{}), make(chan struct{})
	begin := sync.OnceFunc(func() { close(begun) })
	p := withResolver(t, func(context.Context) (net.Conn, error) {
		begin()
		<-added
		return nil, syscall.ECONNREFUSED
	})
	_, done := p.memberHosts.lookup()
	<-begun
	p.addServer3()
	close(added)
	<-done
	if !p.memberHosts.isMemberIP(netip.MustParseAddr("127.0.0.9"), true) {
		t.Error("the address of the new server is unknown")
	}
}

// TestKnownHosts_LookupCompletesDespiteMembershipChanges: a caller gets a result although the membership changes during every lookup.
func TestKnownHosts_LookupCompletesDespiteMembershipChanges(t *testing.T) {
	var p *testPort
	p = withResolver(t, func(context.Context) (net.Conn, error) {
		p.addServer3()
		return nil, syscall.ECONNREFUSED
	})
	known := make(chan bool, 1)
	go func() { known <- p.memberHosts.isMemberIP(netip.MustParseAddr("127.0.0.9"), true) }()
	if !<-known {
		t.Error("the address of server 3 is unknown")
	}
}
