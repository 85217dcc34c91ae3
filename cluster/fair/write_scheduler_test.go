package fair

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

func from(address string) []wire.ID { return []wire.ID{{Scheme: "ip", ID: address}} }

// TestWrites_KeepSessionOrderAndBarriers drives the scheduler with sessions that change their identities.
func TestWrites_KeepSessionOrderAndBarriers(t *testing.T) {
	type item struct {
		arrival int
		origin  wire.ServerID
		session wire.SessionID // 0 for a barrier
	}
	for seed := range uint64(40) {
		rnd := rand.New(rand.NewPCG(seed, 2))
		s, p := NewWriteScheduler[item](), &Policy{Disabled: seed%10 == 0}
		var pending []item
		var zxid, applied wire.Zxid
		proceed := func(it item) {
			for _, earlier := range pending {
				if earlier.arrival < it.arrival && (it.session == 0 && earlier.origin == it.origin || it.session != 0 && earlier.session == it.session) {
					t.Fatalf("seed %d: %+v overtakes %+v", seed, it, earlier)
				}
			}
			pending = slices.DeleteFunc(pending, func(other item) bool { return other == it })
			if it.session == 0 || rnd.IntN(20) == 0 { // simulates a session that moves to another server
				s.OnProposed(0)
				return
			}
			zxid++
			s.OnProposed(zxid)
		}
		for step := range 1500 {
			now := time.Duration(step) * time.Millisecond
			session := wire.SessionID(1 + rnd.IntN(9))
			it := item{step, wire.ServerID(session % 3), session}
			switch dice := rnd.IntN(10); {
			case step == 1499:
				s.DisableLimit()
			case step == 700:
				p = &Policy{Disabled: seed%10 == 1, Weights: Rules{DefaultRuleKey: 2}}
			case dice < 5:
				pending = append(pending, it)
				if s.Submit(Write{Origin: it.origin, Session: session, Auth: from(string(rune('a' + rnd.IntN(3)))), Cost: 1 + rnd.IntN(150)}, it, p, now) {
					proceed(it)
				}
			case dice < 6:
				it.session = 0
				pending = append(pending, it)
				if s.Barrier(it.origin, it) {
					proceed(it)
				}
			default:
				applied = min(applied+wire.Zxid(rnd.IntN(3)), zxid)
				s.OnApplied(applied, now)
			}
			for it, ok := s.Next(now); ok; it, ok = s.Next(now) {
				proceed(it)
			}
		}
		s.OnApplied(zxid, time.Minute)
		s.Tick(time.Hour)
		if left := len(pending) + len(s.clients) + len(s.sessions) + len(s.queuesByServer) + s.queue.InFlight(); left != 0 || s.HasWritesInFlight() {
			t.Errorf("seed %d: %d entries are left after Flush, want none", seed, left)
		}
	}
}

// ensemble is a model of group commit: a batch takes the time of an fsync, and some CPU time for each write.
type ensemble struct {
	fsync, perWrite time.Duration
	sessions        map[string]int // number of sessions per client; each has one write of cost 10 in flight
}

// run returns each client's share of the writes, the throughput in cost units per second, and the duration of the last
// batch.
func (e ensemble) run(p *Policy) (share map[string]float64, throughput float64, batch time.Duration) {
	const cost = 10
	type session struct {
		id     wire.SessionID
		client string
	}
	s, now := NewWriteScheduler[session](), time.Duration(0)
	var proposed []session
	var zxid wire.Zxid
	propose := func(x session) {
		zxid++
		proposed = append(proposed, x)
		s.OnProposed(zxid)
	}
	submit := func(x session) {
		if s.Submit(Write{Origin: wire.ServerID(x.id % 3), Session: x.id, Auth: from(x.client), Cost: cost}, x, p, now) {
			propose(x)
		}
	}
	id := wire.SessionID(0)
	for _, client := range []string{"10.0.0.1", "10.0.0.2"} {
		for range e.sessions[client] {
			id++
			submit(session{id, client})
		}
	}
	share, total := map[string]float64{}, 0.0
	for range 600 {
		done := proposed
		batch, proposed = e.fsync+time.Duration(len(done)*cost)*e.perWrite, nil
		now += batch
		s.OnApplied(zxid, now)
		for x, ok := s.Next(now); ok; x, ok = s.Next(now) {
			propose(x)
		}
		for _, x := range done {
			share[x.client]++
			total++
			submit(x)
		}
	}
	for client := range share {
		share[client] /= total
	}
	return share, total * cost / now.Seconds(), batch
}

