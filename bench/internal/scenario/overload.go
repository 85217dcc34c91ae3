package scenario

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"troupe/actors/sys/subprocess"
	"troupe/bench/internal/report"
	"troupe/bench/internal/scenario/greedy"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// Each application has a loopback address of its own, so that the servers can tell them apart.
const (
	greedyAddress = "127.0.0.2"
	quietAddress  = "127.0.0.3"
)

const (
	quietInterval = 10 * time.Millisecond // time between two reads, and between two writes, of the low-rate client
	quietTimeout  = 10 * time.Second      // latencies are capped at this value
)

// runOverload measures the latency of a low-rate client while each greedy load runs, and how two saturating clients share
// the servers' throughput.
func runOverload(ctx context.Context, w *RunEnv) (results []Result, err error) {
	w.injectsFaults = true // a greedy client may be evicted
	if err := w.warmUpJVM(ctx); err != nil {
		return nil, err
	}
	c, err := client.Dial(ctx, client.Options{Servers: w.Addrs, Dial: greedy.Dialer(greedyAddress)})
	if err != nil {
		return nil, fmt.Errorf("connect from %s, which has to be an address of this machine: %w", greedyAddress, err)
	}
	for _, q := range append(greedy.SetupRequests(), &wire.Create{Kind: wire.OpCreate, Path: "/quiet", ACL: wire.OpenACL}) {
		if _, err = c.Do(ctx, q); err != nil {
			break
		}
	}
	if err = errors.Join(err, c.Close(ctx)); err != nil {
		return nil, err
	}
	for _, l := range greedy.SaturatingWorkloads {
		if name := l.Name + "-share"; w.wantsLoad(name) {
			share, err := w.measureFairShare(ctx, l.Name)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			results = append(results, Result{name + ": 10 connections beside 200", "%", 100 * share})
		}
	}
	for _, l := range greedy.Workloads {
		if w.wantsLoad(l.Name) {
			more, err := w.latencyUnderLoad(ctx, l)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", l.Name, err)
			}
			results = append(results, more...)
		}
	}
	return results, nil
}

// OverloadKinds returns the names of the loads that the "overload" scenario can run.
func OverloadKinds() (names []string) {
	for _, l := range greedy.SaturatingWorkloads {
		names = append(names, l.Name+"-share")
	}
	for _, l := range greedy.Workloads {
		names = append(names, l.Name)
	}
	return names
}

func (w *RunEnv) wantsLoad(name string) bool {
	return len(w.OverloadKinds) == 0 || slices.Contains(w.OverloadKinds, name)
}

// measureFairShare runs the same saturating load from two applications, one with 10 connections and one with 200. It returns the
// smaller application's fraction of all completed operations.
func (w *RunEnv) measureFairShare(ctx context.Context, load string) (share float64, err error) {
	small, err := w.spawn(load, 10, quietAddress, w.Addrs[:1])
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, small.stop()) }()
	addrs := w.Addrs
	if load == "reads" { // reads are served locally, so the two applications compete only if they use the same server
		addrs = addrs[:1]
	}
	large, err := w.spawn(load, 200, greedyAddress, addrs)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, large.stop()) }()
	rates, err := w.measureDuring(ctx, func() error { return servers.Sleep(ctx, w.Duration/4) }, small, large)
	if err != nil {
		return 0, err
	}
	return rates[0] / max(rates[0]+rates[1], 1), nil
}

// latencyUnderLoad measures the p99 read and write latency of a low-rate client while a greedy load runs, and that load's
// throughput.
func (w *RunEnv) latencyUnderLoad(ctx context.Context, l greedy.Workload) (results []Result, err error) {
	requests := []wire.Request{&wire.GetData{Path: "/quiet"}, &wire.SetData{Path: "/quiet", Data: []byte("x"), Version: -1}}
	conns := make([]*client.Conn, len(requests))
	for i := range conns {
		o := client.Options{Servers: w.Addrs[:1], Dial: greedy.Dialer(quietAddress), SessionTimeout: 30 * time.Second}
		conns[i], err = client.Dial(ctx, o)
		if err != nil {
			return nil, err
		}
		defer conns[i].Abandon()
	}
	if err := awaitNoWrites(ctx, conns[1]); err != nil {
		return nil, err
	}
	app, err := w.spawn(l.Name, l.Sessions, greedyAddress, w.Addrs)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, app.stop()) }()
	p99, errs := make([]time.Duration, len(conns)), make([]error, len(conns))
	rates, err := w.measureDuring(ctx, func() error {
		var both sync.WaitGroup
		for i := range conns {
			both.Go(func() { p99[i], errs[i] = lowRateP99(ctx, conns[i], requests[i], w.Duration/4) })
		}
		both.Wait()
		return errors.Join(errs...)
	}, app)
	if err != nil {
		return nil, err
	}
	return []Result{{l.Name + ": quiet reads, p99", "ms", report.Millis(p99[0])}, {l.Name + ": quiet writes, p99", "ms", report.Millis(p99[1])},
		{l.Name + ": greedy throughput", "1/s", rates[0]}}, nil
}

