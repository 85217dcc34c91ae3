package httpapi

import (
	"sync"
	"time"

	"troupe/actors/data/tree/responder"
)

// treeStatsFetcher coalesces requests for the data tree's statistics (single flight). At most one request is in flight,
// and all callers that arrive before it is sent share its result.
type treeStatsFetcher struct {
	fetch    func(lists bool, within time.Duration) (*responder.TreeStats, error)
	inFlight chan struct{} // semaphore for the request in flight

	mu   sync.Mutex
	next [2]*describeCall // the next request to send: [0] for statistics only, [1] with session and watch lists
}

type describeCall struct {
	done   chan struct{}
	answer *responder.TreeStats
	err    error
}

func newTreeStatsFetcher(ask func(bool, time.Duration) (*responder.TreeStats, error)) *treeStatsFetcher {
	return &treeStatsFetcher{fetch: ask, inFlight: make(chan struct{}, 1)}
}

// describe returns the data tree's statistics, with all sessions and watches if lists is true. The result is nil while
// the server does not serve clients.
func (a *treeStatsFetcher) describe(lists bool) (*responder.TreeStats, error) {
	kind := 0
	if lists {
		kind = 1
	}
	a.mu.Lock()
	q := a.next[kind]
	if q == nil {
		q = &describeCall{done: make(chan struct{})}
		a.next[kind] = q
		go a.send(q, kind)
	}
	a.mu.Unlock()
	<-q.done // cannot block forever: the request in flight and the shared one both time out
	return q.answer, q.err
}

func (a *treeStatsFetcher) send(q *describeCall, kind int) {
	a.inFlight <- struct{}{}
	defer func() { <-a.inFlight }()
	a.mu.Lock()
	a.next[kind] = nil
	a.mu.Unlock()
	q.answer, q.err = a.fetch(kind == 1, treeTimeout)
	close(q.done)
}
