// Package loadgen is the load generator of all benchmarks.
//
//	OpenAll, Connect, CloseAll, SendOnAll  open and close many clients, spread over the servers
//	Measure, Execute                        sessions that send scripts of requests, each with several outstanding
//	StartWorkers, WorkerGroup               clients that repeat a function, which may send several requests
//	KeyChooser, ValueGenerator              the znodes and the data that requests use
//
// In Measure, each session's requests, counters and histogram belong to the goroutine that reads its connection. In
// an open loop, one pacer goroutine schedules the requests of all sessions, and a lock guards what it shares with the
// readers.
package loadgen

import (
	"context"
	"errors"
	"slices"
	"sync"

	"troupe/wire"
	"troupe/wire/client"
)

// maxParallelDials is how many clients are opened or closed at the same time.
const maxParallelDials = 100

// Client is a connection or a session that the load generator can close.
type Client interface{ Close(context.Context) error }

// OpenAll opens n clients. open gets the servers' addresses, rotated so that clients spread over the servers. If some
// fail, OpenAll returns the open clients and the errors.
func OpenAll[C Client](n int, addrs []string, open func(i int, addrs []string) (C, error)) ([]C, error) {
	all, errs := make([]C, n), make([]error, n)
	parallel(n, func(i int) {
		first := i % len(addrs)
		all[i], errs[i] = open(i, slices.Concat(addrs[first:], addrs[:first]))
	})
	if errors.Join(errs...) == nil {
		return all, nil
	}
	var opened []C
	for i, c := range all {
		if errs[i] == nil {
			opened = append(opened, c)
		}
	}
	return opened, errors.Join(errs...)
}

// Connect opens n connections, spread over the servers.
func Connect(ctx context.Context, n int, addrs []string, o client.Options) ([]*client.Conn, error) {
	return OpenAll(n, addrs, func(_ int, addrs []string) (*client.Conn, error) {
		own := o
		own.Servers = addrs[:1]
		return client.Dial(ctx, own)
	})
}

// CloseAll closes clients in parallel.
func CloseAll[C Client](ctx context.Context, all []C) error {
	errs := make([]error, len(all))
	parallel(len(all), func(i int) { errs[i] = all[i].Close(ctx) })
	return errors.Join(errs...)
}

// parallel calls the function once for each index from 0 to n-1, with at most maxParallelDials calls at a time.
func parallel(n int, do func(i int)) {
	var all sync.WaitGroup
	for first := range min(n, maxParallelDials) {
		all.Go(func() {
			for i := first; i < n; i += maxParallelDials {
				do(i)
			}
		})
	}
	all.Wait()
}

// SendOnAll sends a request on every connection and waits for all replies.
func SendOnAll(ctx context.Context, conns []*client.Conn, request func(i int) wire.Request) error {
	replies := make(chan error, len(conns))
	for i, c := range conns {
		if err := c.Go(request(i), func(r client.Reply) { replies <- r.Err() }); err != nil {
			return err
		}
	}
	for range conns {
		select {
		case err := <-replies:
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
