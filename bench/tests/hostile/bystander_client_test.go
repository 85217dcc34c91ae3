//go:build integration

package hostile

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/wire"
	"troupe/wire/client"
)

// bystander is a well-behaved client that alternates set and get during an attack. It runs in its own process, so that
// the attackers' goroutines do not delay it.
type bystander struct {
	orders  io.Writer
	answers *json.Decoder
	control *bystander // see maxSlowdown; may be nil
}

// bystanderReport is the well-behaved client's reply to each command from the test.
type bystanderReport struct {
	Session wire.SessionID
	Rounds  int
	P99     time.Duration // latency of sets and gets since the last reset; 0 if there were none
	Err     string        // the error that stopped the client
}

// Commands to the process of the well-behaved client, one per line.
const (
	tell   = "tell"
	forget = "forget"
)

// newBystander starts a well-behaved client that connects to an address.
func newBystander(t *testing.T, addr string) *bystander {
	t.Helper()
	orders, answers := startHelperProcess(t, bystanderEnv+"="+addr)
	n := &bystander{orders: orders, answers: json.NewDecoder(answers)}
	if a := n.order(t, tell); a.Err != "" {
		t.Fatalf("the well-behaved client failed: %s", a.Err)
	}
	return n
}

func (n *bystander) order(t *testing.T, word string) (a bystanderReport) {
	t.Helper()
	if _, err := fmt.Fprintln(n.orders, word); err != nil {
		t.Fatal(err)
	}
	if err := n.answers.Decode(&a); err != nil {
		t.Fatal(err)
	}
	return a
}

// roundCounts are the rounds that a well-behaved client and its control have completed.
type roundCounts struct{ own, control int }

func (n *bystander) countRounds(t *testing.T) roundCounts {
	t.Helper()
	counts := roundCounts{own: n.order(t, tell).Rounds}
	if n.control != nil {
		counts.control = n.control.order(t, tell).Rounds
	}
	return counts
}

// check verifies that the well-behaved client has had no error and is making progress.
func (n *bystander) check(t *testing.T) {
	t.Helper()
	was := n.order(t, tell).Rounds
	wait.NoError(t, func() error {
		a := n.order(t, tell)
		if a.Err != "" {
			t.Errorf("the well-behaved client failed after %d rounds: %s", a.Rounds, a.Err)
		} else if a.Rounds < was+2 {
			return fmt.Errorf("the well-behaved client is stuck at %d rounds", was)
		}
		return nil
	})
}

// bystanderProcess is the state of the well-behaved client inside its own process.
type bystanderProcess struct {
	conn *client.Conn

	mu    sync.Mutex
	now   bystanderReport
	times []time.Duration
}

// runBystander is the main function of the well-behaved client's process. It sends requests until the connection ends,
// and answers commands until stdin closes.
func runBystander(addr string) {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	var l bystanderProcess
	var err error
	l.conn, err = dial(ctx, addr)
	if err == nil {
		l.now.Session = l.conn.SessionID()
		_, err = l.conn.Create(ctx, "/neighbour", nil, wire.OpenACL, wire.ModePersistent)
	}
	go l.work(err)
	answers := json.NewEncoder(os.Stdout)
	for orders := bufio.NewScanner(os.Stdin); orders.Scan(); {
		if answers.Encode(l.obey(orders.Text())) != nil {
			return
		}
	}
}

func (l *bystanderProcess) work(err error) {
	for err == nil {
		err = l.round()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.now.Err = err.Error()
}

func (l *bystanderProcess) obey(word string) bystanderReport {
	l.mu.Lock()
	defer l.mu.Unlock()
	if word == forget {
		l.times = nil
	}
	l.now.P99 = 0
	if len(l.times) > 0 {
		sorted := slices.Sorted(slices.Values(l.times))
		l.now.P99 = sorted[len(sorted)*99/100]
	}
	return l.now
}

// round sets a value and verifies that a get returns it.
func (l *bystanderProcess) round() error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	want := fmt.Sprint(l.now.Rounds)
	begun := time.Now()
	if _, err := l.conn.Set(ctx, "/neighbour", []byte(want), int32(l.now.Rounds)); err != nil {
		return err
	}
	set := time.Now()
	data, _, err := l.conn.Get(ctx, "/neighbour", false)
	if err != nil {
		return err
	}
	if string(data) != want {
		return fmt.Errorf("%q was set and %q is got", want, data)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.times = append(l.times, set.Sub(begun), time.Since(set))
	l.now.Rounds++
	return nil
}
