package session

import (
	"fmt"
	"time"

	"troupe/actors/internal/clientconn/session/explain"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// A Java client closes the connection when it reads the length of a reply that exceeds its own jute.maxbuffer. Other clients
// accept any size, and no client tells its limit. So a trace warns at the reply, and reports a failure if the client then closes.
const (
	// javaMaxReplyBytes is the default of the Java client's jute.maxbuffer.
	javaMaxReplyBytes = 1<<20 - 1
	// crossingRequests is how long requests may still arrive that the client had sent before it saw the reply.
	crossingRequests = 250 * time.Millisecond
	// rejectionTime is how long a client may take to close the connection.
	rejectionTime = 5 * time.Second
)

// oversizedReply is a traced reply that a Java client may reject.
type oversizedReply struct {
	op           wire.OpCode
	path         string
	bytes, limit int
	at           time.Time
}

// noteIfOversized remembers and returns a reply that exceeds the likely limit of a Java client. Otherwise it returns nil.
func (s *Session) noteIfOversized(x *explain.Exchange, now time.Time) *oversizedReply {
	body, mayBeLarge := x.Reply.Body.(wire.ChunkedBody)
	if !mayBeLarge || x.Reply.Err != wire.OK || s.conn.UsesKeeperProtocol() {
		return nil
	}
	bytes, limit := wire.ReplyHeaderSize+body.Size(), javaMaxReplyBytes
	if s.o.MaxFrameBytes > 0 { // a site that lowers the key does so for its clients too, while raising it there is often forgotten
		limit = min(limit, s.o.MaxFrameBytes)
	}
	if bytes <= limit {
		return nil
	}
	path, _ := x.SelectedPath(&requesttrace.Filter{})
	s.lifecycle.oversized = &oversizedReply{op: x.Op, path: requesttrace.Shorten(path), bytes: bytes, limit: limit, at: now}
	return s.lifecycle.oversized
}

func (r *oversizedReply) warning() string {
	return fmt.Sprintf("the reply has %d bytes: a Java client with a jute.maxbuffer of %d rejects it, and reports ConnectionLoss", r.bytes, r.limit)
}

// explainsClose reports whether a client that closes its connection now has shown no sign of accepting the reply. r may be nil.
func (r *oversizedReply) explainsClose(lastRequestAt, now time.Time) bool {
	return r != nil && lastRequestAt.Sub(r.at) < crossingRequests && now.Sub(r.at) < rejectionTime
}

func (r *oversizedReply) describeClose() string {
	return fmt.Sprintf("closed from the client's side right after a reply of %d bytes to %v, as a Java client does if that exceeds its own "+
		"jute.maxbuffer: raise that in the client, or read less", r.bytes, r.op)
}
