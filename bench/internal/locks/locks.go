// Package locks measures the lock recipe: how fast the lock passes through queues of different lengths, and how long the
// next waiter takes to be granted the lock after a holder is killed. Every waiter has a session of its own.
package locks

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"troupe/actors/sys/subprocess"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/servers"
	"troupe/wire/recipe"
)

// Options configure the benchmark.
type Options struct {
	runner.Options
	Servers        int
	Waiters        []int         // the lengths of the queue
	Handovers      int           // the minimum number of handovers for each length in each round
	SessionTimeout time.Duration // of the holder that is killed
}

// Defaults returns the default options of "troupe bench locks".
func Defaults() Options {
	return Options{Options: runner.Defaults(defaultTargets, 3), Servers: 3, Waiters: []int{10, 100, 1000}, Handovers: 2000,
		SessionTimeout: recipe.DefaultSessionTimeout}
}

var defaultTargets = []string{string(servers.Troupe), string(servers.Apache)}

// Report holds the results.
type Report struct {
	report.Header
	Servers              int      `json:"servers"`
	JVMHeap              string   `json:"heap"`
	SessionTimeoutMillis int64    `json:"sessionTimeoutMs"`
	Samples              []Sample `json:"samples"`
}

// Sample is one round with one length of the queue. A handover lasts from one grant to the next.
type Sample struct {
	Target             string  `json:"target"`
	Waiters            int     `json:"waiters"`
	HandoversPerSecond float64 `json:"handoversPerSecond"`
	MedianMillis       float64 `json:"handoverP50Ms"`
	P99Millis          float64 `json:"handoverP99Ms"`
	// KillToGrantSeconds is measured only with the longest queue.
	KillToGrantSeconds float64 `json:"killToGrantSeconds,omitempty"`
}

const lockPath = "/bench-lock"

// Run starts each target's servers in each round, and measures them.
func Run(ctx context.Context, o Options) (*Report, error) {
	var wrong report.OptionErrors
	o.Validate(&wrong, runner.ZabTargets)
	wrong.CheckRange("servers", o.Servers, 1, 9)
	wrong.CheckRange("handovers", o.Handovers, 1, 1_000_000)
	wrong.CheckRange("number of queue lengths", len(o.Waiters), 1, 100)
	for _, waiters := range o.Waiters {
		wrong.CheckRange("waiters", waiters, 1, 20_000)
	}
	if o.SessionTimeout <= 0 || len(o.Targets) == 0 {
		wrong = append(wrong, errors.New("want a positive --session-timeout, and at least one target"))
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	r := &Report{Servers: o.Servers, JVMHeap: o.JVMHeap, SessionTimeoutMillis: o.SessionTimeout.Milliseconds()}
	err := o.Options.Run(ctx, &r.Header, func() error {
		return o.AlternateTargets(len(o.Targets), func(round, target int) error {
			samples, err := o.measureTarget(ctx, o.Targets[target], round)
			r.Samples = append(r.Samples, samples...)
			return err
		})
	})
	return r, err
}

func (o *Options) measureTarget(ctx context.Context, target string, round int) (samples []Sample, err error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Minute)
	defer cancel()
	ensemble, err := servers.StartServers(ctx, o.Spec(target, filepath.Join(o.Dir, fmt.Sprint(target, "-", round))), o.Servers)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, ensemble.Kill(), ensemble.CheckNoAlarm()) }()
	// All sessions are open for every length of the queue, so that only the queue differs.
	var clients []*recipe.Client
	defer func() {
		for _, c := range clients {
			_ = c.Close(ctx) // the servers are killed next
		}
	}()
	for range slices.Max(o.Waiters) + 1 {
		c, err := recipe.Connect(ctx, ensemble.Addrs(), recipe.WithSessionTimeout(40*time.Second))
		if err != nil {
			return nil, err
		}
		clients = append(clients, c)
	}
	if _, err := o.measureHandovers(ctx, clients[:min(len(clients), 101)]); err != nil { // warms up the JVM
		return nil, err
	}
	for _, waiters := range o.Waiters {
		sample, err := o.measureHandovers(ctx, clients[:waiters+1])
		if err == nil && waiters == len(clients)-1 {
			sample.KillToGrantSeconds, err = o.measureKill(ctx, ensemble.Addrs(), clients[:waiters])
		}
		if err != nil {
			return nil, fmt.Errorf("%s with %d waiters: %w", target, waiters, err)
		}
		sample.Target = target
		samples = append(samples, sample)
		if err := o.Progressf("%s, round %d, %d waiters: %.0f handovers per second", target, round+1, waiters, sample.HandoversPerSecond); err != nil {
			return nil, err
		}
	}
	return samples, nil
}

