package scenario

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"troupe/bench/loadgen"
	"troupe/wire"
	"troupe/wire/client"
)

// latencyProbe is a set of already connected clients that measure latency during a scenario. They read and write at a fixed
// rate, whether or not earlier requests have been answered. Each server has one session that reads and one that writes.
type latencyProbe struct {
	conns   []*client.Conn
	keys    []string
	cancel  func()
	pending sync.WaitGroup // counts the sending goroutine, and each request in flight

	mu      sync.Mutex
	samples []probeSample
	err     error
}

type probeSample struct {
	sent  time.Time
	took  time.Duration
	write bool
}

// startProbe connects the probe's clients, and starts sending the given number of requests per second.
func startProbe(ctx context.Context, addrs []string, rate int) (p *latencyProbe, err error) {
	p = new(latencyProbe)
	var creates []wire.Request
	for i := range numKeys {
		p.keys = append(p.keys, fmt.Sprintf("/probe-%d", i))
		creates = append(creates, loadgen.CreateRequest(p.keys[i], nil))
	}
	if err := errors.Join(loadgen.Execute(ctx, addrs, loadgen.SourceOf(creates)), syncAll(ctx, addrs)); err != nil {
		return nil, err
	}
	p.conns, err = loadgen.Connect(ctx, 2*len(addrs), addrs, client.Options{SessionTimeout: loadgen.SessionTimeout})
	if err != nil {
		return nil, errors.Join(err, loadgen.CloseAll(ctx, p.conns))
	}
	context.AfterFunc(ctx, p.abandon) // on cancellation, drop the connections, so that stop does not wait for replies
	ctx, p.cancel = context.WithCancel(ctx)
	p.pending.Go(func() { p.send(ctx, rate) })
	return p, nil
}

func (p *latencyProbe) send(ctx context.Context, rate int) {
	ticker, began, value := time.NewTicker(time.Millisecond), time.Now(), make([]byte, smallValue)
	defer ticker.Stop()
	for n := 0; ctx.Err() == nil; <-ticker.C {
		for ; float64(n) <= time.Since(began).Seconds()*float64(rate); n++ {
			i, key := n%len(p.conns), p.keys[n/2%len(p.keys)]
			s := probeSample{sent: time.Now(), write: i >= len(p.conns)/2}
			var q wire.Request = &wire.GetData{Path: key}
			if s.write {
				q = &wire.SetData{Path: key, Data: value, Version: -1}
			}
			p.pending.Add(1)
			if err := p.conns[i].Go(q, func(r client.Reply) { p.record(s, r.Err()) }); err != nil {
				p.record(s, err)
				return
			}
		}
	}
}

func (p *latencyProbe) record(s probeSample, err error) {
	defer p.pending.Done()
	s.took = time.Since(s.sent)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.samples = append(p.samples, s)
	if p.err == nil && err != nil {
		p.err = fmt.Errorf("an established client: %w", err)
	}
}

// stop waits for the replies, disconnects, and returns the first error of a request.
func (p *latencyProbe) stop() error {
	p.cancel()
	p.pending.Wait()
	p.abandon()
	return p.err
}

func (p *latencyProbe) abandon() {
	for _, c := range p.conns {
		c.Abandon()
	}
}

type period struct{ from, to time.Time }

// p99 returns the p99, in milliseconds, of the reads and of the writes that were sent in a period. Call it after stop.
func (p *latencyProbe) p99(in period) (reads, writes float64) {
	byWrite := map[bool]loadgen.Latencies{false: loadgen.NewLatencies(), true: loadgen.NewLatencies()}
	for _, s := range p.samples {
		if !s.sent.Before(in.from) && s.sent.Before(in.to) {
			byWrite[s.write].Record(s.took)
		}
	}
	return byWrite[false].PercentileMicros(99) / 1000, byWrite[true].PercentileMicros(99) / 1000
}

// syncAll waits until every server has applied what has been written so far.
func syncAll(ctx context.Context, addrs []string) error {
	conns, err := loadgen.Connect(ctx, len(addrs), addrs, client.Options{SessionTimeout: loadgen.SessionTimeout})
	if err == nil {
		err = loadgen.SendOnAll(ctx, conns, func(int) wire.Request { return &wire.Sync{Path: "/"} })
	}
	return errors.Join(err, loadgen.CloseAll(ctx, conns))
}
