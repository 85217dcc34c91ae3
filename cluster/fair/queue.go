package fair

import "container/heap"

// Discipline says what a Queue divides equally.
type Discipline int

const (
	// ByService equalizes the cost that clients are served over time (start-time fair queuing). It suits CPU time.
	ByService Discipline = iota
	// ByOccupancy equalizes what clients hold at any moment. It suits slots and memory, and does not slow a client
	// down to the pace of one whose requests wait in a later queue.
	ByOccupancy
)

// maxOvercommitted is the number of active flows above which a full Queue makes no exceptions. It bounds the excess
// over the limit.
const maxOvercommitted = 64

// Options configure a Queue.
type Options struct {
	Discipline Discipline
	// Limit is the cost that may be held. A request is admitted while less than that is held, even if it exceeds the
	// rest, so that no request is too large to pass.
	Limit int
	// Overcommit lets a flow that uses less than its share pass a full queue. Without it, a light client would wait
	// for one of the heavy client's requests to finish.
	Overcommit bool
	// Burst is the largest lead, in cost units, that a flow can save up by being idle (ByService only). It keeps a client
	// from losing its share in the gaps between a reply and its next request.
	Burst int
}

// Queue admits the requests of flows to a resource of limited size. The connections of a flow share it equally by cost:
// see Enqueue. T identifies a waiting request to the caller, who has to call Next until it returns false after every
// other call except TryAcquire.
type Queue[T any] struct {
	o       Options
	held    int     // Invariant: the sum of held over all flows
	clock   float64 // virtual time: the highest start tag that has been served
	served  uint64  // number of admissions
	active  int     // flows that hold or wait
	weights int     // sum of the weights of active flows
	backlog backlog[T]
}

// Flow is one client's state in one Queue. The zero value is an idle flow of weight 1.
type Flow[T any] struct {
	extra    int     // weight - 1
	held     int     // cost admitted and not released
	tag      float64 // virtual time at which the flow's next request starts
	served   uint64  // Queue.served at its last admission; breaks ties round robin
	waiting  waitList[T]
	clock    Turn   // virtual time among the flow's connections
	arrivals uint64 // number of requests that have waited
	position int    // in Queue.backlog. Invariant: the flow is in the backlog iff len(waiting) > 0
	active   bool
}

// Turn is a request's place among the waiting requests of its flow: the cost that each connection has been
// served when the request is due, as in weighted fair queuing.
type Turn float64

// InFlight returns the cost that the flow has been granted and has not released.
func (f *Flow[T]) InFlight() int { return f.held }

// Idle reports whether the flow neither holds nor waits, so that it may be discarded.
func (f *Flow[T]) Idle() bool { return !f.active }

// Weight returns the flow's weight.
func (f *Flow[T]) Weight() int { return f.extra + 1 }

// NewQueue returns an empty queue.
func NewQueue[T any](o Options) *Queue[T] {
	return &Queue[T]{o: o, backlog: backlog[T]{discipline: o.Discipline}}
}

// InFlight returns the cost that all flows hold.
func (q *Queue[T]) InFlight() int { return q.held }

// Backlogged reports whether any request waits.
func (q *Queue[T]) Backlogged() bool { return len(q.backlog.flows) > 0 }

// SetLimit changes Options.Limit.
func (q *Queue[T]) SetLimit(limit int) { q.o.Limit = limit }

// SetWeight changes a flow's weight, which must be at least 1.
func (q *Queue[T]) SetWeight(f *Flow[T], weight int) {
	if f.active {
		q.weights += weight - f.Weight()
	}
	f.extra = weight - 1
	q.update(f)
}

// TryAcquire admits a request if it need not wait.
func (q *Queue[T]) TryAcquire(f *Flow[T], cost int) bool {
	if len(f.waiting) > 0 {
		return false
	}
	f.tag = max(f.tag, q.clock-float64(q.o.Burst))
	if (q.held >= q.o.Limit || q.Backlogged()) && !q.underShare(f, cost) {
		return false
	}
	q.admit(f, cost)
	return true
}

