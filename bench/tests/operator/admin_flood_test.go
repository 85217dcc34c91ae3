//go:build integration

package operator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// floods is the first argument of the child process that floods a server. The URL and the number of requests follow.
const floods = "flood"

// TestMain sends the flood from a child process, so that the sender's work is not counted as the server's.
func TestMain(m *testing.M) {
	if len(os.Args) != 4 || os.Args[1] != floods {
		servertest.SetParallelism(4) // the tests wait about half of the time
		os.Exit(servertest.Run(m))
	}
	many, err := strconv.Atoi(os.Args[3])
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(flood(os.Args[2], many))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// TestFlood_DoesNotStarveClientsOrProbes sends many concurrent requests to the admin port, some of which never
// complete. Every complete request gets a response, if only "try again later", and ZooKeeper clients and health probes
// are served meanwhile.
func TestFlood_DoesNotStarveClientsOrProbes(t *testing.T) {
	servertest.SkipUnlessLong(t)
	const many = 1000
	s := start(t, 1, nil)[0]
	calm := measureClientLatency(t, s, 200*time.Millisecond)
	sender := exec.CommandContext(t.Context(), os.Args[0], floods, s.commands, strconv.Itoa(many))
	sender.Stderr = os.Stderr
	began, done := time.Now(), make(chan struct{})
	var said []byte
	var failed error
	go func() { defer close(done); said, failed = sender.Output() }()
	var took []time.Duration
	health, missed := http.Client{Timeout: 5 * time.Second}, 0
	for over := false; !over; {
		select {
		case <-done:
			over = true
		default:
		}
		if a, err := health.Get(s.commands + "/readyz"); err == nil {
			a.Body.Close()
			missed = 0
		} else if missed++; missed == 2 {
			t.Fatalf("health checks get no answer: %v", err)
		}
		took = append(took, measureClientLatency(t, s, 20*time.Millisecond)...)
	}
	ends := map[string]int{}
	failed = errors.Join(failed, json.Unmarshal(said, &ends))
	if failed != nil {
		t.Fatal(failed)
	}
	slices.Sort(took)
	answered := ends["200"] + ends["503"]
	t.Logf("%d requests in %v: %v; a client's write and read took %v (median) and %v at most, %v without them",
		many, time.Since(began).Round(time.Millisecond), ends, took[len(took)/2], took[len(took)-1], calm[len(calm)/2])
	if answered < (many-many/10)*99/100 || ends["200"] < answered/2 {
		t.Errorf("%d requests ended as %v; want nearly all answered, and half with 200", many, ends)
	}
}

// flood sends many requests at once, every tenth of which never completes, and counts the outcomes of the others.
func flood(url string, many int) map[string]int {
	quick, end := context.WithCancel(context.Background())
	var mu sync.Mutex
	ends := map[string]int{}
	var fast, slow sync.WaitGroup
	for i := range many {
		if i%10 == 0 {
			slow.Go(func() { slowloris(quick, url) })
			continue
		}
		fast.Go(func() {
			how := ask(url, i)
			mu.Lock()
			defer mu.Unlock()
			ends[how]++
		})
	}
	fast.Wait()
	end()
	slow.Wait()
	return ends
}

// ask sends request number i, and returns the response's status or the error.
func ask(url string, i int) string {
	paths := []string{"/commands/monitor", "/metrics", "/commands/stats", "/livez", "/console/", "/commands/watches", "/readyz", "/commands/leader"}
	c := http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}
	a, err := c.Get(url + paths[i%len(paths)])
	if err == nil {
		defer a.Body.Close()
		_, err = io.Copy(io.Discard, a.Body)
	}
	if err == nil {
		return fmt.Sprint(a.StatusCode)
	}
	for next := errors.Unwrap(err); next != nil; next = errors.Unwrap(err) {
		err = next // unwrap the error to drop the addresses
	}
	return err.Error()
}

// slowloris sends a request that never completes (slowloris), and starts another when the server closes the connection.
func slowloris(ctx context.Context, url string) {
	for ctx.Err() == nil {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", strings.TrimPrefix(url, "http://"))
		if err != nil {
			return
		}
		stop := context.AfterFunc(ctx, func() { c.Close() })
		if _, err = io.WriteString(c, "GET /metrics HTTP/1.1\r\n"); err == nil {
			_, _ = io.Copy(io.Discard, c) // blocks until the server or the test closes the connection
		}
		stop()
		_ = c.Close() // the connection may be closed already
	}
}

// measureClientLatency has a client write and read for a while, and returns the latency of each write-read pair.
func measureClientLatency(t *testing.T, s *server, during time.Duration) (took []time.Duration) {
	t.Helper()
	c := connect(t, s)
	defer c.Abandon()
	path := fmt.Sprintf("/steady-%x", uint64(c.SessionID()))
	if _, err := c.Create(t.Context(), path, nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(during); len(took) == 0 || time.Now().Before(end); time.Sleep(time.Millisecond) {
		began := time.Now()
		if _, err := c.Set(t.Context(), path, []byte("x"), -1); err != nil {
			t.Fatal(err)
		}
		if _, _, err := c.Get(t.Context(), path, false); err != nil {
			t.Fatal(err)
		}
		took = append(took, time.Since(began))
	}
	return took
}
