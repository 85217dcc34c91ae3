package main

import (
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/wire"
	"troupe/wire/client"
)

// ipv6ACL is an ACL with an IPv6 entry, which the old release refuses. Upgrade tests use it to see whether the new
// cluster version is active.
var ipv6ACL = append([]wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "ip", ID: "::1"}}}, wire.OpenACL...)

// startLoad starts clients that write continuously. Their sessions last until the end of the test.
func startLoad(t *testing.T, o clients.Options) *clients.Load {
	t.Helper()
	o.Root, o.ThinkTime = "/w", time.Millisecond // leaves some CPU time for starting servers
	l, err := clients.Start(wait.WithTimeout(t, testTimeout), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Abandon)
	return l
}

// stopLoad stops the clients' writes, but keeps their sessions open.
func stopLoad(t *testing.T, l *clients.Load) {
	t.Helper()
	if err := l.Stop(); err != nil {
		t.Error(err)
	}
}

// newACLCreates returns the number of a writer's acknowledged creates with ipv6ACL.
func newACLCreates(w *clients.Writer) (n int) {
	for _, e := range w.RequestLog() {
		if e.Acknowledged() && w.UsesRejectableACL(e) {
			n++
		}
	}
	return n
}

// hasWrites checks that a server's tree is consistent with the requests and replies that the load clients have
// recorded.
func hasWrites(t *testing.T, server string, accounts map[string]clients.RequestLog) {
	t.Helper()
	ctx := wait.WithTimeout(t, testTimeout)
	c, err := client.Dial(ctx, optionsOf(server))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	tree, err := clients.ReadTree(ctx, c, "/")
	if err != nil {
		t.Fatal(err)
	}
	for _, complaint := range checks.CheckWrites(accounts, tree) {
		t.Errorf("%s: %s", server, complaint)
	}
}
