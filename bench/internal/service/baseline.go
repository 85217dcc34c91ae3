package service

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"time"

	"troupe/bench/internal/application"
)

// SteadyTime is how long a service must have held something for it to be compared.
const SteadyTime = 10 * time.Second

// startup finds out when a service has stopped acquiring new things.
type startup struct {
	peaks  map[string]int
	used   map[string]bool // the patterns of its requests; nil after the baseline
	grewAt time.Duration
}

func (s *startup) observe(what string, count int, now time.Duration) {
	if count > s.peaks[what] {
		remember(s.peaks, what, count)
		s.grewAt = now
	}
}

// onRequest has a table of its own, so that a flood of random names does not evict the peaks.
func (s *startup) onRequest(path string, now time.Duration) {
	if s.used == nil {
		return
	}
	if pattern := application.Pattern(path); !s.used[pattern] {
		remember(s.used, pattern, true)
		s.grewAt = now
	}
}

// onWatch counts each session that sets a watch for the first time. If its watch missed the baseline, it would later stand
// in for the watch that another session has lost.
func (t *Tracker) onWatch(s *session, key watchKey) {
	if t.startup.used == nil {
		return
	}
	what := string(key.kind) + " " + application.Pattern(key.path)
	if s.watchedAtStartup[what] {
		return
	}
	remember(s.watchedAtStartup, what, true)
	watchers := slices.DeleteFunc(t.connectedSessions(), func(other *session) bool { return !other.watchedAtStartup[what] })
	t.startup.observe(what, len(watchers), t.now())
}

// restart forgets a set-up step that has ended before the service connects. It does nothing after the baseline.
func (s *startup) restart() {
	if s.used != nil {
		clear(s.peaks)
		clear(s.used)
	}
}

// HasLastingSession reports whether a connected session is at least SteadyTime old.
func (t *Tracker) HasLastingSession() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.countLastingSessions() > 0
}

func (t *Tracker) countLastingSessions() int {
	return len(slices.DeleteFunc(t.connectedSessions(), func(s *session) bool { return t.now()-s.openedAt < SteadyTime }))
}

// HasStarted reports whether the service has a lasting session, and has used and acquired nothing new for SteadyTime. Many
// services connect long before they register, so one that has had no ephemeral znode must also have been quiet for timeToRegister.
// So must one with a young znode, which may be no brief lock: Patroni creates its registration again when its state changes.
func (t *Tracker) HasStarted(timeToRegister time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	quietFor := t.now() - t.startup.grewAt
	isYoung := func(z *znode) bool { return t.now()-z.createdAt < SteadyTime }
	mayBeRegistering := t.startup.peaks["znodes"] == 0 || slices.ContainsFunc(t.heldZnodes(), isYoung)
	if mayBeRegistering && quietFor < timeToRegister {
		return false
	}
	return quietFor >= SteadyTime && t.countLastingSessions() > 0
}

// baseline is what the service held steadily before the first fault.
type baseline struct {
	sessions     int
	sharingPairs int // see Tracker.countSharingPairs
	znodes       map[string]*steadyZnode
	watches      map[watchKey]*steadyWatch
	counts       map[string]int  // of the steady znodes, by pattern
	families     map[string]bool // of the steady znodes: see Family
	unsteady     map[string]bool // the patterns of which znodes came or went
	brief        map[string]bool // those of which several went, and none stayed
}

// closure is when the service has closed the session that held something, or 0.
type closure struct{ closedAt time.Duration }

// onOpened takes a session that follows within SteadyTime for the successor, which has to hold the same.
func (c *closure) onOpened(now time.Duration) {
	if now-c.closedAt < SteadyTime {
		c.closedAt = 0
	}
}

type steadyZnode struct {
	closure
	pattern string
}

type steadyWatch struct {
	closure
	sessions        int
	isOnEphemeral   bool
	isOnMembers     bool // it watches the list of steady ephemeral znodes
	existed, exists bool // its znode, at the baseline and now
	isRenewed       bool // see watch.isRenewed
	hasFired        bool // since it was last set
	isRemoved       bool // since it was last set

	// holdersAtFault are the sessions that had the watch when the first of them lost its connection, without those that the
	// service has closed since. It is nil until then. Later holders may only have taken over a role.
	holdersAtFault map[*session]bool
}

// Holdings lists what a service holds steadily.
type Holdings struct {
	Sessions   int      `json:"sessions"`
	Ephemerals []string `json:"ephemerals"`
	Watches    []string `json:"watches"` // the watched paths
}

// TakeBaseline notes what the service has held for SteadyTime.
func (t *Tracker) TakeBaseline() Holdings {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.startup.used = nil
	since := max(0, t.now()-SteadyTime)
	t.baseline = baseline{sessions: t.countLastingSessions(), znodes: make(map[string]*steadyZnode), watches: make(map[watchKey]*steadyWatch),
		counts: make(map[string]int), families: make(map[string]bool), unsteady: make(map[string]bool), brief: make(map[string]bool)}
	b := &t.baseline
	t.noteSteadyZnodes(since)
	t.noteSteadyWatches(since)
	b.sharingPairs = t.countSharingPairs()
	var watched []string
	for _, key := range sortedKeys(b.watches) {
		watched = append(watched, key.path)
	}
	return Holdings{Sessions: b.sessions, Ephemerals: slices.Sorted(maps.Keys(b.znodes)), Watches: slices.Compact(watched)}
}

