//go:build integration

package takeover

import (
	"bytes"
	"fmt"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/wire"
	"troupe/wire/client"
)

// settings apply to ZooKeeper and to Troupe. Sessions live long enough for a slow machine to switch servers.
var settings = []string{"maxSessionTimeout=60000", "admin.enableServer=false", "DigestAuthenticationProvider.superDigest=" + superDigest}

// saslProvider lets Apache's server take ACLs of a scheme that Troupe does not know.
const saslProvider = "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"

// fixture is the data that clients have written to a server.
type fixture struct {
	*site
	liveSession *client.Session // a session that stays connected, and owns an ephemeral
	next        string          // the name of the next sequential znode below /seq
}

// fill creates every kind of data that a server stores. The two flags say whether this ZooKeeper version supports
// containers and TTL znodes.
func (s *site) fill(containers, ttl bool) *fixture {
	s.Helper()
	f := &fixture{site: s}
	c := s.dial(client.Options{})
	create := func(path string, data []byte, acl []wire.ACL, mode wire.CreateMode) string {
		s.Helper()
		name, err := c.Create(wait.WithTimeout(s.T, waitTimeout), path, data, acl, mode)
		require.NoError(s.T, err)
		return name
	}
	mine := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: superDigest}}, {Perms: wire.PermRead, ID: wire.ID{Scheme: "ip", ID: "10.0.0.1"}}}
	create("/seq", nil, wire.OpenACL, wire.ModePersistent)
	var last string
	for range 5 {
		last = create("/seq/n-", []byte("x"), wire.OpenACL, wire.ModePersistentSequential)
	}
	require.NoError(s.T, c.Delete(wait.WithTimeout(s.T, waitTimeout), last, -1))
	f.next = "/seq/n-0000000005"
	create("/large", bytes.Repeat([]byte("large "), 160_000), mine, wire.ModePersistent)
	create("/sasl", []byte("kept"), []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: "somebody"}}}, wire.ModePersistent)
	for i := range 4 {
		_, err := c.Set(wait.WithTimeout(s.T, waitTimeout), "/large", fmt.Appendf(nil, "now %d", i), int32(i))
		require.NoError(s.T, err)
	}
	_, err := c.SetACL(wait.WithTimeout(s.T, waitTimeout), "/seq", mine, 0)
	require.NoError(s.T, err)
	create("/quota", nil, wire.OpenACL, wire.ModePersistent)
	create("/zookeeper/quota/quota", nil, wire.OpenACL, wire.ModePersistent)
	create("/zookeeper/quota/quota/zookeeper_limits", []byte("count=5,bytes=1000"), wire.OpenACL, wire.ModePersistent)
	create("/zookeeper/quota/quota/zookeeper_stats", []byte("count=0,bytes=0"), wire.OpenACL, wire.ModePersistent)
	create("/quota/one", []byte("12345"), wire.OpenACL, wire.ModePersistent)
	_, err = c.Multi(wait.WithTimeout(s.T, waitTimeout), &wire.Create{Kind: wire.OpCreate, Path: "/multi", ACL: wire.OpenACL},
		&wire.Create{Kind: wire.OpCreate, Path: "/multi/a", ACL: wire.OpenACL},
		&wire.SetData{Path: "/multi", Data: []byte("set"), Version: 0}, &wire.Delete{Path: "/multi/a", Version: -1})
	require.NoError(s.T, err)
	if _, err := c.Multi(wait.WithTimeout(s.T, waitTimeout), &wire.Create{Kind: wire.OpCreate, Path: "/never", ACL: wire.OpenACL},
		&wire.Delete{Path: "/none", Version: -1}); err == nil {
		s.Fatal("a multi that must fail has succeeded")
	}
	if containers {
		create("/container", nil, wire.OpenACL, wire.ModeContainer)
		create("/container/child", nil, wire.OpenACL, wire.ModePersistent)
	}
	if ttl {
		_, _, err := c.CreateTTL(wait.WithTimeout(s.T, waitTimeout), "/ttl", []byte("t"), wire.OpenACL, wire.ModeTTL, time.Hour)
		require.NoError(s.T, err)
	}
	require.NoError(s.T, c.Close(wait.WithTimeout(s.T, waitTimeout)))
	// While Apache's server starts, it may accept a connection and never answer it.
	f.liveSession, err = client.Open(client.Options{Servers: []string{s.Addr}, SessionTimeout: time.Minute, ConnectTimeout: 3 * time.Second,
		RetryPause: 20 * time.Millisecond}, nil)
	require.NoError(s.T, err)
	s.Cleanup(f.liveSession.Abandon)
	_, err = f.liveSession.Create(wait.WithTimeout(s.T, waitTimeout), "/ephemeral", []byte("mine"), wire.OpenACL, wire.ModeEphemeral)
	require.NoError(s.T, err)
	return f
}

// session returns the id of the fixture's long-lived session.
func (f *fixture) session() wire.SessionID {
	f.Helper()
	conn, err := f.liveSession.Wait(wait.WithTimeout(f.T, waitTimeout))
	require.NoError(f.T, err)
	return conn.SessionID()
}

// load starts writers. The returned function stops them, and returns the acknowledged values.
func (s *site) load(clients int) (stop func() map[string]string) {
	end, acked, all := make(chan struct{}), sync.Map{}, sync.WaitGroup{}
	for i := range clients {
		c := s.dial(client.Options{})
		all.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-end:
					return
				default:
				}
				path, value := fmt.Sprintf("/load-%d-%d", i, n%300), fmt.Sprint(n)
				var err error
				switch {
				case n < 300:
					_, err = c.Create(s.Context(), path, []byte(value), wire.OpenACL, wire.ModePersistent)
				case n%7 == 0:
					acked.Delete(path) // the znode may be deleted even if the reply is lost
					if err = c.Delete(s.Context(), path, -1); err == nil {
						_, err = c.Create(s.Context(), path, []byte(value), wire.OpenACL, wire.ModePersistent)
					}
				default:
					_, err = c.Set(s.Context(), path, []byte(value), -1)
				}
				if err != nil {
					return // the server was killed
				}
				acked.Store(path, value)
			}
		})
	}
	return func() map[string]string {
		close(end)
		all.Wait()
		told := make(map[string]string)
		acked.Range(func(path, value any) bool { told[path.(string)] = value.(string); return true })
		return told
	}
}

// realServers marks a test with real servers as parallel, and skips it in short mode.
func realServers(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
}
