package peerrpc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Discover sends this server's NodeInfo, which may ask for a change of the membership, and returns the callee's.
func (c Client) Discover(ctx context.Context, address string, own peermsg.NodeInfo) (peermsg.NodeInfo, error) {
	return c.ask(ctx, address, own.Pack())
}

func serveDiscovery(c *call) {
	if c.handlers.Discovery != nil && !c.endpoint.links.IsIsolated() {
		c.respond(c.handlers.Discovery(c.conn.Context(), c.Caller))
	}
}

// ErrIsolated is why a server that would claim a role that it has lost sends no probes, and accepts no links.
var ErrIsolated = errors.New("a part of this server is stuck")

// Probe sends a split-brain probe: a NodeInfo with SplitBrainInfo. A member responds with its own.
func (e *Endpoint) Probe(ctx context.Context, address string, own peermsg.NodeInfo) (peermsg.NodeInfo, error) {
	if e.links.IsIsolated() {
		return peermsg.NodeInfo{}, ErrIsolated
	}
	return e.ask(ctx, address, own.Pack())
}

// Query sends a probe for which NodeInfo.IsQuery holds to a linked member. Only a new connection finds another process at
// that member's address.
func (e *Endpoint) Query(ctx context.Context, id wire.ServerID, own peermsg.NodeInfo, newConnection bool) (peermsg.NodeInfo, error) {
	l := e.link(id)
	if l == nil || e.links.IsIsolated() {
		return peermsg.NodeInfo{}, errLinkDown
	}
	response, err := e.askLinked(ctx, l, own.Pack(), newConnection)
	e.record(l, &l.queries, err)
	return response, err
}

func serveProbe(c *call) {
	var response peermsg.NodeInfo
	if c.endpoint.links.IsIsolated() {
		response = answerWhileIsolated(c.handlers.Probe, c.Caller)
	} else {
		response = c.handlers.Probe(c.Caller)
	}
	if c.conn.FromUnknownHost { // an observer's process id proves nothing, since every response lists it
		response.Observers = nil
	}
	c.respond(response)
}

// answerWhileIsolated answers a split-brain probe without the role and the links that the actors have last published. A
// restarted member would take a link to its former process for a duplicate of itself.
func answerWhileIsolated(probe func(Caller) peermsg.NodeInfo, q Caller) peermsg.NodeInfo {
	q.Info.SplitBrainInfo = &peermsg.SplitBrainInfo{Server: wire.Nobody} // a query, from which this server concludes nothing
	answer := probe(q)
	if own := answer.SplitBrainInfo; own != nil {
		own.Serving = false
		own.Leading = false
		own.ConfirmedTenure = 0
		own.LinkedProcesses = nil
		own.RestartingMembers = nil
		own.ConnectedMembers = []string{own.Address}
	}
	return answer
}

// Health returns the state of a server's data, or nil if its release does not report it.
func (c Client) Health(ctx context.Context, address string) (*peermsg.Health, error) {
	response, err := c.ask(ctx, address, newRequest(peermsg.NodeInfo{}))
	return response.Health, err
}

func serveHealth(c *call) { c.respond(peermsg.NodeInfo{Health: new(c.handlers.Health())}) }

// Migration returns a server's progress in a live migration, or nil if it is starting or its release does not report it.
func (c Client) Migration(ctx context.Context, address string) (*peermsg.Migration, error) {
	response, err := c.ask(ctx, address, newRequest(peermsg.NodeInfo{MigrationRequest: true}))
	return response.Migration, err
}

func serveMigration(c *call) {
	var response peermsg.NodeInfo
	if c.handlers.Migration != nil {
		response.Migration = new(c.handlers.Migration())
	}
	c.respond(response)
}

// Credentials sends the questions of a blind comparison to a linked peer.
func (e *Endpoint) Credentials(ctx context.Context, id wire.ServerID, questions map[string][]byte) (map[string][]byte, error) {
	l := e.link(id)
	if l == nil {
		return nil, errLinkDown
	}
	response, err := e.askLinked(ctx, l, newRequest(peermsg.NodeInfo{Credentials: questions}), false)
	isEmpty := response.Credentials == nil && response.Health == nil // those releases answer with Health
	if err == nil && isEmpty && !e.Dialer.Security.Authenticates() {
		err = fmt.Errorf("it sees them come from %.64q, and without a quorum secret answers only the members' addresses", response.CallerHost)
	}
	e.record(l, &l.comparisons, err)
	return response.Credentials, err
}

func serveCredentials(c *call) {
	var response peermsg.NodeInfo
	if c.handlers.Credentials != nil {
		response.Credentials = c.handlers.Credentials(c.conn.RemoteIP(), c.Info.Credentials)
	}
	c.respond(response)
}

// Usage returns a member's busiest clients and paths.
func (e *Endpoint) Usage(ctx context.Context, id wire.ServerID) (json.RawMessage, error) {
	response, err := e.ask(ctx, e.links.Address(id), newRequest(peermsg.NodeInfo{UsageRequest: true}))
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return nil, errors.New("the request for the peer's busiest clients timed out")
	case err == nil && response.Usage == nil:
		return nil, errors.New("the peer did not report its busiest clients: " +
			"it does not serve clients, or does not know this server's address")
	}
	return response.Usage, err
}

func serveUsage(c *call) {
	var response peermsg.NodeInfo
	if c.handlers.Usage != nil {
		response.Usage = c.handlers.Usage()
	}
	c.respond(response)
}
