package service

import (
	"maps"
	"time"

	"troupe/wire"
)

// renewalTime is how long a client may take to set a watch again after its event, or to retry a create.
const renewalTime = 3 * time.Second

type watchKind string

const (
	dataWatch       watchKind = "watch"
	childWatch      watchKind = "child watch"
	persistentWatch watchKind = "persistent watch"
	recursiveWatch  watchKind = "recursive watch"
)

var (
	allWatchKinds = []watchKind{dataWatch, childWatch, persistentWatch, recursiveWatch}

	firedBy = map[wire.EventType][]watchKind{
		wire.EventNodeCreated:         {dataWatch},
		wire.EventNodeDataChanged:     {dataWatch},
		wire.EventNodeChildrenChanged: {childWatch},
		wire.EventNodeDeleted:         {dataWatch, childWatch},
	}
	removedBy = map[wire.WatcherType][]watchKind{
		wire.WatcherData:       {dataWatch},
		wire.WatcherChildren:   {childWatch},
		wire.WatcherPersistent: {persistentWatch},
		wire.WatcherRecursive:  {recursiveWatch},
		wire.WatcherAny:        allWatchKinds,
	}
)

type watchKey struct {
	kind watchKind
	path string
}

// watch is a watch of one session, with its renewals.
type watch struct {
	setAt     time.Duration
	firedAt   time.Duration // 0 while it is set
	isRenewed bool          // it has been set again after an event
	exists    bool          // the znode did when the watch was last set
}

func (w *watch) isHeld(now time.Duration) bool { return w.firedAt == 0 || now-w.firedAt < renewalTime }

// isLasting reports whether the watch is set, or is likely to be set again.
func (w *watch) isLasting(now time.Duration) bool {
	return w.firedAt == 0 || w.isRenewed && w.isHeld(now)
}

func (t *Tracker) trackWatches(s *session, request wire.Request, result wire.ErrorCode) {
	if r, is := request.(*wire.Exists); is && r.Watch && result == wire.NoNode {
		t.setWatches(s, dataWatch, false, r.Path)
	}
	setIf := func(isAsked bool, kind watchKind) {
		if isAsked {
			t.setWatches(s, kind, true, wire.PathOf(request))
		}
	}
	if result != wire.OK {
		return
	}
	switch r := request.(type) {
	case *wire.Exists:
		setIf(r.Watch, dataWatch)
	case *wire.GetData:
		setIf(r.Watch, dataWatch)
	case *wire.GetChildren:
		setIf(r.Watch, childWatch)
	case *wire.ListChildren:
		setIf(r.Watch, childWatch)
	case *wire.AddWatch:
		setIf(r.Mode == wire.WatchPersistent, persistentWatch)
		setIf(r.Mode == wire.WatchPersistentRecursive, recursiveWatch)
	case *wire.SetWatches:
		t.setWatches(s, dataWatch, true, r.Data...)
		t.setWatches(s, dataWatch, false, r.Exist...)
		t.setWatches(s, childWatch, true, r.Child...)
		t.setWatches(s, persistentWatch, true, r.Persistent...)
		t.setWatches(s, recursiveWatch, true, r.Recursive...)
	case *wire.Watches:
		if r.Kind == wire.OpRemoveWatches {
			t.removeWatches(s, r)
		}
	}
}

func (t *Tracker) setWatches(s *session, kind watchKind, exists bool, paths ...string) {
	now := t.now()
	for _, path := range paths {
		key := watchKey{kind: kind, path: path}
		w := s.watches[key]
		if w == nil || !w.isHeld(now) {
			w = &watch{setAt: now}
			s.watches[key] = w
			t.onWatch(s, key)
		}
		w.isRenewed = w.isRenewed || w.firedAt > 0
		w.firedAt = 0
		w.exists = exists
		if steady := t.baseline.watches[key]; steady != nil {
			steady.isRenewed = steady.isRenewed || w.isRenewed
			steady.hasFired = false
			steady.isRemoved = false
		}
	}
}

func (t *Tracker) removeWatches(s *session, r *wire.Watches) {
	for _, kind := range removedBy[r.Type] {
		key := watchKey{kind: kind, path: r.Path}
		delete(s.watches, key)
		if steady := t.baseline.watches[key]; steady != nil {
			steady.isRemoved = true
		}
	}
}

// OnWatchEvent implements application.Observer.
func (t *Tracker) OnWatchEvent(id wire.SessionID, event *wire.WatchEvent) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.baseline.setExists(event.Path, event.Type != wire.EventNodeDeleted)
	for _, kind := range firedBy[event.Type] {
		key := watchKey{kind: kind, path: event.Path}
		if s := t.sessions[id]; s != nil && s.watches[key] != nil {
			s.watches[key].firedAt = t.now()
		}
		if steady := t.baseline.watches[key]; steady != nil {
			steady.hasFired = true
		}
	}
}

// heldWatches returns the watches of the connected sessions, and forgets those that were not renewed.
func (t *Tracker) heldWatches() map[watchKey][]*watch {
	now := t.now()
	held := make(map[watchKey][]*watch)
	for _, s := range t.connectedSessions() {
		maps.DeleteFunc(s.watches, func(_ watchKey, w *watch) bool { return !w.isHeld(now) })
		for key, w := range s.watches {
			held[key] = append(held[key], w)
		}
	}
	return held
}