// awaitNoWrites waits until nothing is written any more. The requests that the previous application has left in its sockets would
// otherwise count as part of the next load.
func awaitNoWrites(ctx context.Context, c *client.Conn) error {
	const pause, maxPauses = 200 * time.Millisecond, 100
	for range maxPauses {
		before := c.LastZxid()
		if err := servers.Sleep(ctx, pause); err != nil {
			return err
		}
		if _, err := c.Do(ctx, &wire.Exists{Path: "/quiet"}); err != nil || c.LastZxid() == before {
			return err
		}
	}
	return nil
}

// measureDuring waits for the applications to warm up, calls the given function, and returns each application's operations per
// second during that call.
func (w *RunEnv) measureDuring(ctx context.Context, measure func() error, apps ...*loadProcess) ([]float64, error) {
	rates := make([]float64, len(apps))
	count := func(sign float64) error {
		for i, a := range apps {
			n, err := a.operations()
			if err != nil {
				return err
			}
			rates[i] += sign * n
		}
		return nil
	}
	if err := errors.Join(servers.Sleep(ctx, min(w.Duration/10, time.Second)), count(-1)); err != nil {
		return nil, err
	}
	began := time.Now()
	if err := errors.Join(measure(), count(1)); err != nil {
		return nil, err
	}
	for i := range rates {
		rates[i] /= time.Since(began).Seconds()
	}
	return rates, nil
}

// lowRateP99 runs the low-rate client: it repeats a request on a fixed schedule, and returns the p99 latency. Latency counts
// from the time at which a request was due, so that a stall counts for all the requests that it holds up.
func lowRateP99(ctx context.Context, c *client.Conn, q wire.Request, length time.Duration) (p99 time.Duration, err error) {
	n, began := max(int(length/quietInterval), 1), time.Now()
	type result struct {
		took time.Duration
		err  error
	}
	results := make(chan result, n)
	for i := range n {
		due := began.Add(time.Duration(i) * quietInterval)
		if err := servers.Sleep(ctx, time.Until(due)); err != nil {
			return 0, err
		}
		if err := c.Go(q, func(r client.Reply) { results <- result{time.Since(due), r.Err()} }); err != nil {
			return 0, err
		}
	}
	took, late := slices.Repeat([]time.Duration{quietTimeout}, n), time.After(quietTimeout)
collect:
	for i := range took {
		select {
		case r := <-results:
			took[i] = min(r.took, quietTimeout)
			if r.err != nil {
				return 0, fmt.Errorf("the quiet client: %w", r.err)
			}
		case <-late:
			break collect
		}
	}
	slices.Sort(took)
	return took[n*99/100], nil
}

// loadProcess is a process that runs a greedy load.
type loadProcess struct {
	child    *subprocess.Child
	ask, out *os.File
	answers  *bufio.Reader
}

// spawn starts an application, and returns when its sessions are connected.
func (w *RunEnv) spawn(load string, sessions int, from string, addrs []string) (*loadProcess, error) {
	stdin, ask, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdin.Close() // the child has a descriptor of its own
	out, stdout, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, ask.Close())
	}
	cmd := exec.Command(w.ChildProcessBinary, "bench", greedy.Command, load, strconv.Itoa(sessions), from, strings.Join(addrs, ","))
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, os.Stderr
	cmd.Env = append(os.Environ(), fmt.Sprint("GOMAXPROCS=", max(runtime.NumCPU()/2, 1))) // use at most half of the CPUs, to leave the rest to the servers
	child, err := subprocess.Spawn(cmd)
	if err = errors.Join(err, stdout.Close()); err != nil {
		return nil, errors.Join(err, ask.Close(), out.Close())
	}
	a := &loadProcess{child, ask, out, bufio.NewReader(out)}
	if _, err := a.read(); err != nil {
		return nil, errors.Join(err, a.stop())
	}
	return a, nil
}

// operations returns how many operations have succeeded so far.
func (a *loadProcess) operations() (float64, error) {
	if _, err := a.ask.WriteString("\n"); err != nil {
		return 0, fmt.Errorf("the greedy client has ended: %w", err)
	}
	return a.read()
}

func (a *loadProcess) read() (n float64, err error) {
	if _, err = fmt.Fscanln(a.answers, &n); err != nil {
		return 0, fmt.Errorf("the greedy client has ended: %w", err)
	}
	return n, nil
}

func (a *loadProcess) stop() error { return errors.Join(a.child.Kill(), a.ask.Close(), a.out.Close()) }