func TestWriteScheduler_SharesThroughputByWeight(t *testing.T) {
	e := ensemble{500 * time.Microsecond, 25 * time.Microsecond, map[string]int{"10.0.0.1": 300, "10.0.0.2": 60}}
	for weight, want := range map[int]float64{1: 0.5, 3: 0.25} {
		share, _, batch := e.run(&Policy{Weights: Rules{"10.0.0.1": weight}})
		if got := share["10.0.0.2"]; got < want-0.02 || got > want+0.02 {
			t.Errorf("share of the client with fewer sessions beside weight %d = %.2f, want %.2f", weight, got, want)
		}
		if batch > 20*time.Millisecond {
			t.Errorf("a batch takes %v, want at most 20 ms", batch)
		}
	}
}

func TestWrites_WindowKeepsTheThroughputOnFastAndSlowDisks(t *testing.T) {
	for _, fsync := range []time.Duration{200 * time.Microsecond, time.Millisecond, 10 * time.Millisecond, 50 * time.Millisecond} {
		e := ensemble{fsync, 25 * time.Microsecond, map[string]int{"10.0.0.1": 100, "10.0.0.2": 1}}
		_, unscheduled, _ := e.run(&Policy{Disabled: true})
		if _, got, _ := e.run(&Policy{}); got < 0.8*unscheduled {
			t.Errorf("fsync of %v: throughput = %.0f, want at least 80 %% of %.0f", fsync, got, unscheduled)
		}
	}
}

func TestWrites_SingleClientIsNeverQueued(t *testing.T) {
	s := NewWriteScheduler[int]()
	for i := range 10_000 {
		if !s.Submit(Write{Session: wire.SessionID(i % 10), Auth: from("a"), Cost: 100}, i, &Policy{}, 0) {
			t.Fatalf("write %d of the only client was queued, want it admitted at once", i)
		}
		s.OnProposed(wire.Zxid(i + 1))
		if s.HasWritesInFlight() {
			t.Fatalf("write %d of the only client is tracked, want no tracking without contention", i)
		}
	}
}

// recordOf returns a request as the leader gets it from another server: not decoded.
func recordOf(q wire.Request) schema.Record {
	var e wire.Encoder
	e.EncodeRequest(q)
	return schema.Record{Op: q.Op(), Body: e.Bytes()}
}

func TestWriteCost_MultiCostsAsMuchAsItsOperationsSentSingly(t *testing.T) {
	for name, c := range map[string]struct {
		op    wire.Request
		times int
	}{
		"a large value":       {&wire.SetData{Path: "/a", Data: make([]byte, 900_000)}, 1},
		"values of a few KiB": {&wire.Create{Kind: wire.OpCreate, Path: "/a", Data: make([]byte, 2500), ACL: wire.OpenACL}, 5},
		"many tiny checks":    {&wire.Check{Path: "/"}, 1000},
	} {
		multi := &wire.Multi{Ops: slices.Repeat([]wire.Request{c.op}, c.times)}
		forwarded := recordOf(multi)
		local := forwarded
		local.Request = multi
		singly := WriteCost(slices.Repeat([]schema.Record{recordOf(c.op)}, c.times))
		for _, r := range []schema.Record{forwarded, local} {
			if got := WriteCost([]schema.Record{r}); got < singly || got > singly+singly/100 {
				t.Errorf("%s: cost = %d, want %d and at most 1 %% for the headers", name, got, singly)
			}
		}
	}
}

func TestWriteCost_NoMultiIsFree(t *testing.T) {
	for name, r := range map[string]schema.Record{"empty": recordOf(&wire.Multi{}), "malformed": {Op: wire.OpMulti, Body: []byte{1}}} {
		if got := WriteCost([]schema.Record{r}); got != 1 {
			t.Errorf("%s: cost = %d, want 1", name, got)
		}
	}
}
