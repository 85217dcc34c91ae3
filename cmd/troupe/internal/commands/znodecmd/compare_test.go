//go:build integration

package znodecmd

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/relay"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// Reads are pipelined. Sequential requests would take minutes over a link with 20 ms of latency.
func TestCompare_PipelinesReads(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	c, ctx := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)), wait.WithTimeout(t, cmdtest.Timeout)
	var err error
	const parents, kids = 5, 999
	for p := range parents {
		for k := range kids {
			if k == 0 {
				_, err = c.Create(ctx, fmt.Sprintf("/%d", p), nil, wire.OpenACL, wire.ModePersistent)
			}
			if err != nil {
				t.Fatal(err)
			}
			if err = c.Go(&wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/%d/%d", p, k), Data: []byte("data"), ACL: wire.OpenACL},
				func(client.Reply) {}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := c.Close(ctx); err != nil {
		t.Fatal(err)
	}
	far, delays := slowProxy(t, s.Addr, 20*time.Millisecond)
	status, out, errs := cmdtest.Run(t, "compare", far, s.Addr)
	if want := fmt.Sprintf("Equal: %d znodes.", parents*(kids+1)+2); status != 0 || !strings.Contains(out, want) {
		t.Errorf("status %d, %s%s, want %s", status, out, errs, want)
	}
	if n := delays.Load(); n > parents*kids/10 {
		t.Errorf("the comparison took %d network round trips, want at most %d", n, parents*kids/10)
	}
}

// slowProxy returns the address of a proxy that delays each chunk of the server's replies, and a counter of the delayed
// chunks.
func slowProxy(t *testing.T, to string, by time.Duration) (addr string, delays *atomic.Int64) {
	t.Helper()
	delays = new(atomic.Int64)
	slow := func([]byte) bool {
		delays.Add(1)
		time.Sleep(by)
		return true
	}
	proxy, err := relay.Start(to, func() relay.Route { return relay.Route{Back: relay.Direction{Inspect: slow}} })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { proxy.Close() })
	return proxy.Addr().String(), delays
}

// The health report prints a comparison with an address, to be run on that server's machine.
func TestCompare_UsesTheLocalServersCredentialsOnlyAtItsAddress(t *testing.T) {
	lines := cmdtest.JaasLines(t, "admin.enableServer=false", "sessionRequireClientSASLAuth=true")
	local, other := cmdtest.Foreground(t, lines...), cmdtest.Foreground(t, lines...)
	t.Setenv("TROUPE_CONFIG", cmdtest.ConfigOf(local))
	cmdtest.Expect(t, 0, "Equal", "compare", cmdtest.ConfigOf(local), local.Addr)
	cmdtest.Expect(t, 1, other.Addr, "compare", local.Addr, other.Addr)
}
