package httpapi

import (
	"sync"
	"time"

	"troupe/actors/clientconn/audit"
)

// repeatWindow is the longest pause between two requests of one attempt, and how long the line of a pending attempt is
// held back.
const repeatWindow = 2 * time.Second

// repeatFilter keeps a client that polls from writing an audit line for every request. For example, 'troupe ensemble
// leave' asks five times a second. If the leave is done at the third request, its only line is result=success. If it
// is still pending after repeatWindow, it gets one line with result=invoked, and another if it is done later.
type repeatFilter struct {
	write func(audit.AdminEvent)

	mu     sync.Mutex
	latest map[string]*attempt // by operation, which bounds the map
}

// attempt is a series of identical requests with the same result.
type attempt struct {
	key      string
	event    audit.AdminEvent
	lastSeen time.Time
	heldBack bool // event is not written yet
}

// add records the result of a request. key identifies its caller and arguments. Only a request that mayRepeat an earlier
// one can share that request's line.
func (f *repeatFilter) add(key string, e audit.AdminEvent, mayRepeat bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if previous := f.latest[e.Operation]; previous != nil {
		continues := previous.key == key && time.Since(previous.lastSeen) < repeatWindow
		switch {
		case continues && !e.Failed && !e.Pending:
			previous.heldBack = false // the line of the success says it all
		case continues && mayRepeat && e.Failed == previous.event.Failed && e.Pending == previous.event.Pending:
			previous.lastSeen = time.Now()
			return
		}
		f.release(previous)
	}
	a := &attempt{key: key, event: e, lastSeen: time.Now(), heldBack: true}
	f.latest[e.Operation] = a
	if !e.Pending || !mayRepeat {
		f.release(a)
		return
	}
	time.AfterFunc(repeatWindow, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.release(a)
	})
}

// release writes an attempt's line if it is held back. The caller holds mu.
func (f *repeatFilter) release(a *attempt) {
	if a.heldBack {
		a.heldBack = false
		f.write(a.event)
	}
}

// flush writes all lines that are held back.
func (f *repeatFilter) flush() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, a := range f.latest {
		f.release(a)
	}
}
