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
	byRoot map[string]map[*subscription]bool
}

// subscription collects the paths of watch events at and below its roots.
type subscription struct {
	router *eventRouter
	roots  map[string]bool // guarded by the router's mutex
	depth  int             // how many levels below a root are included
	fired  map[string]bool // guarded by the router's mutex
	wake   chan struct{}
}

// subscribe must be called before the watch is set, so that no event is missed.
func (r *eventRouter) subscribe(root string, depth int) *subscription {
	s := r.newSubscription(depth)
	s.add(root)
	return s
}

func (r *eventRouter) newSubscription(depth int) *subscription {
	return &subscription{router: r, roots: map[string]bool{}, depth: depth, fired: map[string]bool{}, wake: make(chan struct{}, 1)}
}

// add subscribes to another root. Like subscribe, it precedes the watch.
func (s *subscription) add(root string) {
	r := s.router
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byRoot == nil {
		r.byRoot = map[string]map[*subscription]bool{}
	}
	if r.byRoot[root] == nil {
		r.byRoot[root] = map[*subscription]bool{}
	}
	r.byRoot[root][s] = true
	s.roots[root] = true
}

func (r *eventRouter) dispatch(event wire.WatchEvent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for root, depth := event.Path, 0; ; root, depth = path.Dir(root), depth+1 {
		for s := range r.byRoot[root] {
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

func (s *subscription) remove(root string) {
	s.router.mu.Lock()
	defer s.router.mu.Unlock()
	s.removeLocked(root)
}

func (s *subscription) cancel() {
	s.router.mu.Lock()
	defer s.router.mu.Unlock()
	for root := range s.roots {
		s.removeLocked(root)
	}
}

func (s *subscription) removeLocked(root string) {
	delete(s.roots, root)
	delete(s.router.byRoot[root], s)
	if len(s.router.byRoot[root]) == 0 {
		delete(s.router.byRoot, root)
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
