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
package fair

// UnitBytes is the number of bytes that take about as much CPU time as one small operation.
const UnitBytes = 4 << 10