func (t *Tracker) noteSteadyZnodes(since time.Duration) {
	b := &t.baseline
	for pattern, r := range t.releases {
		b.unsteady[pattern] = r.last > since
		b.brief[pattern] = r.previous > since
		r.unreplaced = 0
		t.releases[pattern] = r
	}
	held := t.heldZnodes()
	for _, z := range held {
		switch {
		case z.createdAt > since:
			b.unsteady[z.pattern] = true
		case z.isSequential() && t.releases[z.pattern].last > since: // it waits in a queue that moves
		case z.isReplyLost && slices.ContainsFunc(held, z.isRepeatedBy): // a reply may be lost at the start
		default:
			b.znodes[z.path] = &steadyZnode{pattern: z.pattern}
			b.counts[z.pattern]++
			b.families[Family(z.path)] = true
			b.brief[z.pattern] = false
		}
	}
}

func (t *Tracker) noteSteadyWatches(since time.Duration) {
	b := &t.baseline
	parents := make(map[string]bool)
	for znode := range b.znodes {
		parents[path.Dir(znode)] = true
	}
	for key, watches := range t.heldWatches() {
		steady := &steadyWatch{isOnEphemeral: b.znodes[key.path] != nil, isOnMembers: key.kind == childWatch && parents[key.path]}
		for _, w := range watches {
			if w.setAt <= since && w.isLasting(t.now()) {
				steady.sessions++
				steady.existed = w.exists
				steady.exists = w.exists
				steady.isRenewed = steady.isRenewed || w.isRenewed
			}
		}
		// A contender leaves a watch behind if the znode that it waits for is already gone.
		isOfBriefLock := !steady.isOnEphemeral && t.looksEphemeral(key.path)
		if steady.sessions > 0 && !isOfBriefLock && !t.isLockQueue(key, parents) {
			b.watches[key] = steady
		}
	}
}

// looksEphemeral reports whether the service has had an ephemeral znode with a name like this one.
func (t *Tracker) looksEphemeral(znode string) bool {
	return t.znodes[znode] != nil || t.startup.peaks["znode "+application.Pattern(znode)] > 0
}

// isLockQueue reports whether a watch is on children that were all brief and ephemeral. A contender sets it only if it has to wait.
func (t *Tracker) isLockQueue(key watchKey, steadyParents map[string]bool) bool {
	if key.kind != childWatch || steadyParents[key.path] {
		return false
	}
	parent := application.Pattern(key.path)
	for pattern := range t.releases {
		if path.Dir(pattern) == parent {
			return true
		}
	}
	return false
}

func (t *Tracker) onClosed(s *session) {
	patterns := make(map[string]bool)
	for _, z := range t.znodes {
		if z.owner == s {
			patterns[z.pattern] = true
		}
	}
	for _, steady := range t.baseline.znodes {
		if patterns[steady.pattern] {
			steady.closedAt = t.now()
		}
	}
	for key := range s.watches {
		if steady := t.baseline.watches[key]; steady != nil {
			steady.closedAt = t.now()
		}
	}
	for _, steady := range t.baseline.watches {
		delete(steady.holdersAtFault, s)
	}
}

// onConnectionLost notes who holds the session's watches, unless an earlier fault has hit them.
func (t *Tracker) onConnectionLost(lost *session) {
	for key := range lost.watches {
		steady := t.baseline.watches[key]
		if steady == nil || steady.holdersAtFault != nil {
			continue
		}
		steady.holdersAtFault = make(map[*session]bool)
		for _, s := range t.connectedSessions() {
			if w := s.watches[key]; w != nil && w.isLasting(t.now()) {
				steady.holdersAtFault[s] = true
			}
		}
	}
}

func (b *baseline) onOpened(now time.Duration) {
	for _, steady := range b.znodes {
		steady.onOpened(now)
	}
	for _, steady := range b.watches {
		steady.onOpened(now)
	}
}

// setExists spares persistent watches, which outlast their znode.
func (b *baseline) setExists(znode string, exists bool) {
	for _, kind := range []watchKind{dataWatch, childWatch} {
		if steady := b.watches[watchKey{kind: kind, path: znode}]; steady != nil {
			steady.exists = exists
		}
	}
}

func (t *Tracker) connectedSessions() []*session {
	return slices.DeleteFunc(slices.Collect(maps.Values(t.sessions)), func(s *session) bool { return s.connections == 0 })
}

// heldZnodes returns the znodes of the connected sessions, the oldest first. Any other is about to expire.
func (t *Tracker) heldZnodes() []*znode {
	held := slices.DeleteFunc(slices.Collect(maps.Values(t.znodes)), func(z *znode) bool { return z.owner.connections == 0 })
	slices.SortFunc(held, func(a, b *znode) int { return cmp.Or(cmp.Compare(a.zxid, b.zxid), cmp.Compare(a.path, b.path)) })
	return held
}

// countSharingPairs returns how many pairs of the steady znodes, or of their replacements, have the same owner.
func (t *Tracker) countSharingPairs() (pairs int) {
	owned := make(map[*session]int)
	for _, z := range t.heldZnodes() {
		if t.baseline.counts[z.pattern] > 0 {
			pairs += owned[z.owner]
			owned[z.owner]++
		}
	}
	return pairs
}

func sortedKeys[V any](watches map[watchKey]V) []watchKey {
	return slices.SortedFunc(maps.Keys(watches), func(a, b watchKey) int {
		return cmp.Or(cmp.Compare(a.path, b.path), cmp.Compare(a.kind, b.kind))
	})
}
