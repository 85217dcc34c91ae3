package responder

import (
	"maps"
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/authn"
	"troupe/wire"
	"troupe/wire/schema"
)

// Audit is the callback that receives each record and its outcome. here is true if the record comes from a client of
// this server, even if that client has since disconnected.
type Audit func(r *schema.Record, txn *znode.Txn, out *znode.Outcome, here bool)

// auditor calls the Audit callback and counts quota refusals. It remembers which sessions were attached to this server
// even after they disconnect, so that their last requests are audited too.
type auditor struct {
	callback      Audit                                       // the audit callback; nil if only quota refusals are counted
	generations   map[wire.SessionID]schema.SessionGeneration // each session's generation when it last attached to this server
	quotaRefusals namespaceStats                              // writes of this server's clients that a quota has refused

	declared map[wire.SessionID]OperatorWrite // the declared actions that have not written yet
	report   func(OperatorWrite, []wire.ID)   // nil if nobody listens

	quotaChanged func(path string) // nil if nobody listens
}

// SetAudit sets the audit callback, which may be nil, and starts counting quota refusals. Call it before any other
// method.
func (c *Responder) SetAudit(a Audit) {
	c.audit = &auditor{callback: a, generations: make(map[wire.SessionID]schema.SessionGeneration),
		declared: make(map[wire.SessionID]OperatorWrite)}
	c.inspector.audit = c.audit
	c.reader.audit = c.audit
}

// OnQuotaChange sets the callback for a quota whose limits or usage a record has changed. Call it after SetAudit.
func (c *Responder) OnQuotaChange(changed func(path string)) { c.audit.quotaChanged = changed }

// refusals returns how many writes a quota has refused in a namespace. Only the server that the client is connected to
// counts a refusal.
func (a *auditor) refusals(namespace string) int64 {
	if a == nil || a.quotaRefusals.byName[namespace] == nil {
		return 0
	}
	return a.quotaRefusals.byName[namespace].Count
}

// markAttached notes that a session has a connection to this server.
func (a *auditor) markAttached(id wire.SessionID, g schema.SessionGeneration) {
	if a != nil {
		a.generations[id] = g
	}
}

// forgetLocalSession removes a local session from the auditor. A local session ends without a closeSession record.
func (a *auditor) forgetLocalSession(id wire.SessionID) {
	if a != nil {
		delete(a.generations, id)
		delete(a.declared, id)
	}
}

// prune forgets the sessions that do not exist any more.
func (a *auditor) prune(exists func(wire.SessionID) bool) {
	if a != nil {
		maps.DeleteFunc(a.generations, func(id wire.SessionID, _ schema.SessionGeneration) bool { return !exists(id) })
		maps.DeleteFunc(a.declared, func(id wire.SessionID, _ OperatorWrite) bool { return !exists(id) })
	}
}

// UnverifiedUserSuffix is appended to a digest user name in the audit log if no ACL confirms the user's password. With the
// digest scheme, a client can claim any name.
const UnverifiedUserSuffix = "(unproven)"

// recordForAudit returns a record as the audit log should see it. In a reconfiguration, digest names that no ACL contains are
// marked as unverified.
func (c *Responder) recordForAudit(r *schema.Record) *schema.Record {
	if r.Op != wire.OpReconfigured || c.audit == nil || c.audit.callback == nil {
		return r
	}
	marked := *r
	marked.Auth = slices.Clone(r.Auth)
	for i, id := range marked.Auth {
		// In a list of identities, the super user's name follows the entry of the scheme "super".
		super := i > 0 && r.Auth[i-1].Scheme == "super"
		if id.Scheme == "digest" && !super && !c.tree.ACLMentions(id, znode.ConfigPath) {
			marked.Auth[i].ID = authn.UserName(id) + UnverifiedUserSuffix
		}
	}
	return &marked
}

func (a *auditor) recordTxn(r *schema.Record, txn *znode.Txn, out *znode.Outcome) {
	if a == nil {
		return
	}
	if out.OverQuotaPath != "" && a.ofClientHere(r) {
		a.quotaRefusals.add(out.OverQuotaPath, 0)
	}
	a.reportOperatorWrite(r, txn, out)
	a.reportQuotaChanges(txn)
	if a.callback != nil {
		t, o := *txn, *out // pass copies, so that txn and out do not escape to the heap when auditing is off
		a.callback(r, &t, &o, a.ofClientHere(r))
	}
	if txn.ClosesSession {
		delete(a.generations, r.Session)
		delete(a.declared, r.Session)
	}
}

func (a *auditor) reportQuotaChanges(txn *znode.Txn) {
	if a.quotaChanged == nil {
		return
	}
	previous := "" // a large multi changes the same usage many times
	for i := range txn.Changes {
		if path := txn.Changes[i].Quota(); path != "" && path != previous {
			previous = path
			a.quotaChanged(path)
		}
	}
}

func (a *auditor) ofClientHere(r *schema.Record) bool {
	return r.SessionGeneration != 0 && a.generations[r.Session] == r.SessionGeneration
}
