package quorumport

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"troupe/actors/ensemble/resolver"
)

type fixedCache string

func (c fixedCache) Load() (string, error) { return string(c), nil }
func (fixedCache) Save(string) error       { return nil }

// A server retries its start after a DNSError.
func TestListen_BlamesDNSIfTheCachedAddressIsOutdated(t *testing.T) {
	down := func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("DNS is down") }
	system := net.DefaultResolver
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: down}
	defer func() { net.DefaultResolver = system }()
	r := resolver.New(resolver.Options{Dial: down, CacheStore: fixedCache("host zk1.test 203.0.113.7\n")})
	defer r.Close()

	_, err := Listen(Options{Self: 1, Bind: "zk1.test:0", Resolver: r})
	if !errors.As(err, new(*net.DNSError)) || strings.Contains(err.Error(), "myid") || !strings.Contains(err.Error(), "203.0.113.7") {
		t.Errorf("got %v, want a DNS error that names the cached address, and not myid", err)
	}
}
