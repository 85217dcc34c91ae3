//go:build integration

package stock_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/wire"
	zkclient "troupe/wire/client"
)

// situation is something hard that happens to all clients of the matrix. Where one sleeps, the time is the situation.
type situation struct {
	name        string
	run         func(*matrix, *testing.T)
	inGate      bool   // the short matrix includes it
	disconnects bool   // clients may lose their connections and writes, but not their sessions
	troupeOnly  string // what Apache ZooKeeper lacks for it
}

var situations = []situation{
	{name: "idle with large requests", run: (*matrix).idleWithLargeRequests, inGate: true},
	{name: "rate limited", run: (*matrix).rateLimited, inGate: true, troupeOnly: "rate limits"},
	{name: "beside a flood", run: (*matrix).besideFlood},
	{name: "memory at 85 percent", run: (*matrix).memoryNearlyFull, inGate: true, troupeOnly: "memory threshold"},
	{name: "burst of events", run: (*matrix).burstOfEvents, inGate: true},
	{name: "paused process", run: (*matrix).pausedProcess, disconnects: true},
	{name: "long pause with a long timeout", run: (*matrix).longPause},
	{name: "failover", run: (*matrix).failover, inGate: true, disconnects: true},
	{name: "rolling restart", run: (*matrix).rollingRestart, disconnects: true},
}

// pick returns the first value for the short matrix, and the second for the full one.
func (m *matrix) pick(short, full int) int {
	if m.full {
		return full
	}
	return short
}

func (m *matrix) idleWithLargeRequests(t *testing.T) {
	for _, size := range []int{200_000, 20_000, 900_000}[:m.pick(1, 3)] {
		time.Sleep(matrixTimeout * 28 / 100) // a little less than most clients wait before they ping
		m.each(t, func(d *driver) error { return d.write(size, 1) })
	}
}

func (m *matrix) rateLimited(t *testing.T) {
	const limit, unitBytes = 20, 4096
	path := filepath.Join(m.preferred.Dir, "zoo.cfg")
	config, err := os.ReadFile(path)
	require.NoError(t, err)
	reload := func(extra string) {
		reloads := m.logCount(t, "config_reloaded")
		require.NoError(t, os.WriteFile(path, append(config, extra...), 0o600))
		require.NoError(t, m.preferred.Signal(syscall.SIGHUP))
		wait.Until(t, "the server has reloaded its configuration", func() bool { return m.logCount(t, "config_reloaded") > reloads })
	}
	reload(fmt.Sprintf("\nfairness.limit.*=%d\n", limit))
	defer reload("")
	m.each(t, func(d *driver) error {
		// At the limit, the second large write would wait for longer than some clients do, and so would a ping behind the backlog.
		err := d.write(11*limit*unitBytes, 2)
		if err == nil && m.full {
			err = d.write(100, 25*limit)
		}
		return err
	})
	if m.metric(t, "client_throttled_ms") == 0 {
		t.Error("no client was throttled")
	}
}

// logCount returns how often a code occurs in the log of the preferred server.
func (m *matrix) logCount(t *testing.T, code string) int {
	log, err := os.ReadFile(m.preferred.LogPath)
	require.NoError(t, err)
	return strings.Count(string(log), code)
}

// metric returns a value of the preferred server's mntr.
func (m *matrix) metric(t *testing.T, name string) int {
	text, err := m.preferred.FourLetterWord(wait.Context(t), "mntr")
	require.NoError(t, err)
	match := regexp.MustCompile(`(?m)^zk_` + name + `\t(\d+)$`).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("mntr has no %s:\n%s", name, text)
	}
	value, err := strconv.Atoi(match[1])
	require.NoError(t, err)
	return value
}

