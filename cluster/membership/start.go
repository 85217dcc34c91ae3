package membership

import "slices"

// Start is what a starting server has read from its file and its disk.
type Start struct {
	Facts
	Rules    []string     // the stored quorum rules
	Last     Membership   // the members when the server last served
	Pending  []Membership // the memberships before and after each logged change that may not be committed
	LastFile Membership   // the file when the server last served without a Hold
	// Held has the addresses of a self-managed server's Hold that had not ended when the server stopped. Copies that find each
	// other commit their own addresses, so their membership no longer shows that they are copies.
	Held Membership
}

// View returns the view with which the server starts.
func (s Start) View() (View, error) {
	file := s.File.QuorumConfig()
	// The membership file may already have a change whose commit the log has not recorded yet. In that case use the
	// previous membership, like the servers that have not seen the change.
	isFile := func(l Membership) bool { return l.QuorumConfig().QuorumRuleText() == file.QuorumRuleText() }
	if s.SelfManaged && s.Version == 0 && slices.IndexFunc(s.Pending, isFile) > 0 {
		s.Logged = s.Pending[0]
	}
	rules, err := file.WithStoredRules(s.rulesThatCount())
	if err != nil {
		return View{}, err
	}
	var previous View
	if s.namesFormerPeer() {
		previous.Membership = s.Last
	}
	return NewView(s.Facts, rules, nil, previous), nil
}

// rulesThatCount returns the stored rules, or none if they have been superseded.
func (s Start) rulesThatCount() []string {
	if s.SelfManaged || s.Version != 0 {
		return nil
	}
	return s.Rules
}

// PendingServers returns the servers that a server dials besides the members in its first view. An election needs a
// quorum of both the old and the new membership of an uncommitted reconfiguration.
func (s Start) PendingServers(v View) (servers []Server) {
	for _, l := range s.Pending {
		servers = append(servers, l.CorrectedBy(s.File).Servers...)
	}
	return slices.DeleteFunc(servers, func(o Server) bool { return v.Lists(o.ID) })
}
