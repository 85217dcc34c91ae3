package peerrpc

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/actortest/deadport"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// The kernel would pick neither of these as a source address.
const memberHost, otherHost = "127.0.0.2", "127.0.0.3"

func TestRequests_AreGrantedToExactlyTheseCallers(t *testing.T) {
	none, shared, signed := quorumport.AuthByAddress(), secret(t, "one"), certificate(t)
	public := []string{"migration", "health", "probe", "discovery"}
	aboutUsers := []string{"credentials", "usage"}
	backup := []string{"backup tunnel"}
	byProof := []string{"admin offer", "admin claim", "side connection"}
	for name, c := range map[string]struct {
		ensemble, caller quorumport.Security
		from             string
		granted          []string // if there are any, the caller also gets byProof with the ticket or the nonce
	}{
		"plaintext, a member's host":     {none, none, memberHost, slices.Concat(public, aboutUsers, backup)},
		"plaintext, another host":        {none, none, otherHost, public},
		"the secret, a member's host":    {shared, shared, memberHost, slices.Concat(public, aboutUsers, backup)},
		"the secret, another host":       {shared, shared, otherHost, slices.Concat(public, aboutUsers, backup)},
		"a certificate, a member's host": {signed, signed, memberHost, slices.Concat(public, aboutUsers, backup)},
		"a certificate, another host":    {signed, signed, otherHost, slices.Concat(public, aboutUsers)},
		"no secret":                      {shared, none, memberHost, nil},
		"another secret":                 {shared, secret(t, "two"), memberHost, nil},
		"no certificate":                 {signed, none, memberHost, nil},
		"another CA":                     {signed, certificate(t), memberHost, nil},
	} {
		for _, hasProof := range []bool{false, true} {
			caller, callee := linkedPair(t, memberHost, c.ensemble)
			caller.Dialer.Security = c.caller
			caller.Dialer.LocalAddress = c.from
			if hasProof {
				offerTicket(caller, callee)
			} else {
				callee.LinkUp(&peermsg.Hello{Server: 1, Nonce: 5})
			}
			for _, kind := range requests {
				proves := hasProof && c.granted != nil && slices.Contains(byProof, kind.name)
				if got, want := caller.isGranted(t, kind.name), proves || slices.Contains(c.granted, kind.name); got != want {
					t.Errorf("%s, with ticket and nonce: %t: %s is granted: %t, want %t", name, hasProof, kind.name, got, want)
				}
			}
		}
	}
}

func TestQuery_TellsNoStrangerAboutTheObservers(t *testing.T) {
	for name, c := range map[string]struct {
		security quorumport.Security
		from     string
		want     bool
	}{
		"plaintext, a member's host": {quorumport.AuthByAddress(), memberHost, true},
		"plaintext, another host":    {quorumport.AuthByAddress(), otherHost, false},
		"the secret, another host":   {secret(t, "one"), otherHost, true},
	} {
		caller, callee := linkedPair(t, memberHost, c.security)
		caller.Dialer.LocalAddress = c.from
		callee.Handle(func(h *Handlers) {
			h.Probe = func(Caller) peermsg.NodeInfo {
				return peermsg.NodeInfo{Observers: map[wire.ServerID]peermsg.ServerDetails{4: {Release: "1.2.3"}}}
			}
		})
		response, err := caller.Query(t.Context(), 2, aQuery, false)
		require.NoError(t, err)
		if got := response.Observers != nil; got != c.want {
			t.Errorf("%s: is told: %t, want %t", name, got, c.want)
		}
	}
}

func TestAdminTicket_CanBeClaimedOnlyOnce(t *testing.T) {
	caller, callee := linkedPair(t, memberHost, quorumport.AuthByAddress())
	offerTicket(callee)
	for i, want := range []bool{true, false} {
		if got := caller.isGranted(t, "admin claim"); got != want {
			t.Errorf("claim %d: granted = %v, want %v", i+1, got, want)
		}
	}
}

