package fair

import (
	"math"
	"math/rand/v2"
	"testing"
)

// app is a closed-loop client: each of its connections sends its next request as soon as the last one is served.
type app struct {
	flow                      Flow[*app]
	connections, cost, weight int
	served                    int
}

// saturate lets apps compete for a resource that finishes requests in order of admission.
func saturate(q *Queue[*app], apps []*app, requests int) {
	var running []*app
	ask := func(a *app) {
		if q.TryAcquire(&a.flow, a.cost) {
			running = append(running, a)
		} else {
			q.Enqueue(&a.flow, a.cost, 0, a)
		}
		for next, ok := q.Next(); ok; next, ok = q.Next() {
			running = append(running, next)
		}
	}
	for _, a := range apps {
		q.SetWeight(&a.flow, a.weight)
		for range a.connections {
			ask(a)
		}
	}
	for range requests {
		a := running[0]
		running = running[1:]
		a.served += a.cost
		q.Release(&a.flow, a.cost)
		ask(a)
	}
}

func TestQueue_SharesFollowWeightsNotConnectionsOrRequestSizes(t *testing.T) {
	for seed := range uint64(20) {
		rnd := rand.New(rand.NewPCG(seed, 0))
		o := Options{Discipline: Discipline(seed % 2), Limit: 128, Overcommit: seed%4 < 2, Burst: 512}
		maxCost := 300
		if o.Discipline == ShareByWorkInFlight { // allow more error, because occupancy changes in steps of one whole request
			o.Limit, maxCost = 1000, 8
		}
		apps, weights := make([]*app, 2+rnd.IntN(4)), 0
		for i := range apps {
			apps[i] = &app{connections: 1000 + rnd.IntN(2000), cost: 1 + rnd.IntN(maxCost), weight: 1 + rnd.IntN(4)}
			weights += apps[i].weight
		}
		saturate(NewQueue[*app](o), apps, 40_000)
		total := 0
		for _, a := range apps {
			total += a.served
		}
		for _, a := range apps {
			if got, want := float64(a.served)/float64(total), float64(a.weight)/float64(weights); math.Abs(got-want) > 0.03 {
				t.Errorf("seed %d: share of %d connections with cost %d = %.3f, want %.3f", seed, a.connections, a.cost, got, want)
			}
		}
	}
}

func TestQueue_LightClientPassesAFullQueue(t *testing.T) {
	for _, d := range []Discipline{ShareByWorkServed, ShareByWorkInFlight} {
		q := NewQueue[*app](Options{Discipline: d, Limit: 128, Overcommit: true, Burst: 512})
		saturate(q, []*app{{connections: 200, cost: 100, weight: 1}}, 1000)
		var quiet Flow[*app]
		if !q.TryAcquire(&quiet, 4) {
			t.Errorf("discipline %d: a light client has to wait", d)
		}
		if q.TryAcquire(&quiet, 100) {
			t.Errorf("discipline %d: a heavy request passes a full queue", d)
		}
	}
}

func TestQueue_IdleClientAccumulatesAtMostTheBurst(t *testing.T) {
	q := NewQueue[*app](Options{Limit: 10, Burst: 100})
	busy, idle := &app{connections: 1, cost: 10, weight: 1}, &app{connections: 50, cost: 10, weight: 1}
	for range 100_000 {
		q.TryAcquire(&busy.flow, 10)
		q.Release(&busy.flow, 10)
	}
	busy.connections = 50
	saturate(q, []*app{idle, busy}, 200)
	if lead := idle.served - busy.served; lead > 100+2*10 {
		t.Errorf("lead of the client that was idle = %d, want at most the burst of 100", lead)
	}
}

