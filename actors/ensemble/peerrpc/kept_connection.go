package peerrpc

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"troupe/actors/ensemble/quorumport"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Linked servers query each other every few seconds, and a TLS handshake costs far more than a query. So both keep the
// connection of a query open, one in each direction. Nothing on the wire says so: if the callee has closed it, the
// caller dials again.
//
// Invariant: a kept connection ends with its link, so revoked credentials do not last longer in it.

// maxKeptTime is how long a callee keeps a connection. A member replaces it sooner: see node.ReconnectInterval.
const maxKeptTime = 2 * time.Minute

// linkState lasts from when a link comes up until it goes down.
type linkState struct {
	hello  *peermsg.Hello
	up     context.Context
	cancel context.CancelFunc
	// outbound holds the kept connection to the peer, or nil. A request takes it out, so that others wait.
	outbound chan *clientConn
	inbound  atomic.Pointer[quorumport.Inbound]

	queries, comparisons failureStreak // guarded by Endpoint.mu
}

// LinkUp says that a link has come up, with the peer's Hello.
func (e *Endpoint) LinkUp(hello *peermsg.Hello) {
	e.LinkDown(hello.Server)
	l := &linkState{hello: hello, outbound: make(chan *clientConn, 1),
		queries: failureStreak{limit: maxFailedQueries}, comparisons: failureStreak{limit: maxFailedComparisons}}
	l.up, l.cancel = context.WithCancel(context.Background())
	l.outbound <- nil
	context.AfterFunc(l.up, func() { (<-l.outbound).discard() })
	e.mu.Lock()
	defer e.mu.Unlock()
	e.linked[hello.Server] = l
}

// LinkDown says that a link has gone down.
func (e *Endpoint) LinkDown(id wire.ServerID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if l := e.linked[id]; l != nil {
		l.cancel()
		delete(e.linked, id)
	}
}

var errLinkDown = errors.New("the link is down")

// link returns the state of the link to a server, or nil if it is down.
func (e *Endpoint) link(id wire.ServerID) *linkState {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.linked[id]
}

// askLinked sends a request on the kept connection if that is allowed and works, and otherwise on a new one.
func (e *Endpoint) askLinked(ctx context.Context, l *linkState, request []byte, newConnection bool) (peermsg.NodeInfo, error) {
	var kept *clientConn
	select {
	case kept = <-l.outbound:
		defer func() { l.outbound <- kept }()
	case <-l.up.Done():
		return peermsg.NodeInfo{}, errLinkDown
	case <-ctx.Done():
		return peermsg.NodeInfo{}, fmt.Errorf("the peer does not answer: %w", ctx.Err())
	}
	if kept != nil && !newConnection {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if response, err := kept.exchange(attempt, request); err == nil {
			return response, nil
		}
	}
	kept.discard()
	kept, response, err := e.open(ctx, e.links.Address(l.hello.Server), request, requestTimeout)
	if response.ProcessID != l.hello.ProcessID { // only the response to a query names the process
		kept.discard()
		kept = nil
	}
	return response, err
}

// linkOfQuery returns the link to the process that has sent a query, or nil for any other request.
func (e *Endpoint) linkOfQuery(c *call) *linkState {
	if !c.kind.periodic || !c.Info.IsQuery() {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, l := range e.linked {
		if l.hello.ProcessID == c.Info.ProcessID {
			return l
		}
	}
	return nil
}

// serveKept answers the periodic requests that follow a query. Naming a linked process grants no access, and at
// worst makes the real one dial again.
func (e *Endpoint) serveKept(conn *quorumport.Inbound, l *linkState) {
	if replaced := l.inbound.Swap(conn); replaced != nil {
		replaced.Drop()
	}
	ctx, cancel := context.WithTimeout(l.up, maxKeptTime)
	defer cancel()
	context.AfterFunc(ctx, conn.Drop)
	conn.Trust()
	for {
		c, err := e.readCall(conn)
		if err != nil || ctx.Err() != nil || !c.kind.periodic {
			return // a caller that still waits dials again
		}
		c.dispatch()
	}
}
