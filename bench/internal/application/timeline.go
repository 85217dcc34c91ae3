package application

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"troupe/wire"
)

// maxSpans bounds the finished spans of each kind. Beyond it, the shorter half is dropped.
const maxSpans = 2000

// Span is a period, from the start of the run.
type Span struct{ From, To time.Duration }

func (s Span) length() time.Duration { return s.To - s.From }

// SessionSpan is the life of a session.
type SessionSpan struct {
	Span
	ID           wire.SessionID
	Number       int // counts the command's sessions from 1
	Disconnected []Span
	HasExpired   bool

	connections    int           // the end of one connection may be seen after the start of the next
	disconnectedAt time.Duration // 0 while it is connected
}

// ZnodeSpan is the life of an ephemeral znode.
type ZnodeSpan struct {
	Span
	Path         string
	Owner        int // see SessionSpan.Number
	IsSequential bool

	zxid wire.Zxid
}

// Timeline has the command's sessions and ephemeral znodes, each in the order of their creation.
type Timeline struct {
	Sessions []SessionSpan
	Znodes   []ZnodeSpan
	Omitted  int // see maxSpans
}

// TimelineRecorder is the Observer that records a Timeline. It is safe for concurrent use.
type TimelineRecorder struct {
	now func() time.Duration

	mu       sync.Mutex
	opened   int
	sessions map[wire.SessionID]*SessionSpan
	znodes   map[string]ZnodeSpan
	finished Timeline
}

// NewTimelineRecorder returns a recorder that takes the time since the start of the run from now.
func NewTimelineRecorder(now func() time.Duration) *TimelineRecorder {
	return &TimelineRecorder{now: now, sessions: make(map[wire.SessionID]*SessionSpan), znodes: make(map[string]ZnodeSpan)}
}

// OnSession implements Observer.
func (r *TimelineRecorder) OnSession(id wire.SessionID, change SessionChange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch s := r.sessions[id]; {
	case change == Opened:
		r.opened++
		r.sessions[id] = &SessionSpan{From: r.now(), ID: id, Number: r.opened, connections: 1}
	case s == nil:
	case change == Resumed:
		r.endDisconnection(s)
		s.connections++
	case change == Disconnected:
		s.connections--
		if s.connections == 0 {
			s.disconnectedAt = cmp.Or(s.disconnectedAt, r.now())
		}
	default:
		s.HasExpired = change == Expired
		r.endSession(s)
	}
}

// OnPartition counts a session as disconnected until it is resumed. The proxy keeps a silent connection open.
func (r *TimelineRecorder) OnPartition(id wire.SessionID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s := r.sessions[id]; s != nil {
		s.disconnectedAt = cmp.Or(s.disconnectedAt, r.now())
	}
}

func (r *TimelineRecorder) endDisconnection(s *SessionSpan) {
	if s.disconnectedAt > 0 {
		s.Disconnected = appendSpan(s.Disconnected, Span{From: s.disconnectedAt, To: r.now()}, &r.finished.Omitted)
		s.disconnectedAt = 0
	}
}

func (r *TimelineRecorder) endSession(s *SessionSpan) {
	r.endDisconnection(s)
	s.To = r.now()
	r.finished.Sessions = appendSpan(r.finished.Sessions, *s, &r.finished.Omitted)
	delete(r.sessions, s.ID)
	for _, z := range r.znodes {
		if z.Owner == s.Number {
			r.endZnode(z)
		}
	}
}

func (r *TimelineRecorder) endZnode(z ZnodeSpan) {
	z.To = r.now()
	r.finished.Znodes = appendSpan(r.finished.Znodes, z, &r.finished.Omitted)
	delete(r.znodes, z.Path)
}

func appendSpan[S interface{ length() time.Duration }](spans []S, span S, omitted *int) []S {
	if len(spans) == maxSpans {
		slices.SortFunc(spans, func(a, b S) int { return cmp.Compare(b.length(), a.length()) })
		spans = spans[:maxSpans/2]
		*omitted += maxSpans / 2
	}
	return append(spans, span)
}

// OnExchange implements Observer.
func (r *TimelineRecorder) OnExchange(x Exchange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for request, result := range x.Results() {
		znode := wire.CreatedPath(wire.PathOf(request), result.Body)
		old, exists := r.znodes[znode]
		if old.zxid > x.Header.Zxid { // the reply to the next owner has overtaken this one
			continue
		}
		create, isCreate := request.(*wire.Create)
		isCreated := isCreate && result.Err == wire.OK
		// NoNode answers the retry of a delete that was applied without a reply.
		isDeleted := request.Op() == wire.OpDelete && (result.Err == wire.OK || result.Err == wire.NoNode)
		if exists && (isCreated || isDeleted) {
			r.endZnode(old)
		}
		if s := r.sessions[x.Session]; s != nil && isCreated && create.Mode.Ephemeral() {
			r.znodes[znode] = ZnodeSpan{From: r.now(), Path: znode, Owner: s.Number,
				IsSequential: create.Mode.Sequential(), zxid: x.Header.Zxid}
		}
	}
}

// OnWatchEvent implements Observer.
func (r *TimelineRecorder) OnWatchEvent(wire.SessionID, *wire.WatchEvent) {}

// Finish ends all spans, and returns them.
func (r *TimelineRecorder) Finish() Timeline {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sessions {
		r.endSession(s)
	}
	t := r.finished
	r.finished = Timeline{}
	slices.SortFunc(t.Sessions, func(a, b SessionSpan) int { return cmp.Compare(a.Number, b.Number) })
	slices.SortFunc(t.Znodes, func(a, b ZnodeSpan) int { return cmp.Compare(a.zxid, b.zxid) })
	return t
}
