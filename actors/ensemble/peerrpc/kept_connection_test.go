package peerrpc

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/actortest/deadport"
	"troupe/wire/peermsg"
)

// repeat sends requests of some kinds, and checks whether they are granted.
func (s *testServer) repeat(t *testing.T, times int, want bool, kinds ...string) {
	t.Helper()
	for i := range times {
		for _, kind := range kinds {
			if got := s.isGranted(t, kind); got != want {
				t.Fatalf("%s %d is granted: %t, want %t", kind, i, got, want)
			}
		}
	}
}

func TestPeriodicRequests_ShareOneConnectionUntilANewOneIsAskedFor(t *testing.T) {
	caller, callee := linkedPair(t, memberHost, secret(t, "one"))
	caller.repeat(t, 1000, true, "query", "credentials") // more bytes than an untrusted connection may send
	_, err := caller.Query(t.Context(), 2, aQuery, true)
	require.NoError(t, err)
	caller.repeat(t, 3, true, "query")
	if n := callee.accepted.Load(); n != 2 {
		t.Errorf("%d connections, want 2", n)
	}
	wait.Until(t, "the first connection is closed", func() bool { return callee.port.Stats().Open == 1 })
}

func TestPeriodicRequests_WorkWithAReleaseThatKeepsNoConnection(t *testing.T) {
	caller, callee := linkedPair(t, memberHost, secret(t, "one"))
	callee.closesAtOnce.Store(true)
	caller.repeat(t, 5, true, "query", "query", "credentials")
}

func TestKeptConnection_DoesNotCarryARevokedSecretPastItsLink(t *testing.T) {
	for _, side := range []string{"caller", "callee"} {
		var current atomic.Pointer[quorumport.Security]
		current.Store(new(secret(t, "one")))
		caller, callee := linkedPair(t, memberHost, quorumport.RotatingSecurity(func() quorumport.Security { return *current.Load() }))
		caller.Dialer.Security = *current.Load()
		caller.repeat(t, 2, true, "query")
		current.Store(new(secret(t, "two")))
		if side == "caller" {
			caller.LinkDown(2)
		} else {
			callee.LinkDown(1)
		}
		caller.repeat(t, 1, false, "credentials", "query")
		wait.Until(t, "the "+side+" closes the connection", func() bool { return callee.port.Stats().Open == 0 })
	}
}

func TestKeptConnection_IsOnePerLinkAndOnlyForPeriodicRequests(t *testing.T) {
	caller, callee := linkedPair(t, memberHost, quorumport.AuthByAddress())
	open := func(query peermsg.NodeInfo) (c *clientConn, isKept bool) {
		c, _, err := caller.open(t.Context(), caller.Address(2), query.Pack(), time.Minute)
		require.NoError(t, err)
		t.Cleanup(c.discard)
		_, err = c.exchange(t.Context(), query.Pack())
		return c, err == nil
	}
	if _, isKept := open(peermsg.NodeInfo{ProcessID: 99, SplitBrainInfo: aQuery.SplitBrainInfo}); isKept {
		t.Error("the connection of a process without a link is kept")
	}
	open(aQuery)
	c, isKept := open(aQuery)
	wait.Until(t, "only the second connection is open", func() bool { return isKept && callee.port.Stats().Open == 1 })
	if _, err := c.exchange(t.Context(), newRequest(peermsg.NodeInfo{BackupTunnel: true})); err == nil {
		t.Error("a kept connection becomes a tunnel")
	}
}

func (s *testServer) wantFailure(t *testing.T, want string) {
	t.Helper()
	if got := strings.Join(s.Failures(), "\n"); !strings.Contains(got, want) || (got == "") != (want == "") {
		t.Errorf("failures = %q, want %q", got, want)
	}
}

func TestFailures_AreReportedWhileTheyLast(t *testing.T) {
	caller, callee := linkedPair(t, memberHost, quorumport.AuthByAddress())
	caller.peerAddress.Store(deadport.Closed(t))
	caller.repeat(t, maxFailedQueries-1, false, "query")
	caller.wantFailure(t, "")
	caller.repeat(t, 1, false, "query")
	caller.wantFailure(t, "connection refused")
	caller.peerAddress.Store(callee.port.Addr().String())
	caller.repeat(t, 1, true, "query")
	caller.wantFailure(t, "")
}

func TestFailures_NameASourceAddressThatThePeerRefuses(t *testing.T) {
	caller, _ := linkedPair(t, memberHost, quorumport.AuthByAddress())
	caller.Dialer.LocalAddress = otherHost
	for range maxFailedComparisons {
		caller.repeat(t, 1, true, "query")
		caller.repeat(t, 1, false, "credentials")
	}
	caller.wantFailure(t, otherHost)
	caller.LinkDown(2)
	caller.wantFailure(t, "")
}
