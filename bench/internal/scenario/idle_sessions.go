package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	idleTimeout  = 10 * time.Second // session timeout; the clients ping automatically
	idleTimeouts = 3                // the sessions are left idle for this many session timeouts
)

// sessions opens many sessions at once, measures their memory, leaves them idle, and counts those that have lost
// their connection.
func sessions(ctx context.Context, w *RunEnv) (results []Result, err error) {
	empty, err := w.residentBytes(ctx)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	all, err := loadgen.Connect(ctx, w.Sessions, w.Addrs, client.Options{SessionTimeout: idleTimeout})
	defer func() { err = errors.Join(err, loadgen.CloseAll(ctx, all)) }()
	if err != nil {
		return nil, err
	}
	stormed := time.Since(began)
	full, err := w.residentBytes(ctx)
	if err != nil {
		return nil, err
	}
	if err := servers.Sleep(ctx, time.Until(began.Add(stormed+idleTimeouts*all[0].SessionTimeout()))); err != nil {
		return nil, err
	}
	lost := 0
	var open []*client.Conn
	for _, c := range all {
		select {
		case <-c.Done():
			lost++
		default:
			open = append(open, c)
		}
	}
	if err := loadgen.SendOnAll(ctx, open, func(int) wire.Request { return &wire.Exists{Path: "/"} }); err != nil {
		return nil, fmt.Errorf("read over the open connections: %w", err)
	}
	name := func(what string) string { return fmt.Sprintf("%d sessions: %s", w.Sessions, what) }
	return []Result{
		{name("until all are connected"), "ms", report.Millis(stormed)},
		{name("memory of each"), "KiB", float64(full-empty) / float64(w.Sessions) / 1024},
		{name(fmt.Sprintf("lost within %d timeouts", idleTimeouts)), "sessions", float64(lost)},
	}, nil
}

// residentBytes is the resident memory of all servers together once it is stable, in bytes.
func (w *RunEnv) residentBytes(ctx context.Context) (sum int64, err error) {
	for _, s := range w.Servers {
		rss, err := load.StableRSS(ctx, s, w.StableMemoryTimeout)
		if err != nil {
			return 0, err
		}
		sum += rss
	}
	return sum, nil
}