func TestRequests_AreRefusedWhileTheServerStarts(t *testing.T) {
	caller, callee := linkedPair(t, memberHost, quorumport.AuthByAddress())
	callee.Handle(func(h *Handlers) { *h = Handlers{} })
	callee.LinkDown(1)
	for _, kind := range requests {
		if caller.isGranted(t, kind.name) {
			t.Errorf("%s is granted without a handler", kind.name)
		}
	}
}

func TestRequests_IsolatedServerClaimsNoRole(t *testing.T) {
	caller, callee := linkedPair(t, memberHost, quorumport.AuthByAddress())
	callee.isolated.Store(true)
	for kind, want := range map[string]bool{"probe": false, "query": false, "discovery": false, "health": true} {
		if got := caller.isGranted(t, kind); got != want {
			t.Errorf("%s is granted: %t, want %t", kind, got, want)
		}
	}
}

func TestRequests_TryEveryAddress(t *testing.T) {
	caller, callee := linkedPair(t, memberHost, secret(t, "one"))
	_, foreign := linkedPair(t, memberHost, secret(t, "two"))
	caller.peerAddress.Store(deadport.Closed(t) + "|" + foreign.port.Addr().String() + "|" + callee.port.Addr().String())
	for _, kind := range []string{"usage", "query", "side connection", "backup tunnel"} {
		if !caller.isGranted(t, kind) {
			t.Errorf("%s fails", kind)
		}
	}
	if response, err := caller.RelayAdmin(t.Context(), 1, 2, anAdminRequest); string(response.Body) != "body" {
		t.Errorf("the relay returns %+v, %v", response, err)
	}
}

func TestRequests_CallerThatTimesOutIsNotReportedAsRejected(t *testing.T) {
	caller, callee := linkedPair(t, memberHost, secret(t, "one"))
	c, err := caller.Dialer.Dial(t.Context(), quorumport.Target{Address: caller.Address(2)})
	require.NoError(t, err)
	require.NoError(t, c.SetDeadline(time.Unix(1, 0)))
	if _, err := c.Write([]byte("{}")); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("write: got %v, want a timeout", err)
	}
	require.NoError(t, c.Close())
	wait.Until(t, "the connection has ended", func() bool { return callee.port.Stats().Open == 0 })
	if n := callee.port.Stats().Rejected; n != 0 {
		t.Errorf("%d connections are rejected, want none", n)
	}
}

// Each file in testdata has a request and its response, as released servers send them, and never changes.
func TestGolden_RequestsAndResponsesKeepTheirBytes(t *testing.T) {
	for kind := range senders {
		t.Run(kind, func(t *testing.T) {
			want, err := os.ReadFile("testdata/" + strings.ReplaceAll(kind, " ", "_") + ".txt")
			require.NoError(t, err)
			caller, callee := linkedPair(t, "127.0.0.1", quorumport.AuthByAddress())
			offerTicket(caller, callee)
			address, recorded := recordOne(t, caller.Address(2))
			caller.peerAddress.Store(address)
			if !caller.isGranted(t, kind) {
				t.Fatal("the request fails")
			}
			caller.LinkDown(2)
			if got := <-recorded; got != string(want) {
				t.Errorf("got\n%s\nwant\n%s", got, want)
			}
		})
	}
}

// recordOne forwards one connection to a server, and yields the bytes of both directions once the caller has closed it.
func recordOne(t *testing.T, server string) (address string, recorded <-chan string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, l.Close()) })
	far, err := net.Dial("tcp", server)
	require.NoError(t, err)
	result := make(chan string, 1)
	go func() {
		var request, response bytes.Buffer // an error shows as missing bytes
		var copying sync.WaitGroup
		if near, err := l.Accept(); err == nil {
			defer near.Close()
			copying.Go(func() { _, _ = io.Copy(near, io.TeeReader(far, &response)) })
			_, _ = io.Copy(far, io.TeeReader(near, &request))
		}
		_ = far.Close()
		copying.Wait()
		result <- request.String() + "--\n" + response.String()
	}()
	return l.Addr().String(), result
}
