package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/monitor"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
	"troupe/wire/treesearch"
)

// maxChildren limits the children in one response. The URL parameter offset pages through the others.
const maxChildren = 1000

var errInvalidPath = refusal(http.StatusBadRequest, "invalid znode path: it must begin with a slash, and must not end with one")

var kindNames = map[wire.NodeKind]string{wire.Persistent: "persistent", wire.Ephemeral: "ephemeral", wire.Container: "container", wire.TTL: "ttl"}

// treeInspector is the part of actors.Server that reads znodes for the admin API.
type treeInspector interface {
	Inspect(*responder.Inspect, time.Duration) (*responder.InspectResult, error)
}

// inspectZnode reads a znode for a query's caller.
func (s *backend) inspectZnode(q *commandRequest, m responder.Inspect) (*responder.InspectResult, error) {
	tree, started := s.o.Info.ServerControl().(treeInspector)
	if !started {
		return nil, refusal(http.StatusServiceUnavailable, monitor.NotServingMessage)
	}
	m.Auth = q.caller.IDs
	found, err := tree.Inspect(&m, treeTimeout)
	switch {
	case err != nil:
		return nil, err
	case found.Code != wire.OK:
		return nil, readRefusal(found.Code, m.Path)
	}
	return found, nil
}

func readRefusal(code wire.ErrorCode, path string) error {
	if code == wire.NoNode {
		return refusal(http.StatusNotFound, "there is no znode "+path)
	}
	return &statusError{status: http.StatusForbidden, why: "Not authorized to read " + path, hiddenPath: path}
}

// znode answers the admin command "znode" with one znode's data, stat, ACL and children. The caller needs read
// permission on that znode, in addition to the command's access right.
func (s *commandService) znode(q *commandRequest) (*adminapi.Znode, error) {
	reply, _, err := s.describeZnode(q)
	return reply, err
}

// describeZnode returns the znode in the URL parameter "path", with the page of its children that the parameters filter,
// offset and limit select, and what the tree has reported of that znode.
func (s *backend) describeZnode(q *commandRequest) (*adminapi.Znode, *responder.InspectResult, error) {
	params := q.URL.Query()
	path := params.Get("path")
	offset, badOffset := strconv.Atoi(cmp.Or(params.Get("offset"), "0"))
	limit, badLimit := strconv.Atoi(cmp.Or(params.Get("limit"), strconv.Itoa(maxChildren)))
	switch {
	case !wire.ValidKeeperPath(path):
		return nil, nil, errInvalidPath
	case badOffset != nil || badLimit != nil || offset < 0 || limit < 1 || limit > maxChildren:
		return nil, nil, refusal(http.StatusBadRequest, "the URL parameter offset must not be negative, and limit must be from 1 to 1000")
	}
	found, names, err := s.readWithSortedChildren(q, path)
	if err != nil {
		return nil, nil, err
	}
	matching := filterNames(names, params.Get("filter"))
	if offset >= len(matching) { // the page is gone, so show the last one
		offset = max(len(matching)-1, 0) / limit * limit
	}
	page := matching[offset:min(offset+limit, len(matching))]
	tree := s.o.Info.ServerControl().(treeInspector) // it has just answered
	holders, err := lockHolders(callersTree{tree, q.caller.IDs}, path, names)
	if err != nil {
		return nil, nil, err
	}
	described := holders[:min(len(holders), maxDescribedHolders)]
	summaries, err := s.inspectZnode(q, responder.Inspect{Path: path, OmitChildren: true, Summarize: slices.Concat(page, described)})
	if err != nil {
		return nil, nil, err
	}
	reply := &adminapi.Znode{
		Path:         path,
		Kind:         kindNames[found.Kind],
		Data:         found.Data,
		Stat:         describeStat(&found.Stat),
		ACL:          showACL(found.ACL, found.Permissions),
		Children:     orEmpty(page),
		Offset:       offset,
		Matching:     len(matching),
		ChildDetails: childDetails(page, summaries.Summaries, holders),
		Holders:      s.describeHolders(q, path, described, summaries.Summaries[len(page):]),
	}
	if len(reply.Holders) > 0 {
		reply.Holder = reply.Holders[0]
	}
	return reply, found, nil
}

func filterNames(names []string, filter string) (matching []string) {
	if filter == "" {
		return names
	}
	filter = strings.ToLower(filter)
	matches := func(name string) bool { return strings.Contains(strings.ToLower(name), filter) }
	for _, name := range names {
		if matches(name) || matches(treesearch.DecodeName(name)) {
			matching = append(matching, name)
		}
	}
	return matching
}

// childDetails describes each child of a page. The object of a child that the caller may not read is empty.
func childDetails(page []string, summaries []responder.ChildSummary, holders []string) []adminapi.Child {
	all := make([]adminapi.Child, len(page))
	for i, name := range page {
		if c := summaries[i]; c.Code == wire.OK {
			all[i].ChildSummary = &adminapi.ChildSummary{Kind: kindNames[c.Kind], DataLength: c.Stat.DataLength, NumChildren: c.Stat.NumChildren}
			all[i].HoldsLock = c.Kind == wire.Ephemeral && slices.Contains(holders, name) && !isUngranted(name, c.Stat.Version)
		}
	}
	return all
}

// sortedListing caches the sorted children of the last large znode, which the console asks for again and again while
// it follows changes. Copying a million names would delay clients, and sorting them takes a second.
type sortedListing struct {
	mu     sync.Mutex
	path   string
	pzxid  wire.Zxid
	names  []string
	expiry *time.Timer
}

// listingTTL is how long the cached listing outlives its last use.
const listingTTL = 30 * time.Second

func (l *sortedListing) get(path string, pzxid wire.Zxid) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.names == nil || l.path != path || l.pzxid != pzxid {
		return nil
	}
	l.expiry.Reset(listingTTL)
	return l.names
}

func (l *sortedListing) put(path string, pzxid wire.Zxid, names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.path, l.pzxid, l.names = path, pzxid, names
	if l.expiry != nil {
		l.expiry.Reset(listingTTL)
		return
	}
	l.expiry = time.AfterFunc(listingTTL, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.names = nil
	})
}

// readWithSortedChildren reads a znode, and returns its children in the order of sortChildren. The caller must not
// modify the names.
func (s *backend) readWithSortedChildren(q *commandRequest, path string) (*responder.InspectResult, []string, error) {
	found, err := s.inspectZnode(q, responder.Inspect{Path: path, OmitChildren: true})
	if err != nil || found.Stat.NumChildren == 0 {
		return found, nil, err
	}
	if names := s.listing.get(path, found.Stat.Pzxid); len(names) == int(found.Stat.NumChildren) {
		return found, names, nil
	}
	found, err = s.inspectZnode(q, responder.Inspect{Path: path})
	if err != nil {
		return nil, nil, err
	}
	sortChildren(found.Children)
	if len(found.Children) > maxChildren {
		s.listing.put(path, found.Stat.Pzxid, found.Children)
	}
	return found, found.Children, nil
}

func describeStat(s *wire.Stat) adminapi.Stat {
	return adminapi.Stat{
		Czxid:          adminapi.Zxid(s.Czxid),
		Mzxid:          adminapi.Zxid(s.Mzxid),
		Pzxid:          adminapi.Zxid(s.Pzxid),
		Ctime:          s.Ctime,
		Mtime:          s.Mtime,
		Version:        s.Version,
		Cversion:       s.Cversion,
		Aversion:       s.Aversion,
		EphemeralOwner: s.EphemeralOwner,
		DataLength:     s.DataLength,
		NumChildren:    s.NumChildren,
	}
}
