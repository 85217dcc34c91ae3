package cmdtest

import (
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/wire"
	"troupe/wire/client"
)

// Ipv6ACL is an ACL with an IPv6 entry, which the old release refuses. Upgrade tests use it to see whether the new
// cluster version is active.
var Ipv6ACL = append([]wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "ip", ID: "::1"}}}, wire.OpenACL...)

// StartLoad starts clients that write continuously. Their sessions last until the end of the test.
func StartLoad(t *testing.T, o clients.Options) *clients.Load {
	t.Helper()
	o.Root, o.ThinkTime = "/w", time.Millisecond // leaves some CPU time for starting servers
	l, err := clients.Start(wait.WithTimeout(t, Timeout), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Abandon)
	return l
}

// StopLoad stops the clients' writes, but keeps their sessions open.
func StopLoad(t *testing.T, l *clients.Load) {
	t.Helper()
	if err := l.Stop(); err != nil {
		t.Error(err)
	}
}

// NewACLCreates returns the number of a writer's acknowledged creates with ipv6ACL.
func NewACLCreates(w *clients.Writer) (n int) {
	for _, e := range w.RequestLog() {
		if e.Acknowledged() && w.UsesRejectableACL(e) {
			n++
		}
	}
	return n
}

// HasWrites checks that a server's tree is consistent with the requests and replies that the load clients have
// recorded.
func HasWrites(t *testing.T, server string, accounts map[string]clients.RequestLog) {
	t.Helper()
	ctx := wait.WithTimeout(t, Timeout)
	c, err := client.Dial(ctx, OptionsOf(server))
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