// Enqueue adds a request that TryAcquire has not admitted. Next returns its item when it is admitted. A small request
// overtakes larger ones of the same flow, but never the one whose Turn is after: that is the previous waiting request of
// its connection, or 0 if there is none.
func (q *Queue[T]) Enqueue(f *Flow[T], cost int, after Turn, item T) Turn {
	others := Turn(len(f.waiting))
	turn := max(f.clock, after) + Turn(cost)*others/(others+1) // its own service advances the clock by the rest
	f.arrivals++
	if f.waiting.push(waiting[T]{turn, f.arrivals, cost, item}); len(f.waiting) == 1 {
		heap.Push(&q.backlog, f)
	}
	q.update(f)
	return turn
}

// Next admits the waiting request whose turn it is, if there is room for it.
func (q *Queue[T]) Next() (item T, ok bool) {
	if !q.Backlogged() {
		return item, false
	}
	f := q.backlog.flows[0]
	w := f.waiting[0]
	if q.held >= q.o.Limit && !q.underShare(f, w.cost) {
		return item, false
	}
	f.clock += Turn(w.cost) / Turn(len(f.waiting))
	if f.waiting.pop(); len(f.waiting) == 0 {
		f.waiting, f.clock = nil, 0
		heap.Pop(&q.backlog)
	}
	q.admit(f, w.cost)
	return w.item, true
}

// Release returns cost that a flow holds.
func (q *Queue[T]) Release(f *Flow[T], cost int) {
	q.held -= cost
	f.held -= cost
	q.update(f)
}

// Charge corrects the service that a flow has received, once the real cost is known. A negative cost is a refund.
func (q *Queue[T]) Charge(f *Flow[T], cost float64) {
	f.tag += cost / float64(f.Weight())
	q.update(f)
}

// underShare reports whether a request may pass although the queue is full.
func (q *Queue[T]) underShare(f *Flow[T], cost int) bool {
	if !q.o.Overcommit || q.active > maxOvercommitted {
		return false
	}
	if q.o.Discipline == ByService {
		return f.tag < q.clock && f.held+cost <= q.o.Limit/8
	}
	weights := q.weights
	if !f.active {
		weights += f.Weight()
	}
	return (f.held+cost)*weights <= q.o.Limit*f.Weight()
}

func (q *Queue[T]) admit(f *Flow[T], cost int) {
	q.served++
	q.held += cost
	q.clock = max(q.clock, f.tag)
	f.held, f.served = f.held+cost, q.served
	q.Charge(f, float64(cost))
}

// update restores the invariants after a flow has changed.
func (q *Queue[T]) update(f *Flow[T]) {
	if len(f.waiting) > 0 {
		heap.Fix(&q.backlog, f.position)
	}
	switch active := f.held > 0 || len(f.waiting) > 0; {
	case active && !f.active:
		q.active, q.weights, f.active = q.active+1, q.weights+f.Weight(), true
	case !active && f.active:
		q.active, q.weights, f.active = q.active-1, q.weights-f.Weight(), false
	}
}

// backlog is a heap of the flows that wait, with the most deserving one first.
type backlog[T any] struct {
	discipline Discipline
	flows      []*Flow[T]
}

func (b *backlog[T]) Len() int { return len(b.flows) }

func (b *backlog[T]) Less(i, j int) bool {
	f, g := b.flows[i], b.flows[j]
	x, y := f.tag, g.tag
	if b.discipline == ByOccupancy {
		x, y = float64(f.held*g.Weight()), float64(g.held*f.Weight())
	}
	return x < y || x == y && f.served < g.served
}

func (b *backlog[T]) Swap(i, j int) {
	b.flows[i], b.flows[j] = b.flows[j], b.flows[i]
	b.flows[i].position, b.flows[j].position = i, j
}

func (b *backlog[T]) Push(x any) {
	f := x.(*Flow[T])
	f.position, b.flows = len(b.flows), append(b.flows, f)
}

func (b *backlog[T]) Pop() any {
	last := len(b.flows) - 1
	f := b.flows[last]
	b.flows[last], b.flows = nil, b.flows[:last]
	return f
}
