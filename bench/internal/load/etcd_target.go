package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"troupe/bench/internal/load/etcd"
)

// startEtcd starts an etcd cluster as a target.
func startEtcd(ctx context.Context, dir string, o *Options) (*target, error) {
	c, err := etcd.Start(ctx, dir, o.Servers, o.applyCPULimit)
	if err != nil {
		return nil, err
	}
	return &target{name: Etcd, addrs: c.Addrs, pids: c.Pids, stop: c.Kill, dir: dir}, nil
}

// checkEtcd refuses the options that have no equivalent for etcd.
func (o *Options) checkEtcd() error {
	for _, w := range o.Workloads {
		if _, ok := readShare(w); !ok {
			return fmt.Errorf("target %s supports the workloads get, set, create and mixed, not %s", Etcd, w)
		}
	}
	if o.TLS || o.Rate > 0 || o.BurstInterval > 0 {
		return fmt.Errorf("target %s does not support --tls, --rate or --burst", Etcd)
	}
	return nil
}

// readShare returns the percentage of reads in a workload that etcd can run.
func readShare(w Workload) (percent int, ok bool) {
	switch w {
	case Get:
		return 100, true
	case Set, Create:
		return 0, true
	}
	return w.ReadPercent()
}

// fillEtcd creates the keys, and returns when every member has them.
func (t *target) fillEtcd(ctx context.Context) error {
	return t.withEtcdClients(len(t.addrs), func(clients []*etcd.Client) error {
		const writers = 200 // so that they share fsyncs
		errs := make([]error, writers)
		var filling sync.WaitGroup
		for w := range writers {
			filling.Go(func() {
				rng := rand.New(rand.NewPCG(uint64(w), 1))
				for i := w; i < len(t.data.paths) && errs[w] == nil; i += writers {
					errs[w] = clients[0].Put(ctx, t.data.paths[i], t.data.values.Next(rng))
				}
			})
		}
		filling.Wait()
		if err := cmp.Or(errs...); err != nil {
			return err
		}
		// Send one more put to each member, which answers only after it has applied all earlier puts.
		for _, c := range clients {
			if err := c.Put(ctx, t.data.root, nil); err != nil {
				return err
			}
		}
		return nil
	})
}

// runEtcd performs one run. Each session is a gRPC connection, with one goroutine per outstanding request. A create
// is a put of a new key. Those keys are not deleted, because etcd would keep their revisions anyway.
func (t *target) runEtcd(ctx context.Context, r run) (sample Sample, err error) {
	reads, _ := readShare(r.Workload)
	rngs := make([]*rand.Rand, r.Sessions*r.Outstanding)
	for i := range rngs {
		rngs[i] = rand.New(rand.NewPCG(uint64(i), 0))
	}
	err = t.withEtcdClients(r.Sessions, func(clients []*etcd.Client) (err error) {
		sample, err = t.runWorkers(ctx, r, len(rngs), func(ctx context.Context, i int) (time.Duration, error) {
			c, rng, begun := clients[i%len(clients)], rngs[i], time.Now()
			key := t.data.paths[t.data.keys.Next(rng)]
			if r.Workload == Create {
				key = fmt.Sprintf("%s/%x", t.data.root, rand.Uint64())
			}
			var err error
			if rng.IntN(100) < reads {
				err = c.Get(ctx, key, t.data.values.Size)
			} else {
				err = c.Put(ctx, key, t.data.values.Next(rng))
			}
			return time.Since(begun), err
		})
		return err
	})
	return sample, err
}

// withEtcdClients opens n clients, spread over the members, passes them to the callback, and then closes them.
func (t *target) withEtcdClients(n int, use func([]*etcd.Client) error) (err error) {
	clients := make([]*etcd.Client, n)
	for i := range clients {
		clients[i], err = etcd.Dial(t.addrs[i%len(t.addrs)])
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, clients[i].Close()) }()
	}
	return use(clients)
}
