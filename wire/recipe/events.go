package recipe

import (
	"context"
	"maps"
	"path"
	"slices"
	"sync"

	"troupe/wire"
	"troupe/wire/client"
)

// eventRouter passes a client's watch events to the subscriptions of their paths.
type eventRouter struct {
	mu     sync.Mutex
	byRoot map[string][]*subscription
}

// subscription collects the paths of watch events at and below a root.
type subscription struct {
	router *eventRouter
	root   string
	depth  int             // how many levels below the root are included
	fired  map[string]bool // guarded by the router's mutex
	wake   chan struct{}
}

// subscribe must be called before the watch is set, so that no event is missed.
func (r *eventRouter) subscribe(root string, depth int) *subscription {
	s := &subscription{router: r, root: root, depth: depth, fired: map[string]bool{}, wake: make(chan struct{}, 1)}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byRoot == nil {
		r.byRoot = map[string][]*subscription{}
	}
	r.byRoot[root] = append(r.byRoot[root], s)
	return s
}

func (r *eventRouter) dispatch(event wire.WatchEvent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for root, depth := event.Path, 0; ; root, depth = path.Dir(root), depth+1 {
		for _, s := range r.byRoot[root] {
			if depth > s.depth {
				continue
			}
			s.fired[event.Path] = true
			select {
			case s.wake <- struct{}{}:
			default:
			}
		}
		if root == path.Dir(root) {
			return
		}
	}
}

func (s *subscription) cancel() {
	r := s.router
	r.mu.Lock()
	defer r.mu.Unlock()
	r.byRoot[s.root] = slices.DeleteFunc(r.byRoot[s.root], func(other *subscription) bool { return other == s })
	if len(r.byRoot[s.root]) == 0 {
		delete(r.byRoot, s.root)
	}
}

// next waits for events, and returns their paths. It fails with client.ErrConnectionLost when conn ends, because its
// watches end with it.
func (s *subscription) next(ctx context.Context, conn *connection) ([]string, error) {
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-conn.Done():
		return nil, client.ErrConnectionLost
	case <-s.wake:
	}
	s.router.mu.Lock()
	defer s.router.mu.Unlock()
	paths := slices.Sorted(maps.Keys(s.fired))
	s.fired = map[string]bool{} // clearing would keep the size of the largest burst, and cost that much each time
	return paths, nil
}
