package clients

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Clients forwards session requests of this server's clients to the leader, and its answers to this server's tree. Both
// leaders and followers have one.
type Clients struct {
	*sessions.Clients
	tree          *actor.PID
	localSessions *LocalSessions // the server's local sessions; nil unless this leader or follower owns them
}

// New returns the Clients for one period of leading or following. join identifies this server's connection to the leader.
func New(join peermsg.JoinAttemptID, tree *actor.PID, localSessionsEnabled bool) *Clients {
	return &Clients{Clients: sessions.NewClients(join, localSessionsEnabled), tree: tree}
}

// OwnLocalSessions takes ownership of this server's local sessions, until it stops leading or following.
func (cl *Clients) OwnLocalSessions(m *OwnLocalSessions) {
	if cl.Clients.OwnLocalSessions(m.Sessions.Sessions(), m.Sessions.Now()) {
		cl.localSessions = m.Sessions
	}
}

// OnConnectionsRouted starts the timeouts of the local sessions.
func (cl *Clients) OnConnectionsRouted() { cl.Clients.OnConnectionsRouted(cl.localSessions.Now()) }

// End releases the local sessions when this server stops leading or following. If this role never got the local
// sessions, End returns the sessions created meanwhile, which must be marked as global.
func (cl *Clients) End() (created []wire.SessionID) {
	cl.localSessions = nil
	return cl.Clients.End()
}

// Admit handles a client's request to open or resume a session. It returns the request to send to the leader, or nil if
// this server can answer by itself, as for a local session.
func (cl *Clients) Admit(c actor.Context, q *sessions.Admit) *peermsg.OpenSessionRequest {
	answer, ask := cl.Clients.Admit(q, cl.localSessions.Now())
	cl.localSessions.ReportMetrics()
	SendToTree(c, cl.tree, answer)
	return ask
}

// FilterWrites returns the client writes that the leader has to propose, leaving out those that this server handles.
func (cl *Clients) FilterWrites(requests []schema.Record) []schema.Record {
	passed := cl.Clients.FilterWrites(requests)
	cl.localSessions.ReportMetrics()
	return passed
}

// OnCommitted records the sessions that committed records have created. It must be called with all committed records,
// before they are sent to the tree.
func (cl *Clients) OnCommitted(records []schema.Record) {
	cl.Clients.OnCommitted(records)
	cl.localSessions.ReportMetrics()
}

// Touch renews the timeout of a local session. It returns false if the heartbeat has to be forwarded to the leader.
func (cl *Clients) Touch(id wire.SessionID) bool { return cl.Clients.Touch(id, cl.localSessions.Now()) }

// Tick ends the local sessions that have expired. The time for which the server is cut off does not count, since its clients
// may be cut off too. isCutOff may be nil.
func (cl *Clients) Tick(c actor.Context, isCutOff func() bool) {
	if isCutOff != nil && isCutOff() {
		return
	}
	over := cl.Clients.Tick(cl.localSessions.Now())
	cl.localSessions.ReportMetrics()
	cl.localSessions.ReportExpired(c, cl.tree, over)
}

// ForwardStatsRequest forwards a request for statistics to the tree, with the sessions' expiry times added.
func (cl *Clients) ForwardStatsRequest(c actor.Context, m *tree.GetStats, expiryTimes map[wire.SessionID]int64) {
	c.RequestWithCustomSender(cl.tree,
		&tree.GetStats{Lists: m.Lists, SessionExpiry: expiryTimes, LocalSessionExpiry: cl.localSessions.ExpiryTimes()}, c.Sender())
}

// ForwardAnswer passes the leader's answer on to the tree, unless it only renews leases.
func (cl *Clients) ForwardAnswer(c actor.Context, m peermsg.PeerMessage) {
	answer := cl.Received(m)
	if r, renews := answer.(sessions.Renewal); renews {
		r.Apply(time.Now())
		return
	}
	SendToTree(c, cl.tree, answer)
}

// SendToTree passes the answer to a client's session request on to the tree actor, which replies to the client.
func SendToTree(c actor.Context, to *actor.PID, answer sessions.Answer) {
	if m := responder.MessageFor(answer); m != nil {
		c.Send(to, m)
	}
}
