package responder

import (
	"slices"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/authn"
	"troupe/wire"
	"troupe/wire/schema"
)

// OperatorWrite is a successful write that belongs in the event history: the first write of an action that a client of this
// server has declared, or any client's reconfiguration. Every server reports that, because it may remove the client's.
type OperatorWrite struct {
	Action  wire.OperatorAction // 0 for a reconfiguration
	Path    string              // the root of the action's subtree
	Zxid    wire.Zxid           // of a reconfiguration
	Address string
	Users   []string
}

// OnOperatorWrite sets the callback for operators' writes. Call it after SetAudit.
func (c *Responder) OnOperatorWrite(report func(OperatorWrite)) {
	c.audit.report = func(w OperatorWrite, ids []wire.ID) {
		w.Address, w.Users = identify(c.tree, ids, w.Path)
		report(w)
	}
}

// maxDeclaredPath bounds the memory that a session's declaration takes.
const maxDeclaredPath = 1 << 10

// noteDeclaration remembers the action that an exists request declares, if any.
func (a *auditor) noteDeclaration(session wire.SessionID, path string) {
	action, subtree := wire.DeclaredAction(path)
	if a != nil && action != 0 {
		a.declared[session] = OperatorWrite{Action: action, Path: strings.Clone(subtree[:min(len(subtree), maxDeclaredPath)])}
	}
}

// reportOperatorWrite reports a declared action only once it has changed the tree, so that a client that may not write
// cannot put one into the history.
func (a *auditor) reportOperatorWrite(r *schema.Record, txn *znode.Txn, out *znode.Outcome) {
	isReconfig := r.Op == wire.OpReconfigured && r.Session != 0 // the autopilot has no session
	if !isReconfig && len(a.declared) == 0 {
		return
	}
	if a.report == nil || out.Err != wire.OK {
		return
	}
	if isReconfig {
		a.report(OperatorWrite{Path: znode.ConfigPath, Zxid: r.Zxid}, r.Auth)
		return
	}
	if w, declared := a.declared[r.Session]; declared && a.ofClientHere(r) && len(txn.Changes) > 0 && !txn.ClosesSession {
		delete(a.declared, r.Session)
		a.report(w, r.Auth)
	}
}

// identify returns a client's address and user names. A digest name that no ACL confirms is marked as unverified.
func identify(tree *znode.Tree, ids []wire.ID, path string) (address string, users []string) {
	for i, id := range ids {
		name := authn.UserName(id)
		isSuperUser := i > 0 && ids[i-1].Scheme == "super" // the super user's name follows the entry of that scheme
		switch {
		case id.Scheme == "ip":
			address = id.ID
		case name == "":
		case id.Scheme == "digest" && !isSuperUser && !tree.ACLMentions(id, path):
			name = strings.TrimSuffix(name, UnverifiedUserSuffix) // recordForAudit may have marked it already
			users = append(users, name+UnverifiedUserSuffix)
		case !slices.Contains(users, name):
			users = append(users, name)
		}
	}
	return address, users
}
