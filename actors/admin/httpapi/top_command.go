package httpapi

import (
	"context"
	"net/http"
	"sync"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/monitor"
	"troupe/actors/admission"
	"troupe/actors/data/tree/znode"
	"troupe/cluster/fair"
	"troupe/cluster/health"
	"troupe/wire"
)

const (
	peerUsageTimeout = 2 * time.Second
	// peerUsageTTL is how long the load statistics of other members are cached. Members update their rates at this
	// interval.
	peerUsageTTL = time.Second
)

// memberUsage holds one member's load statistics for the admin command "top".
type memberUsage struct {
	adminapi.MemberResult
	usage admission.Usage
}

// peerUsage caches the other members' load statistics, so that HTTP clients cannot flood those members through this
// server.
type peerUsage struct {
	mu        sync.Mutex
	fetchedAt time.Time
	members   []memberUsage
}

// get returns the load statistics of each member, and fetches them if the cache is stale. This server's own entry is
// empty. The caller must not modify the result.
func (p *peerUsage) get(c monitor.ClientControl, r health.Report) []memberUsage {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.fetchedAt) < peerUsageTTL {
		return p.members
	}
	ctx, cancel := context.WithTimeout(context.Background(), peerUsageTimeout)
	defer cancel()
	members := make([]memberUsage, len(r.Members))
	var all sync.WaitGroup
	for i, m := range r.Members {
		members[i].ID = m.ID
		if m.ID != r.ReportedBy && !r.Standalone {
			all.Go(func() {
				var err error
				members[i].usage, err = c.PeerUsage(ctx, m.ID)
				if err != nil {
					members[i].Error = err.Error()
				}
			})
		}
	}
	all.Wait()
	p.fetchedAt, p.members = time.Now(), members
	return members
}

// top lists the clients and the paths with the most load in the ensemble or, with scope=server, on this server.
func (s *commandService) top(q *commandRequest) (*adminapi.Top, error) {
	c, limit, err := s.clientControl(q, 20)
	if err != nil {
		return nil, err
	}
	if name := q.URL.Query().Get("paths_of"); name != "" {
		return s.topPathsOf(q, c, name, limit)
	}
	var members []memberUsage
	switch r := s.o.Info.Health(); q.URL.Query().Get("scope") {
	case "", "ensemble":
		members = s.peerUsage.get(c, r)
	case "server":
		members = []memberUsage{{ID: r.ReportedBy}}
	default:
		return nil, refusal(http.StatusBadRequest, "the URL parameter scope must be ensemble or server")
	}
	clients, paths := c.Admission().Clients(), c.Admission().Paths()
	servers := make([]adminapi.MemberResult, len(members))
	for i, m := range members {
		servers[i] = m.MemberResult
		clients, paths = append(clients, m.usage.Clients...), append(paths, m.usage.Paths...)
	}
	sample, err := c.SampleWatches(pathNames(paths), treeTimeout)
	if err != nil {
		return nil, err
	}
	for path, n := range sample.Watches {
		paths = append(paths, admission.PathUsage{Path: path, Watches: float64(n)})
	}
	paths = s.topPaths(q, paths, sample.RestrictiveACLs, limit)
	if !s.canSeeUserNames(q) {
		for i := range clients {
			if isUser(clients[i].Client) {
				clients[i].Client = hiddenUsers
			}
		}
	}
	return &adminapi.Top{Servers: servers, Clients: admission.TopClients(clients, limit), Paths: paths, LargeZnodes: s.largeZnodes(q)}, nil
}

func isUser(client string) bool { return !isAddress(client) && client != fair.Backup.String() }

// topPathsOf lists the paths that one client requests most from this server.
func (s *commandService) topPathsOf(q *commandRequest, c monitor.ClientControl, client string, limit int) (*adminapi.Top, error) {
	switch {
	case q.URL.Query().Get("scope") != "server":
		return nil, refusal(http.StatusBadRequest, "the URL parameter paths_of needs scope=server")
	case isUser(client) && !s.canSeeUserNames(q):
		return nil, refusal(http.StatusForbidden, "Not authorized to select paths by user")
	}
	paths := c.Admission().PathsOf(client)
	sample, err := c.SampleWatches(pathNames(paths), treeTimeout)
	if err != nil {
		return nil, err
	}
	return &adminapi.Top{Servers: []adminapi.MemberResult{{ID: s.ownID()}}, Clients: []admission.ClientUsage{}, LargeZnodes: []znode.LargeZnode{},
		Paths: s.topPaths(q, paths, sample.RestrictiveACLs, limit), PathsOf: client}, nil
}

func pathNames(rows []admission.PathUsage) []string {
	names := make([]string, len(rows))
	for i := range rows {
		names[i] = rows[i].Path
	}
	return names
}

// largeZnodes returns the znodes that are nearest to jute.maxbuffer, without the paths that ACLs hide from the caller.
func (s *commandService) largeZnodes(q *commandRequest) []znode.LargeZnode {
	rules, rows := s.accessRules(q.tree, ""), []znode.LargeZnode{}
	for _, z := range q.tree.LargeZnodes {
		if !rules.CanSeePath(q.caller, z.RestrictiveACLs) {
			z.Path = hiddenPaths
		}
		rows = append(rows, z.LargeZnode)
	}
	return rows
}

// topPaths merges rows, and returns the busiest paths. Paths that ACLs hide from the caller are summed into one row. All
// servers have the same ACLs, so this server can check them all.
func (s *commandService) topPaths(q *commandRequest, rows []admission.PathUsage, restrictiveACLs map[string][][]wire.ACL, limit int) []admission.PathUsage {
	rules, table, hidden := s.accessRules(q.tree, ""), admission.PathUsageTable{}, admission.PathUsage{Path: hiddenPaths}
	for _, u := range rows {
		if rules.CanSeePath(q.caller, restrictiveACLs[u.Path]) && (wire.ValidKeeperPath(u.Path) || !q.tree.HasPrivateZnodes) {
			table.Add(u)
		} else {
			hidden.Add(u)
		}
	}
	table.CollapseToMaxRows(limit)
	if hidden.Requests > 0 || hidden.Watches > 0 {
		table.Add(hidden)
	}
	return table.Rows()
}
