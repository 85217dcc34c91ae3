package httpapi

import (
	"sync"
	"time"

	"troupe/actors/data/tree/responder"
)

// listTimeout is how long the tree may take to list its sessions or watches, which it does between its other work.
const listTimeout = 45 * time.Second

// treeStatsFetcher coalesces requests for the data tree's statistics (single flight). At most one request is in flight,
// and all callers that arrive before it is sent share its result.
type treeStatsFetcher struct {
	fetch    func(lists responder.Lists, within time.Duration) (*responder.TreeStats, error)
	inFlight chan struct{} // semaphore for the request in flight

	mu   sync.Mutex
	next *describeCall // the next request to send
}

type describeCall struct {
	done   chan struct{}
	answer *responder.TreeStats
	err    error
}

func newTreeStatsFetcher(ask func(responder.Lists, time.Duration) (*responder.TreeStats, error)) *treeStatsFetcher {
	return &treeStatsFetcher{fetch: ask, inFlight: make(chan struct{}, 1)}
}

// describe returns the data tree's statistics. The result is nil while the server does not serve clients.
func (a *treeStatsFetcher) describe() (*responder.TreeStats, error) {
	a.mu.Lock()
	q := a.next
	if q == nil {
		q = &describeCall{done: make(chan struct{})}
		a.next = q
		go a.send(q)
	}
	a.mu.Unlock()
	<-q.done // cannot block forever: the request in flight and the shared one both time out
	return q.answer, q.err
}

// list is describe with some lists. It may take long, so metrics and probes do not queue behind it. The tree coalesces
// these requests itself.
func (a *treeStatsFetcher) list(lists responder.Lists) (*responder.TreeStats, error) {
	return a.fetch(lists, listTimeout)
}

func (a *treeStatsFetcher) send(q *describeCall) {
	a.inFlight <- struct{}{}
	defer func() { <-a.inFlight }()
	a.mu.Lock()
	a.next = nil
	a.mu.Unlock()
	q.answer, q.err = a.fetch(0, treeTimeout)
	close(q.done)
}
