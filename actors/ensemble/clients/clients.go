package clients

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree"
	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Clients forwards session requests of this server's clients to the leader, and its answers to this server's tree. Both
// leaders and followers have one.
type Clients struct {
	*sessions.Clients
	tree  *actor.PID
	local *LocalSessions // the local sessions; nil unless this role owns them
}

// New returns the Clients of a role for one leadership. join identifies this server's connection to the leader. local
// enables local sessions.
func New(join peermsg.JoinID, tree *actor.PID, local bool) *Clients {
	return &Clients{Clients: sessions.NewClients(join, local), tree: tree}
}

// OwnLocalSessions makes this role the owner of the local sessions until the role ends.
func (s *Clients) OwnLocalSessions(m *OwnLocalSessions) {
	if s.Clients.OwnLocalSessions(m.Sessions.Sessions(), m.Sessions.Now()) {
		s.local = m.Sessions
	}
}

// End ends the role's use of the sessions, like sessions.Clients.End.
func (s *Clients) End() (created []wire.SessionID) {
	s.local = nil
	return s.Clients.End()
}

// Admit attaches a connection to a local session, or returns the request for the leader; nil if none is needed.
func (s *Clients) Admit(c actor.Context, q *sessions.Admit, inForce uint8) *peermsg.OpenSessionRequest {
	answer, ask := s.Clients.Admit(q, inForce, s.local.Now())
	s.local.ReportMetrics()
	SendToTree(c, s.tree, answer)
	return ask
}

// FilterWrites returns those of a connection's writes that the leader has to propose.
func (s *Clients) FilterWrites(requests []schema.Record) []schema.Record {
	passed := s.Clients.FilterWrites(requests)
	s.local.ReportMetrics()
	return passed
}

// OnCommitted takes note of sessions that the ensemble has created. It must be called with all records, before the tree
// gets them.
func (s *Clients) OnCommitted(records []schema.Record) {
	s.Clients.Committed(records)
	s.local.ReportMetrics()
}

// Touch notes that a session's client is alive. It returns false if the leader has to be told.
func (s *Clients) Touch(id wire.SessionID) bool { return s.Clients.Touch(id, s.local.Now()) }

// Tick ends the local sessions that have expired.
func (s *Clients) Tick(c actor.Context) {
	over := s.Clients.Tick(s.local.Now())
	s.local.ReportMetrics()
	s.local.ReportExpired(c, s.tree, over)
}

// ForwardStatsRequest forwards a request for statistics to the tree, with the sessions' expiry times added.
func (s *Clients) ForwardStatsRequest(c actor.Context, m *tree.GetStats, ends map[wire.SessionID]int64) {
	c.RequestWithCustomSender(s.tree, &tree.GetStats{IncludeLists: m.IncludeLists, SessionExpiry: ends, LocalSessionExpiry: s.local.ExpiryTimes()}, c.Sender())
}

// ForwardAnswer passes the leader's answer on to the tree.
func (s *Clients) ForwardAnswer(c actor.Context, m peermsg.PeerMessage) {
	SendToTree(c, s.tree, s.Received(m))
}

// SendToTree converts an answer of package sessions to a message, and sends it to a tree.
func SendToTree(c actor.Context, to *actor.PID, answer sessions.Answer) {
	if m := responder.MessageFor(answer); m != nil {
		c.Send(to, m)
	}
}
