package revocation

import (
	"context"
	"fmt"
	"sync"
	"time"
)

const (
	cacheTTL   = time.Minute     // cache lifetime of a result
	failureTTL = 5 * time.Second // cache lifetime of a failure

	mostAnswers   = 10_000
	maxCachedCRLs = 100
)

// cache caches lookups. Concurrent lookups of the same key share one request (single flight).
type cache[T any] struct {
	capacity int // maximum number of entries
	now      func() time.Time

	mu        sync.Mutex
	entries   map[string]*entry[T]
	inFlight  map[string]*entry[T] // lookups in flight
	expiredAt time.Time            // entries that were fetched before are due for a refresh
}

// entry is a cached result. It is immutable once ready is closed.
type entry[T any] struct {
	ready     chan struct{}
	value     T
	err       error
	fetchedAt time.Time // when the lookup succeeded or failed
	expiresAt time.Time // when the value becomes invalid
	stale     bool      // the refresh has failed, and the value is stale
}

func newCache[T any](capacity int) *cache[T] {
	return &cache[T]{capacity: capacity, now: time.Now, entries: map[string]*entry[T]{}, inFlight: map[string]*entry[T]{}}
}

// get returns the cached value for a key. If the entry is missing or due for a refresh, it calls the lookup function
// with the previous value, if any. If the lookup fails, get returns the previous value until that expires, and reports
// it as stale.
func (m *cache[T]) get(ctx context.Context, question string, find func(last T) (T, time.Time, error)) (value T, old bool, err error) {
	m.mu.Lock()
	e := m.inFlight[question]
	if last := m.entries[question]; e == nil && last != nil && last.isFresh(m.now()) && !last.fetchedAt.Before(m.expiredAt) {
		e = last
	}
	if e == nil {
		e = &entry[T]{ready: make(chan struct{})}
		m.inFlight[question] = e
		go m.find(question, e, find)
	}
	m.mu.Unlock()
	select {
	case <-e.ready:
		return e.value, e.stale, e.err
	case <-ctx.Done():
		return value, false, fmt.Errorf("the certificate revocation check (CRL or OCSP) got no answer in time: %w", ctx.Err())
	}
}

// expire makes all entries due for a refresh. They remain the fallback if that fails.
func (m *cache[T]) expire() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.expiredAt = m.now()
}

func (e *entry[T]) isFresh(now time.Time) bool {
	if e.err != nil {
		return now.Sub(e.fetchedAt) < failureTTL
	}
	return now.Sub(e.fetchedAt) < cacheTTL && now.Before(e.expiresAt)
}

func (m *cache[T]) find(question string, e *entry[T], find func(T) (T, time.Time, error)) {
	m.mu.Lock()
	last := m.entries[question]
	m.mu.Unlock()
	var before T
	if last != nil {
		before = last.value
	}
	e.value, e.expiresAt, e.err = find(before)
	m.mu.Lock()
	defer m.mu.Unlock()
	e.fetchedAt = m.now()
	if e.err != nil && last != nil && last.err == nil && e.fetchedAt.Before(last.expiresAt) {
		e.value, e.expiresAt, e.err, e.stale = last.value, last.expiresAt, nil, true
	}
	delete(m.inFlight, question)
	if _, is := m.entries[question]; !is && len(m.entries) >= m.capacity {
		for other := range m.entries { // evict an arbitrary entry
			delete(m.entries, other)
			break
		}
	}
	m.entries[question] = e
	close(e.ready)
}
