package cmdtest

import (
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/wire/client"
)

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
