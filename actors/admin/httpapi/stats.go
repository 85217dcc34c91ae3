package httpapi

import (
	"net/http"
	"strconv"

	"troupe/actors/admin/monitor"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
)

func (s *commandService) serverStats(q *commandRequest, o *orderedObject) {
	f := s.o.Info
	o.put("version", f.Version)
	o.put("read_only", f.Mode() == state.RoleReadOnly)
	o.put("server_stats", s.serverSummary(q))
	o.put("client_response", sizeStatsJSON(&f.Metrics.ResponseSizes))
	if f.Mode() == state.RoleLeader {
		o.put("proposal_stats", sizeStatsJSON(&f.Metrics.Ensemble.ProposalSize))
	}
	o.put("node_count", monitor.NodeCount(q.tree))
}

// serverSummary returns the server statistics of the commands server_stats and stats.
func (s *commandService) serverSummary(q *commandRequest) (o orderedObject) {
	f := s.o.Info
	m, h, l := f.Metrics, f.Host(), f.Metrics.Latency.Stats()
	o.put("packets_sent", m.PacketsSent.Load())
	o.put("packets_received", m.PacketsReceived.Load())
	o.put("fsync_threshold_exceed_count", m.Disk.SlowSyncs.Load())
	o.put("client_response_stats", sizeStatsJSON(&m.ResponseSizes))
	o.put("provider_null", false)
	o.put("data_dir_size", h.DataDirSize)
	o.put("log_dir_size", h.LogDirSize)
	o.put("last_processed_zxid", int64(q.tree.AppliedZxid))
	o.put("outstanding_requests", m.Outstanding())
	o.put("server_state", f.Mode())
	o.put("avg_latency", l.Avg)
	o.put("max_latency", l.Max.Milliseconds())
	o.put("min_latency", l.Min.Milliseconds())
	o.put("num_alive_client_connections", m.OpenConnections())
	o.put("uptime", f.Uptime().Milliseconds())
	o.put("auth_failed_count", m.AuthFailed.Load())
	o.put("non_mtlsremote_conn_count", 0)
	o.put("non_mtlslocal_conn_count", 0)
	return o
}

func sizeStatsJSON(s *metrics.SizeStats) (o orderedObject) {
	last, least, most := s.Stats()
	o.put("last_buffer_size", last)
	o.put("min_buffer_size", least)
	o.put("max_buffer_size", most)
	return o
}

func (s *commandService) stats(q *commandRequest, o *orderedObject) {
	s.serverStats(q, o)
	s.addConnections(o, false)
}

func (s *commandService) connections(_ *commandRequest, o *orderedObject) { s.addConnections(o, true) }

// addConnections adds the client connections to the response.
func (s *commandService) addConnections(o *orderedObject, withSessionStats bool) {
	plain, secure := []orderedObject{}, []orderedObject{}
	for _, c := range s.o.Info.Metrics.Connections() {
		if c.TLS.Load() {
			secure = append(secure, connectionJSON(c, withSessionStats))
		} else {
			plain = append(plain, connectionJSON(c, withSessionStats))
		}
	}
	o.put("connections", plain)
	o.put("secure_connections", secure)
}

func connectionJSON(c *metrics.Connection, whole bool) (o orderedObject) {
	o.put("remote_socket_address", c.Client().String())
	o.put("interest_ops", 1) // 1 is Java NIO's OP_READ
	o.put("outstanding_requests", c.Outstanding.Load())
	o.put("packets_received", c.Received.Load())
	o.put("packets_sent", c.Sent.Load())
	if !whole {
		return o
	}
	l := c.Latency.Stats()
	o.put("session_id", c.Session.Load())
	o.put("last_operation", monitor.LastOpName(c))
	o.put("established", c.Established.UnixMilli())
	o.put("session_timeout", int64(c.Timeout.Load()))
	o.put("last_cxid", int64(c.LastXid.Load()))
	o.put("last_zxid", int64(c.LastZxid.Load()))
	o.put("last_response_time", c.LastReply.Load())
	o.put("last_latency", l.Last.Milliseconds())
	o.put("min_latency", l.Min.Milliseconds())
	o.put("avg_latency", int64(l.Avg))
	o.put("max_latency", l.Max.Milliseconds())
	return o
}

func (s *commandService) resetConnections(*commandRequest, *orderedObject) {
	s.o.Info.Metrics.ResetConnections()
}

func (s *commandService) resetStats(*commandRequest, *orderedObject) { s.o.Info.Metrics.ResetServer() }

func (s *commandService) traceMask(_ *commandRequest, o *orderedObject) {
	o.put("tracemask", s.o.Info.TraceMask.Load())
}

func (s *commandService) setTraceMask(q *commandRequest, o *orderedObject) {
	values, given := q.URL.Query()["traceMask"]
	if !given {
		q.fail(o, http.StatusOK, "setTraceMask requires long traceMask argument")
		return
	}
	mask, err := strconv.ParseInt(values[0], 10, 64)
	if err != nil {
		q.fail(o, http.StatusOK, "setTraceMask requires long traceMask argument, got "+values[0])
		return
	}
	s.o.Info.TraceMask.Store(mask)
	o.put("tracemask", mask)
}

// monitor answers the admin command mntr. While the server is not serving, it responds with status 200 and an error
// field, so it fetches the tree's statistics itself.
func (s *commandService) monitor(q *commandRequest, o *orderedObject) {
	d, err := s.tree.describe()
	if err != nil {
		q.fail(o, http.StatusServiceUnavailable, err.Error())
		return
	}
	if d == nil {
		o.put("error", monitor.NotServingMessage)
		return
	}
	if s.o.Info.Config.Grants != nil {
		q.tree = d
		if _, why := s.auth.authenticateCaller(q); why != "" || s.accessRules(d, "").AdmissionRefusal(q.caller) != "" {
			d = d.WithoutNamespaces()
		}
	}
	s.o.Info.WriteMntr(d, func(name string, value any) { o.put(name, value) })
}
