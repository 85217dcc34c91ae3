package httpapi

import (
	"cmp"
	"maps"
	"net/http"
	"slices"

	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/monitor"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/wire"
)

// maxWatchers limits the watches that are listed for one path, which the tree actor does in one step.
const maxWatchers = 1000

var watchKindNames = map[watch.Kind]string{
	watch.DataWatch:       "data",
	watch.ChildWatch:      "children",
	watch.PersistentWatch: "persistent",
	watch.RecursiveWatch:  "persistent_recursive",
}

// watchList answers the admin command "watch_list". Unlike ZooKeeper's commands, it lists watches of every kind.
func (s *commandService) watchList(q *commandRequest) (*adminapi.WatchList, error) {
	if params := q.URL.Query(); params.Has("path") {
		return s.watchersOf(q, params.Get("path"))
	}
	lists, err := s.tree.list(responder.ListWatchesByKind)
	if err != nil {
		return nil, err
	}
	if lists == nil {
		return nil, refusal(http.StatusServiceUnavailable, monitor.NotServingMessage)
	}
	q.tree = lists
	return &adminapi.WatchList{Watches: describeWatches(lists.WatchesByKind, s.visiblePaths(q))}, nil
}

// watchersOf lists the watches that cover a path.
func (s *commandService) watchersOf(q *commandRequest, path string) (*adminapi.WatchList, error) {
	if !wire.ValidKeeperPath(path) {
		return nil, errInvalidPath
	}
	found, err := s.inspectZnode(q, responder.Inspect{Path: path, MaxWatchers: maxWatchers})
	if err != nil {
		return nil, err
	}
	watchers := found.Watchers
	if !s.accessRules(q.tree, "").CanSeePath(q.caller, watchers.RestrictiveACLs) {
		return nil, refusal(http.StatusForbidden, "Not authorized")
	}
	seesAncestors := func(string) bool { return true }
	return &adminapi.WatchList{Watches: describeWatches(watchers.Paths, seesAncestors), Truncated: watchers.Truncated}, nil
}

// describeWatches orders watches by session, kind and path.
func describeWatches(paths map[responder.WatchGroup][]string, sees func(path string) bool) []adminapi.WatchGroup {
	groups := slices.SortedFunc(maps.Keys(paths), func(a, b responder.WatchGroup) int {
		return cmp.Or(cmp.Compare(a.Session, b.Session), cmp.Compare(a.Kind, b.Kind))
	})
	described := make([]adminapi.WatchGroup, len(groups))
	for i, g := range groups {
		all := unique(paths[g])
		visible := slices.DeleteFunc(all, func(path string) bool { return !sees(path) })
		described[i] = adminapi.WatchGroup{Session: g.Session.String(), Kind: watchKindNames[g.Kind], Paths: visible, Hidden: len(all) - len(visible)}
	}
	return described
}
