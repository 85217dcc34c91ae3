package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"troupe/actors/admin/access"
	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/monitor"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

const (
	// A listing is cut at maxListedNames or maxListedBytes. A response takes no further listing once it has cost that much.
	maxListedNames, maxListedBytes = 100_000, 8 << 20
	// maxParents limits the listings of one request.
	maxParents = 256
	// firstScreen is how many children of a new listing are summarized without being asked for.
	firstScreen = 64
	// maxBrowseRequestBytes limits a request for listings, which needs no login. The page splits a longer one.
	maxBrowseRequestBytes = 128 << 10
)

// listingRequest asks for the children of a znode that is expanded on the Tree page.
type listingRequest struct {
	Path      string
	Filter    string
	Stamp     string   // of the listing that the page has
	Summarize []string // the names of the children in sight
	OmitNames bool     `json:"omit_names"` // only the summaries are wanted
}

// listing has the children of a znode.
type listing struct {
	State     string         `json:"state"` // listed, unchanged, missing or unreadable
	Stamp     string         `json:"stamp"` // changes with the set of children
	Names     []string       `json:"names,omitempty"`
	Matching  int            `json:"matching"`
	Summaries []namedSummary `json:"summaries,omitempty"`

	namesRead, bytesListed int
}

type namedSummary struct {
	Name string `json:"name"`
	adminapi.Child
}

// authorizeBrowsing admits those who may read a single znode: a user who has logged in, or a caller who passes the checks of
// the admin command "znode". If it returns nil, it has responded with an error.
func (s *consoleService) authorizeBrowsing(w http.ResponseWriter, r *http.Request, c access.Caller) *commandRequest {
	q := &commandRequest{Request: r, out: w, caller: c, requiredRight: access.RightReadZnode}
	if c.Authenticated {
		return q
	}
	if r.Header.Get("Authorization") == "" {
		writeConsoleError(w, http.StatusUnauthorized, "login", "log in first")
		return nil
	}
	q.tree = s.treeStatsOrRefuse(w)
	if q.tree == nil {
		return nil
	}
	if status, why := s.auth.authorize(q); why != "" {
		writeConsoleError(w, status, "", why)
		return nil
	}
	return q
}

// treeStatsOrRefuse returns the tree's statistics. If it returns nil, it has responded with an error.
func (s *consoleService) treeStatsOrRefuse(w http.ResponseWriter) *responder.TreeStats {
	stats, err := s.tree.describe()
	if err != nil {
		writeConsoleError(w, http.StatusServiceUnavailable, "away", err.Error())
		return nil
	}
	if stats == nil {
		writeConsoleError(w, http.StatusServiceUnavailable, "away", monitor.NotServingMessage)
	}
	return stats
}

// serveChildren answers the poll of the Tree page. It responds with at least the first listing, and the page asks again for
// the others.
func (s *consoleService) serveChildren(w http.ResponseWriter, r *http.Request, c access.Caller) {
	q := s.authorizeBrowsing(w, r, c)
	if q == nil {
		return
	}
	var request struct{ Parents []listingRequest }
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		writeConsoleError(w, http.StatusBadRequest, "request", err.Error())
		return
	}
	listings := []listing{}
	var names, bytes int
	for _, parent := range request.Parents {
		l, err := s.listChildren(q, parent)
		switch {
		case err == nil:
		case errorStatus(err) == http.StatusNotFound, err == errInvalidPath:
			l = listing{State: "missing"}
		case errorStatus(err) == http.StatusForbidden:
			l = listing{State: "unreadable"}
		default:
			writeConsoleError(w, errorStatus(err), "away", err.Error())
			return
		}
		listings = append(listings, l)
		names += l.namesRead
		bytes += l.bytesListed
		if names >= maxListedNames || bytes >= maxListedBytes || len(listings) == maxParents {
			break
		}
	}
	replyJSON(w, http.StatusOK, orderedObject{{"listings", listings}})
}

// listChildren reads the names only if they have changed, so that following a large znode costs little.
func (s *consoleService) listChildren(q *commandRequest, wanted listingRequest) (listing, error) {
	if !wire.ValidKeeperPath(wanted.Path) {
		return listing{}, errInvalidPath
	}
	inSight := wanted.Summarize[:min(len(wanted.Summarize), maxChildren)]
	stamp, summaries, err := s.summarize(q, wanted.Path, inSight)
	if err != nil || stamp == wanted.Stamp || wanted.OmitNames {
		return listing{State: "unchanged", Stamp: stamp, Summaries: summaries}, err
	}
	_, names, err := s.readWithSortedChildren(q, wanted.Path) // after the stamp, so that the next poll notices a change in between
	if err != nil {
		return listing{}, err
	}
	matching := filterNames(names, wanted.Filter)
	l := listing{State: "listed", Stamp: stamp, Matching: len(matching), namesRead: len(names)}
	for i := 0; i < min(len(matching), maxListedNames) && l.bytesListed < maxListedBytes; i++ {
		l.Names = matching[:i+1]
		l.bytesListed += len(matching[i])
	}
	_, first, err := s.summarize(q, wanted.Path, l.Names[:min(len(l.Names), firstScreen)])
	l.Summaries = append(summaries, first...)
	return l, err
}

// summarize describes those of the named children that exist.
func (s *consoleService) summarize(q *commandRequest, parent string, names []string) (stamp string, all []namedSummary, err error) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "" || strings.Contains(name, "/") })
	found, err := s.inspectZnode(q, responder.Inspect{Path: parent, OmitChildren: true, Summarize: names})
	if err != nil {
		return "", nil, err
	}
	for i, child := range childDetails(names, found.Summaries, nil) {
		if found.Summaries[i].Code != wire.NoNode {
			all = append(all, namedSummary{Name: names[i], Child: child})
		}
	}
	return fmt.Sprint(found.Stat.Pzxid, "/", found.Stat.NumChildren), all, nil
}