// measureHandovers fills the queue behind the first client, and lets the lock pass through it, as often as o.Handovers needs.
func (o *Options) measureHandovers(ctx context.Context, clients []*recipe.Client) (Sample, error) {
	var millis []float64
	var total time.Duration
	for len(millis) < o.Handovers {
		first, err := clients[0].Lock(ctx, lockPath)
		if err != nil {
			return Sample{}, err
		}
		previous, grants, err := passThrough(ctx, clients[1:], func() error { return first.Unlock(ctx) })
		if err != nil {
			return Sample{}, err
		}
		for _, granted := range grants {
			millis, total = append(millis, report.Millis(granted.Sub(previous))), total+granted.Sub(previous)
			previous = granted
		}
	}
	return Sample{Waiters: len(clients) - 1, HandoversPerSecond: float64(len(millis)) / total.Seconds(),
		MedianMillis: report.Median(millis), P99Millis: report.Percentile(millis, 99)}, nil
}

// passThrough queues the clients behind the present holder, and calls endHolder. Each client releases the lock as soon as
// it is granted. It returns when endHolder was called, and the times of the grants in order.
func passThrough(ctx context.Context, clients []*recipe.Client, endHolder func() error) (ended time.Time, grants []time.Time, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	grants = make([]time.Time, len(clients))
	var waiters sync.WaitGroup
	for i, c := range clients {
		queued := make(chan struct{})
		waiters.Go(func() {
			lock, err := c.Lock(ctx, lockPath, recipe.WithWaitListener(func(int) { close(queued) }))
			grants[i] = time.Now()
			if err == nil {
				err = lock.Unlock(ctx)
			}
			if err != nil {
				cancel(err)
			}
		})
		select {
		case <-queued:
		case <-ctx.Done():
		}
	}
	ended = time.Now()
	if err := endHolder(); err != nil {
		cancel(err)
	}
	waiters.Wait()
	slices.SortFunc(grants, time.Time.Compare)
	return ended, grants, context.Cause(ctx)
}

// measureKill kills a "troupe lock" process that holds the lock, and returns the seconds until the next grant.
func (o *Options) measureKill(ctx context.Context, addresses string, clients []*recipe.Client) (seconds float64, err error) {
	output, stdout, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer output.Close()
	cmd := exec.Command(o.Binary, "lock", "--server", addresses, "--session-timeout", o.SessionTimeout.String(), lockPath,
		"--", "sh", "-c", "echo held; exec sleep 86400")
	cmd.Stdout, cmd.Stderr = stdout, stdout
	holder, err := subprocess.Spawn(cmd)
	if err := errors.Join(err, stdout.Close()); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, holder.Kill()) }()
	if line, _ := bufio.NewReader(output).ReadString('\n'); line != "held\n" { // an error leaves the line incomplete
		return 0, fmt.Errorf("the holder has not started: %q", line)
	}
	killed, grants, err := passThrough(ctx, clients, func() error { return holder.Signal(syscall.SIGKILL) })
	if err != nil {
		return 0, err
	}
	return grants[0].Sub(killed).Seconds(), nil
}

// Document returns the medians of the rounds as a table.
func (r *Report) Document() *report.Document {
	var b report.Document
	b.Paragraph(r.Summary(r.JVMHeap))
	b.Paragraphf("%d servers. The holder that is killed has a session timeout of %v.",
		r.Servers, time.Duration(r.SessionTimeoutMillis)*time.Millisecond)
	b.Header("target", "waiters", "handovers per second", "handover p50, ms", "p99, ms", "kill -9 to next grant, s")
	for i, first := range r.Samples {
		sameRow := func(s Sample) bool { return s.Target == first.Target && s.Waiters == first.Waiters }
		if slices.IndexFunc(r.Samples, sameRow) < i {
			continue
		}
		rounds := slices.DeleteFunc(slices.Clone(r.Samples), func(s Sample) bool { return !sameRow(s) })
		median := func(format string, metric func(*Sample) float64) string {
			if value := report.Median(report.Collect(rounds, metric)); value > 0 {
				return fmt.Sprintf(format, value)
			}
			return ""
		}
		b.Row(first.Target, fmt.Sprint(first.Waiters),
			median("%.0f", func(s *Sample) float64 { return s.HandoversPerSecond }),
			median("%.2f", func(s *Sample) float64 { return s.MedianMillis }),
			median("%.2f", func(s *Sample) float64 { return s.P99Millis }),
			median("%.1f", func(s *Sample) float64 { return s.KillToGrantSeconds }))
	}
	return &b
}
