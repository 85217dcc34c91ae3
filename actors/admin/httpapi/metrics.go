package httpapi

import (
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/rs/zerolog"

	"troupe/actors/data/tree/responder"
)

// metricsPath is the Prometheus route, on both the metrics port and the admin port.
const metricsPath = "/metrics"

// metricsHandler returns the handler that gives Prometheus the metrics.
func (s *Server) metricsHandler(withNamespaces bool) http.Handler {
	registry := s.o.Info.PrometheusRegistry(s.o.Info.Config.Exporter.Runtime, func() *responder.TreeStats {
		d, err := s.tree.describe()
		if err != nil {
			s.o.Log.Warn().Str("code", "tree_metrics_unavailable").Err(err).Msg("data tree metrics are missing from this Prometheus scrape")
		}
		if !withNamespaces {
			return d.WithoutNamespaces()
		}
		return d
	})
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{ErrorLog: errorLog{s.o.Log}, ErrorHandling: promhttp.ContinueOnError,
		Timeout: treeTimeout + time.Second})
}

// errorLog passes errors of Prometheus's library to the server's log.
type errorLog struct{ zerolog.Logger }

// Println implements promhttp.Logger.
func (l errorLog) Println(v ...any) {
	l.Warn().Str("code", "metric_export_failed").Interface("error", v).Msg("a metric could not be exported to Prometheus")
}

// serveMetricsPort serves the metrics port. It has the health checks too, since the admin port is loopback-only by default.
func (s *Server) serveMetricsPort(w http.ResponseWriter, r *http.Request) {
	switch {
	case s.canonicalPath(r.URL.Path) == metricsPath:
		s.serveMetrics(w, r, "metrics port", s.metrics)
	case !s.servePublic(w, r):
		http.NotFound(w, r)
	}
}

// serveMetrics lets concurrent scrapes of one port share a response.
func (s *Server) serveMetrics(w http.ResponseWriter, r *http.Request, port string, handler http.Handler) {
	form := r.Method + " " + r.Header.Get("Accept") + " " + r.Header.Get("Accept-Encoding")
	s.serveInPool(w, r, s.queryPool, metricsPath+" "+port+" "+form, handler.ServeHTTP)
}

// servePublic serves the health checks and metrics, which need no authentication. It returns false for other requests.
func (s *Server) servePublic(w http.ResponseWriter, r *http.Request) bool {
	switch path := s.canonicalPath(r.URL.Path); path {
	case "/livez":
		s.serveInPool(w, r, s.probePool, path, s.prober.serveLiveness)
	case "/readyz":
		switch {
		case r.URL.Query().Has("voting"):
			s.serveInPool(w, r, s.probePool, path+"?voting", s.prober.serveVotingReadiness)
		case r.Header.Get("Accept") == checksMediaType:
			s.serveInPool(w, r, s.probePool, path+" "+checksMediaType, s.prober.serveChecks)
		default:
			s.serveInPool(w, r, s.probePool, path, s.prober.serveReadiness)
		}
	case healthPath:
		s.serveInPool(w, r, s.probePool, path+"?"+r.URL.RawQuery, s.prober.serveHealth)
	case keeperReady:
		s.serveInPool(w, r, s.probePool, path, s.prober.serveKeeperReady)
	case metricsPath:
		s.serveMetrics(w, r, "admin port", s.adminMetrics)
	default:
		return false
	}
	return true
}
