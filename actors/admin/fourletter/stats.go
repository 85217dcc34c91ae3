package fourletter

import (
	"fmt"

	"troupe/actors/admin/monitor"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

func (w *Handler) isro(a *response) {
	if w.Mode() == state.RoleReadOnly {
		a.WriteString("ro")
	} else {
		a.WriteString("rw")
	}
}

// writeVersionHeader writes the version header of srvr and stat.
func (w *Handler) writeVersionHeader(a *response) {
	fmt.Fprintf(a, "Zookeeper version: %s\n", w.Version)
	if w.Mode() == state.RoleReadOnly {
		a.WriteString("READ-ONLY mode; serving only read-only clients\n")
	}
}

func (w *Handler) srvr(a *response) {
	w.writeVersionHeader(a)
	w.writeServerSummary(a)
}

func (w *Handler) stat(a *response) {
	w.writeVersionHeader(a)
	a.WriteString("Clients:\n")
	if !w.RedactsWords() {
		for _, c := range w.Metrics.Connections() {
			writeConnectionLine(a, c)
			a.WriteString(")\n")
		}
	}
	a.WriteByte('\n')
	w.writeServerSummary(a)
}

// writeServerSummary writes the statistics at the end of srvr and stat.
func (w *Handler) writeServerSummary(a *response) {
	m := w.Metrics
	l := m.Latency.Stats()
	fmt.Fprintf(a, "Latency min/avg/max: %d/%s/%d\n", l.Min.Milliseconds(), monitor.FormatDecimal(l.Avg), l.Max.Milliseconds())
	fmt.Fprintf(a, "Received: %d\nSent: %d\nConnections: %d\nOutstanding: %d\n", m.PacketsReceived.Load(), m.PacketsSent.Load(),
		len(m.Connections()), m.Outstanding())
	fmt.Fprintf(a, "Zxid: %v\nMode: %s\nNode count: %d\n", a.tree.AppliedZxid, w.Mode(), monitor.NodeCount(a.tree))
	if w.Mode() == state.RoleLeader {
		last, least, most := m.Ensemble.ProposalSize.Stats()
		fmt.Fprintf(a, "Proposal sizes last/min/max: %d/%d/%d\n", last, least, most)
	}
}

func (w *Handler) cons(a *response) {
	for _, c := range w.Metrics.Connections() {
		writeConnectionLine(a, c)
		writeSessionStats(a, c)
		a.WriteString(")\n")
	}
	a.WriteByte('\n')
}

// writeConnectionLine writes the beginning of a connection's line in the output of stat and cons. The number in brackets is 1 if
// the server expects more requests from the client, and 0 if the client has sent a four-letter word.
func writeConnectionLine(a *response, c *metrics.Connection) {
	reading := 0
	if c.Session.Load() != 0 {
		reading = 1
	}
	fmt.Fprintf(a, " /%v[%d](queued=%d,recved=%d,sent=%d", c.Client(), reading, c.Outstanding.Load(), c.Received.Load(),
		c.Sent.Load())
}

// writeSessionStats appends the statistics of the connection's session, if it has one, to the connection's line in cons.
func writeSessionStats(a *response, c *metrics.Connection) {
	id := wire.SessionID(c.Session.Load())
	if id == 0 {
		return
	}
	fmt.Fprintf(a, ",sid=%v,lop=%s,est=%d,to=%d", id, monitor.LastOpName(c), c.Established.UnixMilli(), c.Timeout.Load())
	if xid := c.LastXid.Load(); xid >= 0 {
		fmt.Fprintf(a, ",lcxid=0x%x", xid)
	}
	l := c.Latency.Stats()
	fmt.Fprintf(a, ",lzxid=%v,lresp=%d,llat=%d,minlat=%d,avglat=%d,maxlat=%d", wire.Zxid(c.LastZxid.Load()),
		c.LastReply.Load(), l.Last.Milliseconds(), l.Min.Milliseconds(), int64(l.Avg), l.Max.Milliseconds())
}

func (w *Handler) hash(a *response) {
	fmt.Fprintf(a, "%x: %d\n", uint64(a.tree.AppliedZxid), int64(a.tree.Digest)) // the digest is printed as a signed number, as in Java
}
