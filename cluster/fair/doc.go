// Package fair decides how a server's capacity is divided between clients. It has no I/O, clock or goroutine: package
// admission drives it for a server's connections, and the leader drives it for the writes of the whole ensemble.
//
//	Policy              which client a connection belongs to, and that client's weight and rate limit
//	ContentionDetector  whether clients compete, so that requests need scheduling
//	Queue               a weighted fair queue in front of a limited resource
//	TokenBucket         a token bucket, for rate limits
//	WriteScheduler      the leader's Queue, with a window that adapts to the commit latency
//
// Work is measured in cost units: one for each operation, and one for each UnitBytes of request or reply.
//
// # Scheduling rules
//
// Fair queuing is active only under contention: when a server has seen requests of two clients in the last 10 s, writes
// through other servers included, or when one connection of a client has more than eight times the load of another.
// Otherwise requests are served in order of arrival, up to globalOutstandingLimit at a time. The leader goes on scheduling
// until its queue is empty, because fair shares hide the imbalance that started it. A request to resume a session is
// never queued.
//
// Each server schedules the reads, large replies and bursts of events of its own clients. The leader schedules the writes
// of the whole ensemble, by its own weights. It limits the writes in flight to keep the commit latency below twice the
// unloaded latency plus 3 ms. Competing writers share twice globalOutstandingLimit, and a client below its share may
// exceed that.
//
// A stream of large multis, of about 500 operations or more, can build up a backlog on a slow learner. The leader
// therefore pauses after each, for at most twice as long as it took to commit and apply. Light writers pass meanwhile.
//
// A sync, a linearizable read or a write over 64 KiB loses its fair place if it is pipelined behind a write on the same
// connection. It then waits for all writes that its server has already forwarded to the leader.
package fair

// UnitBytes is the number of bytes that take about as much CPU time as one small operation.
const UnitBytes = 4 << 10
