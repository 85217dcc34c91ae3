package full

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// TestLeak_RefusesOnlyTheClientThatLeaksWatchesOrEphemerals lets one connection add watches or ephemerals until the
// server refuses it.
func TestLeak_RefusesOnlyTheClientThatLeaksWatchesOrEphemerals(t *testing.T) {
	const limit = 128 // memory limit, in MiB
	padding := strings.Repeat("x", 400)
	for resource, leak := range map[string]func(path string) wire.Request{
		"watches": func(path string) wire.Request { return &wire.Exists{Path: path, Watch: true} },
		"ephemerals": func(path string) wire.Request {
			return &wire.Create{Kind: wire.OpCreate, Path: path, ACL: wire.OpenACL, Mode: wire.ModeEphemeral}
		},
	} {
		t.Run(resource, func(t *testing.T) {
			e, err := servers.StartServers(t.Context(), servers.ServerSpec{Kind: servers.Troupe, Dir: t.TempDir() + "/server.1", Binary: memoryLimitWrapper(t, limit)}, 1)
			if err != nil {
				t.Fatal(err)
			}
			s := e.Servers[0]
			t.Cleanup(func() { _ = s.Kill() }) // the error is irrelevant once the test has ended
			killIfOverLimit(t, s, limit)
			leaker, other := dial(t, s.Addr), dial(t, s.Addr)
			var refused atomic.Int64
			for round := 0; refused.Load() < 20_000 && leaker.Err() == nil; round++ {
				var replies sync.WaitGroup
				for i := range 1000 {
					replies.Add(1)
					if leaker.Go(leak(fmt.Sprintf("/%d-%d%s", round, i, padding)), func(r client.Reply) {
						if errors.Is(r.Err(), wire.SystemError) {
							refused.Add(1)
						}
						replies.Done()
					}) != nil {
						replies.Done()
					}
				}
				replies.Wait()
				path := fmt.Sprint("/other-", round)
				_, err := other.Create(t.Context(), path, nil, wire.OpenACL, wire.ModeEphemeral)
				if err == nil {
					_, _, err = other.Get(t.Context(), path, true)
				}
				if err != nil || round > 2000 {
					t.Fatalf("bystander's request after %d leaked %s: %v; want success, and the leak refused within 2000 rounds", 1000*round, resource, err)
				}
			}
			awaitLogTexts(t, e, `"holder":"127.0.0.1","resource":"`+resource+`"`)
		})
	}
}
