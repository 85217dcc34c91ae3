package zab

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// latencyModel runs a leader, its followers and their clients in virtual time. CPU time is free, except that a server
// answers its clients one by one.
type latencyModel struct {
	voters          int
	disk, roundTrip time.Duration
	hasJitter       bool            // a disk write takes from half to several times its mean
	clientsOn       []wire.ServerID // in turn; all servers if empty. Server 1 leads.
	clients         []modelClients
}

// modelClients is a group of sessions that behave alike.
type modelClients struct {
	sessions int
	window   int // how many writes each keeps outstanding; 0 if they do not wait for replies
	// pause returns the time from a reply to the next write or, without a window, from one write to the next.
	pause func(*rand.Rand) time.Duration
	bytes int
}

const (
	modelHop       = 30 * time.Microsecond // what a message takes besides the network
	modelReply     = 15 * time.Microsecond
	modelByte      = time.Nanosecond  // of a disk write
	modelTimerStep = time.Millisecond // an idle Go process sleeps for whole milliseconds
)

func about(d time.Duration) func(*rand.Rand) time.Duration {
	return func(r *rand.Rand) time.Duration { return d*8/10 + time.Duration(r.Int64N(int64(d*4/10))) }
}

func exponential(mean time.Duration) func(*rand.Rand) time.Duration {
	return func(r *rand.Rand) time.Duration { return time.Duration(r.ExpFloat64() * float64(mean)) }
}

// modelResult covers the writes after the warm-up.
type modelResult struct {
	writes, batches int
	mean, worst     time.Duration
}

type modelRun struct {
	latencyModel
	random  *rand.Rand
	now     time.Duration
	agenda  []modelEvent // the latest first
	servers []*modelServer
	writers []*modelWriter // by session id, which counts from 1
	timers  [HandoverTimer + 1]int
	warmUp  time.Duration
	result  modelResult
}

type modelEvent struct {
	at     time.Duration
	happen func()
}

type modelServer struct {
	*modelRun
	id   wire.ServerID
	role interface {
		Step(Event, []Effect) []Effect
	}
	queued    []*Batch
	isWriting bool
	repliedAt time.Duration
}

type modelWriter struct {
	modelClients
	id     wire.SessionID
	server *modelServer
	sentAt []time.Duration
}

// run measures for the given number of times the limit, which is a round trip plus a disk write. The leader is flushed only
// as its actor would, and gets no ticks, so a missing timer shows.
func (m latencyModel) run(limits int) modelResult {
	r := &modelRun{latencyModel: m, random: rand.New(rand.NewPCG(1, 2))}
	r.elect()
	r.runUntil(time.Second)
	limit := m.disk + m.roundTrip
	r.warmUp = r.now + 40*limit
	for _, group := range m.clients {
		for range group.sessions {
			r.addWriter(group, limit)
		}
	}
	r.runUntil(r.warmUp + time.Duration(limits)*limit)
	r.result.mean /= time.Duration(max(r.result.writes, 1))
	return r.result
}

func (r *modelRun) elect() {
	p := history(5, 5)
	for i := range r.voters {
		p.Config.Voters = append(p.Config.Voters, wire.ServerID(i+1))
	}
	for _, id := range p.Config.Voters {
		s := &modelServer{modelRun: r, id: id}
		if id == 1 {
			s.role = NewLeader(Options{Self: 1, WindowBytes: 16 << 20, CacheBytes: 16 << 20, ClusterID: "e"}, p)
		} else {
			s.role = NewFollower(FollowerOptions{Self: id, Leader: 1, Voter: true, JoinID: peermsg.JoinAttemptID(id)}, p, nil)
		}
		r.servers = append(r.servers, s)
		r.after(0, func() { s.step(Start{}) })
	}
}

func (r *modelRun) addWriter(group modelClients, within time.Duration) {
	n := len(r.writers)
	w := &modelWriter{modelClients: group, id: wire.SessionID(n + 1), server: r.servers[n%r.voters]}
	if len(r.clientsOn) > 0 {
		w.server = r.servers[r.clientsOn[n%len(r.clientsOn)]-1]
	}
	r.writers = append(r.writers, w)
	start := time.Duration(r.random.Int64N(int64(within)))
	if w.window == 0 {
		r.after(w.pause(r.random), w.write)
	}
	for range w.window {
		r.after(start, w.write)
	}
}

