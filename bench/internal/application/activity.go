package application

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"sync"

	"troupe/wire"
)

// maxRememberedPaths bounds the tables of paths that may no longer exist. A full table starts anew.
const maxRememberedPaths = 10_000

// Activity is an Observer that infers the sessions' roles, so that a fault can hit the one that matters. It is safe for
// concurrent use.
type Activity struct {
	journal *Journal

	mu             sync.Mutex
	sessions       map[wire.SessionID]*sessionActivity
	claims         map[string]Claim // by path
	changes        map[string]*change
	usesEphemerals bool
}

type sessionActivity struct {
	Reader
	refused map[string]bool // the paths that it could not create
}

// Reader counts a session's reads.
type Reader struct {
	Session wire.SessionID
	// SharedReads counts its first reads of a znode after another session has changed it. Creates and deletes of ephemeral
	// znodes do not count, since every election has them.
	SharedReads int
	surplus     int // reads less writes
}

// change is the last write to a znode, or to its list of children.
type change struct {
	zxid        wire.Zxid
	isEphemeral bool
	knownTo     []wire.SessionID // the writer, and those that have read since
}

// Claim is an ephemeral znode that may stand for leadership or a lock.
type Claim struct {
	Session     wire.SessionID
	Path        string
	Resource    string // the parent of a sequential znode, or else the path
	IsContended bool   // another session is queued behind it, or has failed to create it

	zxid        wire.Zxid
	isReplyLost bool
	score       int
}

// NewActivity returns an Activity that records stale reads in a journal.
func NewActivity(journal *Journal) *Activity {
	return &Activity{journal: journal, sessions: make(map[wire.SessionID]*sessionActivity), claims: make(map[string]Claim),
		changes: make(map[string]*change)}
}

// OnSession implements Observer.
func (a *Activity) OnSession(id wire.SessionID, how SessionChange) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch how {
	case Opened, Resumed:
		if a.sessions[id] != nil {
			return
		}
		a.sessions[id] = &sessionActivity{Session: id, refused: make(map[string]bool)}
	case Closed, Expired:
		delete(a.sessions, id)
		for znode, c := range a.claims {
			if c.Session == id {
				delete(a.claims, znode)
			}
		}
	}
}

// OnWatchEvent implements Observer.
func (a *Activity) OnWatchEvent(wire.SessionID, *wire.WatchEvent) {}

// OnExchange implements Observer.
func (a *Activity) OnExchange(x Exchange) {
	a.mu.Lock()
	defer a.mu.Unlock()
	s := a.sessions[x.Session]
	if s == nil {
		return
	}
	if !x.Request.Op().IsWrite() {
		a.onRead(s, x.Request, x.Header.Zxid)
		return
	}
	s.surplus--
	results := []wire.Result{{Err: x.Header.Err, Body: x.Reply}}
	if multi, is := x.Reply.(*wire.MultiReply); is {
		results = multi.Results
	}
	hasSucceeded := x.Header.Err == wire.OK && isApplied(x.Reply)
	parts := write{request: x.Request}.parts()
	for i, result := range results[:min(len(results), len(parts))] {
		if hasSucceeded {
			a.onWrite(x, parts[i], wire.CreatedPath(wire.PathOf(parts[i]), result.Body))
		} else if result.Err == wire.NodeExists {
			rememberPath(s.refused, wire.PathOf(parts[i]), true)
		}
	}
}

func (a *Activity) onWrite(x Exchange, part wire.Request, znode string) {
	changed := []string{znode, childrenOf(path.Dir(znode))}
	isEphemeral := false
	switch r := part.(type) {
	case *wire.Create:
		if isEphemeral = r.Mode.Ephemeral(); isEphemeral {
			c := Claim{Session: x.Session, Path: znode, Resource: znode, zxid: x.Header.Zxid, isReplyLost: x.IsLost}
			if r.Mode.Sequential() {
				c.Resource = path.Dir(znode)
			}
			a.claims[znode] = c
			a.usesEphemerals = true
		}
	case *wire.Delete:
		var c Claim
		// The reply to the next holder's create can overtake this one.
		if c, isEphemeral = a.claims[znode]; c.zxid <= x.Header.Zxid {
			delete(a.claims, znode)
		}
	case *wire.SetData:
		changed = changed[:1]
	default:
		return
	}
	for _, key := range changed {
		rememberPath(a.changes, key, &change{zxid: x.Header.Zxid, isEphemeral: isEphemeral, knownTo: []wire.SessionID{x.Session}})
	}
}