func (m *matrix) besideFlood(t *testing.T) {
	m.apply(t, []wire.Request{createOp("/flood", make([]byte, 10_000)), createOp("/flood/written", nil)})
	ctx, stop := context.WithCancel(t.Context())
	var flooders sync.WaitGroup
	defer flooders.Wait()
	defer stop()
	for i := range 20 {
		c, err := zkclient.Dial(wait.Context(t), m.credentials.clientOptions(m.here))
		require.NoError(t, err)
		request := []wire.Request{&wire.GetData{Path: "/flood"}, &wire.SetData{Path: "/flood/written", Data: make([]byte, 1000), Version: -1}}[i%2]
		flooders.Go(func() {
			defer c.Abandon()
			for inFlight := make(chan struct{}, 100); ctx.Err() == nil; {
				inFlight <- struct{}{}
				if err := c.Go(request, func(zkclient.Reply) { <-inFlight }); err != nil {
					t.Errorf("the flooding client failed: %v", err)
					return
				}
			}
		})
	}
	for range 5 {
		m.changeCache(t, 20)
		m.each(t, func(d *driver) error { return errors.Join(d.write(100, 50), d.write(100_000, 2)) })
	}
}

// memoryNearlyFull gives the recursive caches a large, steady set of watches. Then another client's data fills the memory.
func (m *matrix) memoryNearlyFull(t *testing.T) {
	var creates, deletes []wire.Request
	add := func(path string, data []byte) wire.Request {
		deletes = append(deletes, &wire.Delete{Path: path, Version: -1})
		return createOp(path, data)
	}
	creates = append(creates, add("/cache/providers", nil), add("/data", nil))
	for i := range 20 {
		creates = append(creates, add(fmt.Sprint("/cache/providers/", i), nil))
	}
	const providers = 4000
	for i := range providers {
		creates = append(creates, add(fmt.Sprintf("/cache/providers/%d/%d%s", i%20, i, strings.Repeat("&parameter=value", 120)), nil))
	}
	for chunk := range slices.Chunk(creates, 400) {
		m.apply(t, chunk)
	}
	watches := 0
	for _, d := range m.drivers {
		if slices.Contains([]string{"TreeCache", oldKazoo, currentKazoo}, d.name) { // they watch the data and the children of each znode
			watches += 2 * providers
		}
	}
	// A cache that still grows when the memory is nearly full is rightly evicted.
	// Python's caches take long on a busy machine, so only a lack of progress fails the test.
	for count := 0; count <= watches; {
		before := count
		wait.Until(t, fmt.Sprintf("the caches have more than %d of their %d watches", before, watches), func() bool {
			count = m.metric(t, "watch_count")
			return count > before
		})
	}

	c := clienttest.Dial(t, m.credentials.clientOptions(m.here))
	value := make([]byte, 500_000)
	used := func() int { // the metric changes only with a garbage collection, which rejected writes bring about
		for range 10 {
			if _, err := c.Set(wait.Context(t), "/missing", value, -1); !errors.Is(err, wire.NoNode) {
				t.Fatalf("set = %v, want NoNode", err)
			}
		}
		return m.metric(t, "memory_needed_percent")
	}
	for percent := used(); percent < 85; percent = used() {
		for range max(1, (82-percent)/3) {
			_, err := c.Do(wait.Context(t), add(fmt.Sprint("/data/", len(deletes)), value))
			require.NoError(t, err)
		}
	}
	for range m.pick(2, 10) {
		time.Sleep(time.Second) // the server checks its memory once a second
		m.changeCache(t, 10)
		for _, d := range m.drivers {
			m.awaitCache(t, d)
		}
	}
	t.Logf("memory is at %d %%", m.metric(t, "memory_needed_percent"))
	slices.Reverse(deletes)
	for chunk := range slices.Chunk(deletes, 400) {
		m.apply(t, chunk)
	}
	wait.Until(t, "the memory is free again", func() bool { return used() < 60 })
}

