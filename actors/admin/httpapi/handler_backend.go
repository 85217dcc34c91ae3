package httpapi

import (
	"net/http"

	"troupe/actors/internal/admin/httpapi/overload"
)

// backend holds what all admin HTTP handlers share: access to the ZooKeeper server, and the overload-protected HTTP
// server.
type backend struct {
	o          Options
	tree       *treeStatsFetcher
	httpServer *overload.Server
	listing    sortedListing
	auditLines repeatFilter
}

func newBackend(o Options) *backend {
	maxFiles := func() uint64 { return o.Info.Host().MaxOpenFiles }
	front := overload.New(o.Log, o.Info.Config.Admin.IdleTimeout, maxFiles)
	front.HealthPaths = []string{"/livez", "/readyz", keeperReady, o.Info.Config.Keeper.ReadyPath}
	return &backend{o: o, tree: newTreeStatsFetcher(o.TreeStats), httpServer: front,
		auditLines: repeatFilter{write: o.Audit, latest: make(map[string]*attempt)}}
}

// serveInPool runs a handler in a worker pool, and sends its response. Requests with the same key may share one response.
func (s *backend) serveInPool(w http.ResponseWriter, r *http.Request, by *overload.WorkerPool, key string, h http.HandlerFunc) {
	s.httpServer.ServeInPool(w, r, maxRequestBodyBytes, by, key, h)
}
