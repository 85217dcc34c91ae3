package link

import "sync/atomic"

// Counters has the metrics of a server's links.
type Counters struct {
	LinksUp        atomic.Int64 // links that are up now
	LinksBroken    atomic.Int64 // links that were up and went down
	StreamsRefused atomic.Int64 // streams that this server closed because of their content
	BadFrames      atomic.Int64 // the subset of StreamsRefused with malformed or misplaced frames
	DialFailures   atomic.Int64 // attempts to connect that failed
	StaleFrames    atomic.Int64 // frames dropped because their stream had ended
}
