package httpapi

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"troupe/actors/admin/monitor"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

func (s *commandService) watchSummary(q *commandRequest, o *orderedObject) {
	o.put("num_connections", q.tree.Watchers)
	o.put("num_paths", q.tree.WatchedPaths)
	o.put("num_total_watches", q.tree.Watches)
}

// fetchLists adds lists to q.tree. If it returns false, it has put an error into the response.
func (s *commandService) fetchLists(q *commandRequest, o *orderedObject, lists responder.Lists) bool {
	d, err := s.tree.list(lists)
	switch {
	case err != nil:
		q.fail(o, http.StatusServiceUnavailable, err.Error())
	case d == nil:
		o.put("error", monitor.NotServingMessage)
	default:
		q.tree = d
	}
	return d != nil
}

func (s *commandService) watches(q *commandRequest, o *orderedObject) {
	if !s.fetchLists(q, o, responder.ListWatchesBySession) {
		return
	}
	o.put("session_id_to_watched_paths", visiblePathsBySession(q.tree.WatchesBySession, s.visiblePaths(q)))
}

// visiblePaths returns a filter that reports whether ACLs let the caller see a path.
func (s *commandService) visiblePaths(q *commandRequest) func(path string) bool {
	rules := s.accessRules(q.tree, "")
	return func(path string) bool { return rules.CanSeePath(q.caller, q.tree.RestrictiveACLs[path]) }
}

func (s *commandService) watchesByPath(q *commandRequest, o *orderedObject) {
	if !s.fetchLists(q, o, responder.ListWatchesByPath) {
		return
	}
	all, sees := orderedObject{}, s.visiblePaths(q)
	for _, path := range slices.Sorted(maps.Keys(q.tree.WatchesByPath)) {
		if sees(path) {
			all.put(path, sessionIDNumbers(q.tree.WatchesByPath[path]))
		}
	}
	o.put("path_to_session_ids", all)
}

// dump shows when sessions expire, on a leader and on a standalone server. Other servers know that only for their local
// sessions.
func (s *commandService) dump(q *commandRequest, o *orderedObject) {
	if !s.fetchLists(q, o, responder.ListSessions) {
		return
	}
	at := make(map[int64][]wire.SessionID)
	for _, all := range []map[wire.SessionID]int64{q.tree.SessionExpiry, q.tree.LocalSessionExpiry} {
		for id, end := range all {
			end = s.o.Info.Config.NextTick(end)
			at[end] = append(at[end], id)
		}
	}
	ends := orderedObject{}
	for _, end := range slices.Sorted(maps.Keys(at)) {
		ends.put(strconv.FormatInt(end, 10), sessionIDNumbers(at[end]))
	}
	o.put("expiry_time_to_session_ids", ends)
	sees := s.visiblePaths(q)
	o.put("session_id_to_ephemeral_paths", visiblePathsBySession(q.tree.SessionEphemerals, sees))
	if hidden := hiddenCountsBySession(q.tree.SessionEphemerals, sees); len(hidden) > 0 {
		o.put("session_id_to_hidden_ephemerals", hidden)
	}
}

// hiddenCountsBySession returns how many paths visiblePathsBySession leaves out for each session.
func hiddenCountsBySession(paths map[wire.SessionID][]string, sees func(path string) bool) (all orderedObject) {
	for _, id := range slices.Sorted(maps.Keys(paths)) {
		if hidden := unique(slices.DeleteFunc(slices.Clone(paths[id]), sees)); len(hidden) > 0 {
			all.put(strconv.FormatInt(int64(id), 10), int64(len(hidden)))
		}
	}
	return all
}

func (s *commandService) hash(q *commandRequest, o *orderedObject) {
	var one orderedObject
	one.put("zxid", int64(q.tree.AppliedZxid))
	one.put("digest", int64(q.tree.Digest))
	one.put("digest_version", int(q.tree.ClusterVersion))
	o.put("digests", []orderedObject{one})
}

// visiblePathsBySession returns each session's paths that the caller may see, sorted and deduplicated, ordered by session id.
func visiblePathsBySession(paths map[wire.SessionID][]string, sees func(path string) bool) orderedObject {
	all := orderedObject{}
	for _, id := range slices.Sorted(maps.Keys(paths)) {
		var seen []string
		for _, path := range paths[id] {
			if sees(path) {
				seen = append(seen, path)
			}
		}
		if len(seen) > 0 {
			all.put(strconv.FormatInt(int64(id), 10), unique(seen))
		}
	}
	return all
}

func sessionIDNumbers(ids []wire.SessionID) []int64 {
	list := make([]int64, len(ids))
	for i, id := range ids {
		list[i] = int64(id)
	}
	return unique(list)
}

func unique[T cmp.Ordered](list []T) []T { return slices.Compact(slices.Sorted(slices.Values(list))) }
