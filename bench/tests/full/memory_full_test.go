//go:build integration

package full

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// waitTimeout limits every wait in these tests.
const waitTimeout = time.Minute

var manyZnodes = flag.Bool("many-znodes", false, "fill higher memory limits with small znodes, which takes minutes")

// TestMemoryFull_RefusesNewDataAndRecovers fills an ensemble whose servers have different memory limits, until it
// refuses new data. All other operations must keep working, even after all servers are killed under load. New data must
// be accepted again after deletes.
func TestMemoryFull_RefusesNewDataAndRecovers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "writes_refused_memory_full", "client_memory_evicted")
	limits, value := []int{88, 96, 400}, 4096
	if *manyZnodes {
		limits, value = []int{230, 256, 600}, 100
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	e, err := servers.StartEnsemble(ctx, servers.EnsembleSpec{Kind: servers.Troupe, Dir: t.TempDir(), Servers: 3, Binary: memoryLimitWrapper(t, limits...),
		Config: []string{"peerTimeout=10000", "admin.serverPort=0"}}) // a long peerTimeout, so that a CPU-starved server is not considered dead
	if err != nil {
		t.Fatal(err)
	}
	for i, s := range e.Servers {
		t.Cleanup(func() { _ = s.Kill() }) // the error is irrelevant once the test has ended
		killIfOverLimit(t, s, limits[i])
	}
	began := time.Now()
	step := func(what string) { t.Logf("%v: %s", time.Since(began).Round(time.Millisecond), what) }
	c := dial(t, e.Addrs())
	n := fill(t, c, "/a", value, 1<<30)
	step(fmt.Sprintf("refused after %d znodes of %d bytes", n, value))
	if n < 1000 {
		t.Errorf("creates were refused after %d znodes, want at least 1000", n)
	}
	checkStillServes(ctx, t, e, value)
	checkThirdPartyClient(t, e)
	awaitLogTexts(t, e, "this server's memory is nearly full", "no quorum of servers has free memory")

	for range 2 {
		writing, answered := make(chan struct{}), new(atomic.Int64)
		go func() { // runs until the servers have stopped
			defer close(writing)
			c := c
			for i := 0; ; i++ {
				if c.Go(&wire.SetData{Path: fmt.Sprintf("/a/%d", i%n), Data: make([]byte, value), Version: -1}, func(client.Reply) { answered.Add(1) }) != nil {
					return
				}
			}
		}()
		wait.Until(t, "the servers are writing", func() bool { return answered.Load() > 2000 })
		for _, s := range e.Servers {
			if err := s.Kill(); err != nil {
				t.Fatal(err)
			}
		}
		<-writing
		if err := e.Restart(ctx); err != nil {
			t.Fatal(err)
		}
		checkStillServes(ctx, t, e, value)
		step("killed, started, and all goes on")
		c = dial(t, e.Addrs())
	}

	for i := range n / 2 {
		if err := c.Go(&wire.Delete{Path: fmt.Sprintf("/a/%d", i), Version: -1}, func(client.Reply) {}); err != nil {
			t.Fatal(err)
		}
	}
	for fill(t, c, fmt.Sprintf("/b%d", time.Now().UnixNano()), value, 100) < 100 {
		if ctx.Err() != nil {
			t.Fatal("new data are still refused after half of the data were deleted")
		}
	}
	step("half of the data deleted, new data accepted")
}

func dial(t *testing.T, addresses string) *client.Conn {
	t.Helper()
	return clienttest.Dial(t, client.Options{Servers: strings.Split(addresses, ","), SessionTimeout: waitTimeout, ConnectTimeout: waitTimeout})
}

// fill creates znodes below a path until a create is refused or the maximum is reached, and returns their number.
func fill(t *testing.T, c *client.Conn, below string, value, most int) (n int) {
	t.Helper()
	const ahead = 200
	var refused atomic.Pointer[error]
	if _, err := c.Create(t.Context(), below, nil, wire.OpenACL, wire.ModePersistent); errors.Is(err, wire.SystemError) {
		return 0
	} else if err != nil {
		t.Fatal(err)
	}
	slots, made := make(chan struct{}, ahead), atomic.Int64{}
	data := make([]byte, value)
	for i := 0; i < most && refused.Load() == nil; i++ {
		slots <- struct{}{}
		if err := c.Go(&wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("%s/%d", below, i), Data: data, ACL: wire.OpenACL}, func(r client.Reply) {
			if err := r.Err(); err != nil {
				refused.Store(&err)
			} else {
				made.Add(1)
			}
			<-slots
		}); err != nil {
			t.Fatal(err)
		}
	}
	for range ahead {
		slots <- struct{}{}
	}
	if err := refused.Load(); err != nil && !errors.Is(*err, wire.SystemError) {
		t.Fatalf("create was refused with %v, want SystemError", *err)
	}
	return int(made.Load())
}

// checkStillServes checks what must still work on a full server: new sessions, reads, same-size writes, and deletes.
func checkStillServes(ctx context.Context, t *testing.T, e *servers.Ensemble, value int) {
	t.Helper()
	for _, s := range e.Servers {
		if !s.Running() {
			t.Fatalf("server %s has exited", s.Dir)
		}
		c := dial(t, s.Addr)
		_, _, err := c.Get(ctx, "/a/7", false)
		_, err2 := c.Set(ctx, "/a/7", make([]byte, value), -1)
		names, _, err3 := c.Children(ctx, "/a", false)
		if err := errors.Join(err, err2, err3); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(c.Delete(ctx, "/a/"+slices.Max(names), -1), c.Close(ctx)); err != nil {
			t.Fatal(err)
		}
	}
}

// checkThirdPartyClient checks that a third-party client keeps its connection when a write is refused.
func checkThirdPartyClient(t *testing.T, e *servers.Ensemble) {
	t.Helper()
	c, _, err := zk.Connect([]string{e.Servers[0].Addr}, waitTimeout, zk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, _, err = c.Get("/a")
	session := c.SessionID()
	_, refused := c.Create("/stock", make([]byte, 100), 0, zk.WorldACL(zk.PermAll))
	_, _, err2 := c.Get("/a")
	if err := errors.Join(err, err2); err != nil || refused == nil || c.SessionID() != session {
		t.Errorf("go-zookeeper: create = %v, next request = %v; want a refused create and an unchanged session", refused, err)
	}
}

// awaitLogTexts waits until each of the texts appears in the log of at least one server.
func awaitLogTexts(t *testing.T, e *servers.Ensemble, texts ...string) {
	t.Helper()
	for _, text := range texts {
		wait.Until(t, "a server logs "+text, func() bool {
			return slices.ContainsFunc(e.Servers, func(s *servers.Server) bool {
				log, err := os.ReadFile(s.LogPath)
				return err == nil && strings.Contains(string(log), text)
			})
		})
	}
}