// after keeps the order of events that are due together.
func (r *modelRun) after(d time.Duration, happen func()) {
	i, _ := slices.BinarySearchFunc(r.agenda, r.now+d, func(e modelEvent, at time.Duration) int { return cmp.Compare(at, e.at) })
	r.agenda = slices.Insert(r.agenda, i, modelEvent{r.now + d, happen})
}

func (r *modelRun) runUntil(end time.Duration) {
	for n := len(r.agenda); n > 0 && r.agenda[n-1].at <= end; n = len(r.agenda) {
		next := r.agenda[n-1]
		r.agenda = r.agenda[:n-1]
		r.now = next.at
		next.happen()
	}
	r.now = end
}

func (w *modelWriter) write() {
	r := w.server.modelRun
	w.sentAt = append(w.sentAt, r.now)
	if w.window == 0 {
		r.after(w.pause(r.random), w.write)
	}
	way := modelHop
	if w.server.id != 1 {
		way += modelHop + r.roundTrip/2
	}
	r.after(way, func() {
		r.servers[0].step(Submit{Requests: []schema.Record{{Op: wire.OpSetData, Session: w.id, Body: make([]byte, w.bytes)}}}, Forwarded{w.server.id})
	})
}

func (w *modelWriter) onReply() {
	r := w.server.modelRun
	if latency := r.now - w.sentAt[0]; r.now > r.warmUp {
		r.result.writes++
		r.result.mean += latency
		r.result.worst = max(r.result.worst, latency)
	}
	w.sentAt = w.sentAt[1:]
	if w.window > 0 {
		r.after(w.pause(r.random), w.write)
	}
}

func (s *modelServer) step(events ...Event) {
	var out []Effect
	for _, e := range append(events, Flush{s.now}) {
		out = s.role.Step(e, out)
	}
	for _, f := range out {
		s.perform(f)
	}
}

func (s *modelServer) perform(f Effect) {
	switch f := f.(type) {
	case Send:
		s.after(modelHop+s.roundTrip/2, func() { s.servers[f.To-1].step(Received{s.id, f.Message, s.now}) })
	case SetAcceptedEpoch:
		s.after(0, func() { s.step(AcceptedEpochStored(f)) })
	case SetCurrentEpoch:
		s.after(0, func() { s.step(CurrentEpochStored{f.Epoch}) })
	case Append:
		if s.id == 1 && s.now > s.warmUp {
			s.result.batches++
		}
		s.queued = append(s.queued, f.Batch)
		s.writeQueued()
	case Commit:
		for _, record := range f.Records {
			if record.Session != 0 && s.writers[record.Session-1].server == s {
				s.repliedAt = max(s.repliedAt, s.now) + modelReply
				s.after(s.repliedAt-s.now+modelHop, s.writers[record.Session-1].onReply)
			}
		}
	case FlushWithin:
		s.timers[f.Timer]++
		request := s.timers[f.Timer]
		s.after((f.Delay + modelTimerStep - 1).Truncate(modelTimerStep), func() {
			if s.timers[f.Timer] == request {
				s.step()
			}
		})
	case RoleEnded:
		panic(f.Reason)
	}
}

// writeQueued starts the next disk write, which takes the queued batches up to 512 KiB, as the log's actor does.
func (s *modelServer) writeQueued() {
	if s.isWriting || len(s.queued) == 0 {
		return
	}
	var last wire.Zxid
	bytes := 0
	for ; len(s.queued) > 0 && bytes < 512<<10; s.queued = s.queued[1:] {
		last = s.queued[0].Last()
		for _, e := range s.queued[0].Entries {
			bytes += e.Size()
		}
	}
	takes := s.disk
	if s.hasJitter {
		takes = s.disk/2 + exponential(s.disk/2)(s.random)
	}
	s.isWriting = true
	s.after(takes+time.Duration(bytes)*modelByte, func() {
		s.isWriting = false
		s.writeQueued()
		s.step(Logged{last})
	})
}
