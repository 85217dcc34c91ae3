package monitor

import (
	"strconv"
	"strings"

	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// LastOpName returns the name of the last request on a connection.
func LastOpName(c *metrics.Connection) string {
	return wire.OpCode(c.LastOp.Load()).Short()
}

// FormatDecimal formats an average as ZooKeeper does: with one to four digits after the point.
func FormatDecimal(v float64) string {
	s := strings.TrimRight(strconv.FormatFloat(v, 'f', 4, 64), "0")
	if strings.HasSuffix(s, ".") {
		s += "0"
	}
	return s
}

// NodeCount returns the number of znodes with the root counted twice, as ZooKeeper does, so that the metrics are
// comparable.
func NodeCount(d *responder.TreeStats) int { return d.Nodes + 1 }