func (a *Activity) onRead(s *sessionActivity, request wire.Request, serverZxid wire.Zxid) {
	key := wire.PathOf(request)
	switch r := request.(type) {
	case *wire.GetData, *wire.Exists:
	case *wire.GetChildren:
		key = childrenOf(key)
	case *wire.MultiRead:
		for _, part := range r.Ops {
			a.onRead(s, part, serverZxid)
		}
		return
	default:
		return
	}
	s.surplus++
	last := a.changes[key]
	if last == nil || slices.Contains(last.knownTo, s.Session) {
		return
	}
	last.knownTo = slices.DeleteFunc(append(last.knownTo, s.Session), func(id wire.SessionID) bool { return a.sessions[id] == nil })
	if !last.isEphemeral {
		s.SharedReads++
	}
	if serverZxid < last.zxid {
		a.journal.Addf(StaleRead, "session %v: %v %.200s misses a write of another session", s.Session, request.Op(), wire.PathOf(request))
	}
}

// childrenOf returns the key of a znode's list of children. It is no valid path.
func childrenOf(znode string) string { return znode + "//" }

func rememberPath[V any](table map[string]V, key string, value V) {
	if len(table) == maxRememberedPaths {
		clear(table)
	}
	table[key] = value
}

// UsesEphemerals reports whether the command has ever created an ephemeral znode.
func (a *Activity) UsesEphemerals() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.usesEphemerals
}

// Readers returns all sessions, first those that depend most on the writes of others.
func (a *Activity) Readers() (all []Reader) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range a.sessions {
		all = append(all, s.Reader)
	}
	slices.SortFunc(all, func(x, y Reader) int {
		return cmp.Or(cmp.Compare(y.SharedReads, x.SharedReads), cmp.Compare(y.surplus, x.surplus), cmp.Compare(x.Session, y.Session))
	})
	return all
}

// SharedReads returns Reader.SharedReads of a session, or 0 if the session has ended.
func (a *Activity) SharedReads(id wire.SessionID) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.sessions[id]; s != nil {
		return s.SharedReads
	}
	return 0
}

var suggestsLeadership = regexp.MustCompile(`(?i)lead|lock|latch|elect|master|primary|controller`)

// Claims returns the oldest claim to each resource, the likeliest leader's first. Age alone would mislead: if workers
// register under /members before they compete for /leader, the oldest ephemeral znode is a mere registration.
func (a *Activity) Claims() (ranked []Claim) {
	a.mu.Lock()
	defer a.mu.Unlock()
	queues := make(map[string][]Claim)
	children := make(map[string]int)
	for _, c := range a.claims {
		queues[c.Resource] = append(queues[c.Resource], c)
		children[path.Dir(c.Path)]++
	}
	byAge := func(x, y Claim) int { return cmp.Compare(x.zxid, y.zxid) }
	for _, queue := range queues {
		c := slices.MinFunc(queue, byAge)
		c.IsContended = a.isRefusedToAnother(c) || slices.ContainsFunc(queue, func(other Claim) bool { return other.Session != c.Session })
		if c.IsContended {
			c.score += 2
		}
		if suggestsLeadership.MatchString(c.Path) {
			c.score += 2
		}
		if children[path.Dir(c.Path)] == 1 { // registrations have siblings
			c.score++
		}
		ranked = append(ranked, c)
	}
	slices.SortFunc(ranked, func(x, y Claim) int { return cmp.Or(cmp.Compare(y.score, x.score), byAge(x, y)) })
	return ranked
}

// SuspectsOrphan reports whether a queue begins with a znode whose create got no reply, and its session has queued again.
func (a *Activity) SuspectsOrphan() bool {
	heads := a.Claims()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, lost := range heads {
		if !lost.isReplyLost {
			continue
		}
		for _, c := range a.claims {
			if c.Session == lost.Session && c.Resource == lost.Resource && c.zxid > lost.zxid {
				return true
			}
		}
	}
	return false
}

func (a *Activity) isRefusedToAnother(c Claim) bool {
	for id, s := range a.sessions {
		if id != c.Session && s.refused[c.Path] {
			return true
		}
	}
	return false
}
