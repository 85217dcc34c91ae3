package recipecmd

import (
	"context"
	"errors"
	"sync"
	"time"

	"troupe/wire/recipe"
)

// registryEntry creates and removes an instance's entry in the background, in the order of the calls, so that an outage
// delays no signal. Its methods are for one goroutine.
type registryEntry struct {
	client  *recipe.Client
	path    string
	data    []byte
	notef   func(format string, args ...any)
	explain func(refusal error) error

	latest *listing
	next   chan *listing // holds the listing that waits for the removal of the one before it
	worker sync.Once
}

// listing is one period in which the entry exists.
type listing struct {
	wanted       context.Context
	end          context.CancelFunc
	registration *recipe.Registration // nil until the entry is created
	announcement string               // printed when the entry is created
	removed      chan struct{}
	err          error // of the removal
}

// add creates the entry, which must not be wanted already. It takes over a registration, if the caller has one.
func (e *registryEntry) add(existing *recipe.Registration, announcement string) {
	e.worker.Do(func() {
		e.next = make(chan *listing, 1)
		go func() {
			for l := range e.next {
				l.err = e.keep(l)
				close(l.removed)
			}
		}()
	})
	l := &listing{registration: existing, announcement: announcement, removed: make(chan struct{})}
	l.wanted, l.end = context.WithCancel(context.Background())
	select {
	case skipped := <-e.next: // it has ended before its turn
		l.registration = skipped.registration
	default:
	}
	e.latest = l
	e.next <- l
}

// remove begins to remove the entry that add has created.
func (e *registryEntry) remove() { e.latest.end() }

// removal returns a function that waits for the servers to confirm the latest removal, and that any goroutine may call.
func (e *registryEntry) removal() (await func(timeout time.Duration) error) {
	l := e.latest
	if l == nil {
		return func(time.Duration) error { return nil }
	}
	return func(timeout time.Duration) error {
		select {
		case <-l.removed:
			return l.err
		case <-time.After(timeout):
			return context.DeadlineExceeded
		}
	}
}

// keep keeps the entry for as long as it is wanted, and returns when it is removed.
func (e *registryEntry) keep(l *listing) error {
	if l.registration == nil && !e.create(l) {
		return nil
	}
	<-l.wanted.Done()
	err := l.registration.Deregister(context.Background())
	if err != nil && !errors.Is(err, recipe.ErrClosed) {
		e.notef("cannot remove the entry %s: %v", l.registration.Path(), e.explain(err))
	}
	return err
}

// create reports whether it has created the entry while that was wanted. It retries after a refusal, since a full quota or a
// wrong ACL can be corrected while the instance keeps running.
func (e *registryEntry) create(l *listing) bool {
	for refused := false; l.wanted.Err() == nil; refused = true {
		registration, err := e.client.Register(l.wanted, e.path, e.data)
		if err == nil {
			l.registration = registration
			e.notef("%s", l.announcement)
			return true
		}
		if !refused && l.wanted.Err() == nil {
			e.notef("the instance is not registered: %v; retrying", e.explain(err))
		}
		select {
		case <-l.wanted.Done():
		case <-time.After(time.Second):
		}
	}
	return false
}