// TestQueue_InvariantsHoldUnderRandomOperations checks order within a connection, work conservation, the bound on what
// is held, and that every request is admitted in the end.
func TestQueue_InvariantsHoldUnderRandomOperations(t *testing.T) {
	type request struct{ flow, number, cost int }
	const limit, maxCost = 64, 40
	for seed := range uint64(200) {
		rnd := rand.New(rand.NewPCG(seed, 1))
		o := Options{Discipline: Discipline(seed % 2), Limit: limit, Overcommit: seed%4 < 2, Burst: 100}
		q := NewQueue[request](o)
		var flows [6]Flow[request]
		var asked, admitted [len(flows)]int
		var last [len(flows)]VirtualTime
		var running []request
		held := 0
		admit := func(r request) {
			if r.number != admitted[r.flow] {
				t.Fatalf("seed %d: flow %d got request %d admitted, want %d", seed, r.flow, r.number, admitted[r.flow])
			}
			if held >= limit && !o.Overcommit || held >= len(flows)*limit {
				t.Fatalf("seed %d: a request was admitted with %d in flight, beyond the limit of %d", seed, held, limit)
			}
			admitted[r.flow]++
			running, held = append(running, r), held+r.cost
		}
		for step := 0; step < 1000 || len(running) > 0; step++ {
			switch f, dice := rnd.IntN(len(flows)), rnd.IntN(10); {
			case step < 1000 && dice < 5:
				r := request{f, asked[f], 1 + rnd.IntN(maxCost)}
				asked[f]++
				if q.TryAcquire(&flows[f], r.cost) {
					admit(r)
				} else {
					last[f] = q.Enqueue(&flows[f], r.cost, last[f], r)
				}
			case dice == 5:
				q.SetWeight(&flows[f], 1+rnd.IntN(5))
				q.Charge(&flows[f], float64(rnd.IntN(200)-50))
			case len(running) > 0:
				i := rnd.IntN(len(running))
				r := running[i]
				running, held = append(running[:i], running[i+1:]...), held-r.cost
				q.Release(&flows[r.flow], r.cost)
			}
			for r, ok := q.Next(); ok; r, ok = q.Next() {
				admit(r)
			}
			if q.InFlight() != held || q.Backlogged() && held < limit {
				t.Fatalf("seed %d: InFlight() = %d, want %d; backlogged: %v", seed, q.InFlight(), held, q.Backlogged())
			}
		}
		if asked != admitted || q.activeFlows != 0 || q.activeWeight != 0 {
			t.Errorf("seed %d: admitted %v of %v, and %d flows of weight %d stay active; want all admitted and none active",
				seed, admitted, asked, q.activeFlows, q.activeWeight)
		}
	}
}

func TestQueue_ConnectionsOfOneClientGetEqualShares(t *testing.T) {
	type conn struct{ cost, served, since, maxWait int }
	for _, heavy := range []int{1, 7, 200} {
		q := NewQueue[*conn](Options{Limit: 1})
		var flow Flow[*conn]
		conns, total := []*conn{{cost: 1}}, 0
		for range heavy {
			conns = append(conns, &conn{cost: 128})
		}
		for _, c := range conns {
			q.Enqueue(&flow, c.cost, 0, c)
		}
		for total < 100*128*len(conns) {
			c, _ := q.Next()
			c.served, c.maxWait, total = c.served+c.cost, max(c.maxWait, total-c.since), total+c.cost
			c.since = total
			if total < 3*128*len(conns) {
				c.maxWait = 0 // ignore the start, when the first connection has no competitors yet
			}
			q.Enqueue(&flow, c.cost, 0, c)
			q.Release(&flow, c.cost)
		}
		// A light connection waits for about one cost unit per competing connection, plus one whole request.
		if light, want := conns[0], heavy+2*128; light.maxWait > want {
			t.Errorf("beside %d: a light connection waited for %d units, want at most %d", heavy, light.maxWait, want)
		}
		for _, c := range conns[1:] {
			if want := total / len(conns) * 9 / 10; c.served < want {
				t.Fatalf("beside %d: a heavy connection got %d units, want at least %d", heavy, c.served, want)
			}
		}
	}
}