func (m *matrix) burstOfEvents(t *testing.T) {
	m.changeCache(t, m.pick(300, 2000))
	for _, d := range m.drivers {
		m.awaitCache(t, d)
	}
	m.changeCache(t, 0)
	java := m.drivers[0]
	m.expectEvents(t, java, burstPath, m.pick(150_000, 300_000), func() {})
}

// expectEvents fires events for the Java driver's recursive watch, calls then, and waits until all have arrived.
func (m *matrix) expectEvents(t *testing.T, java *driver, path string, events int, then func()) {
	m.apply(t, slices.Repeat([]wire.Request{&wire.SetData{Path: path, Version: -1}}, events))
	then()
	wait.Succeeds(t, "the recursive watch gets every event", func() error {
		got, err := java.ask("events")
		require.NoError(t, err)
		if got != strconv.Itoa(events) {
			return fmt.Errorf("%s of %d events have arrived", got, events)
		}
		return nil
	})
}

const burstPath = "/burst/segment-of-an-ordinary-length__000001__20260101T0000Z"

func (m *matrix) pausedProcess(t *testing.T) {
	m.each(t, func(d *driver) error { return d.process.Signal(syscall.SIGSTOP) })
	resume := time.After(matrixTimeout / 4)
	m.changeCache(t, 500)
	<-resume
	m.each(t, func(d *driver) error { return d.process.Signal(syscall.SIGCONT) })
	m.writeDuring(t, func() {})
}

// pausedUser is the user of the driver that longPause starts.
const pausedUser = "paused"

// longPause pauses a Java client for longer than a server waits by default, with more output pending than its socket holds.
func (m *matrix) longPause(t *testing.T) {
	path := burstPath + strings.Repeat("x", 1900)
	m.apply(t, []wire.Request{createOp(path, nil)})
	d := m.startCheckedDriver(t, m.kinds[0], pausedUser, 100, 2*time.Minute)
	m.awaitCache(t, d)
	require.NoError(t, d.process.Signal(syscall.SIGSTOP))
	m.expectEvents(t, d, path, 10_000, func() {
		time.Sleep(36 * time.Second)
		require.NoError(t, d.process.Signal(syscall.SIGCONT))
	})
	if counts, violations := d.wire.take(); counts.connections != 1 || len(violations) > 0 {
		t.Errorf("%d connections and the violations %q, want one connection and none", counts.connections, violations)
	}
}

// writeDuring lets all clients write until a fault is over, and then until one more write has succeeded.
func (m *matrix) writeDuring(t *testing.T, fault func()) {
	var over atomic.Bool
	var writers sync.WaitGroup
	writers.Go(func() {
		m.each(t, func(d *driver) error {
			for deadline := time.Now().Add(5 * waitTimeout); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
				last, before := over.Load(), d.successful
				if err := d.write(100, 3); err != nil || last && d.successful > before {
					return err
				}
			}
			return errors.New("no write succeeds any more")
		})
	})
	defer writers.Wait()
	defer over.Store(true)
	fault()
}

func (m *matrix) failover(t *testing.T) {
	m.writeDuring(t, func() {
		leader, err := m.Leader(wait.Context(t))
		require.NoError(t, err)
		m.restart(t, m.Servers[leader], m.Servers[leader].Kill)
	})
}

func (m *matrix) rollingRestart(t *testing.T) {
	m.writeDuring(t, func() {
		for _, s := range m.Servers {
			m.restart(t, s, func() error { return s.Stop(wait.Context(t)) })
		}
	})
}

// restart stops a server, changes the cached znodes through the others, and starts the server again.
func (m *matrix) restart(t *testing.T, s *servers.Server, stop func() error) {
	require.NoError(t, stop())
	wait.Until(t, "the other servers serve", func() bool {
		return len(m.Followers(wait.Context(t))) == 1 && len(m.ResponsiveServersInMode(wait.Context(t), "leader")) == 1
	})
	m.changeCache(t, 10)
	require.NoError(t, s.Restart(wait.Context(t)))
}
