// Package audit writes an audit log of all changes, in the format of Apache ZooKeeper: one line for each event, with
// fields separated by tabs.
//
//	2026-03-01 12:00:00,000 INFO o.a.z.a.Slf4jAuditLogger: session=0x1	user=127.0.0.1,bob	ip=127.0.0.1	operation=create	znode=/a	znode_type=persistent	result=success
//
// The server to which a client is connected logs the client's requests. Every server logs the deletion
// of ephemerals at the end of a session.
package audit

import (
	"cmp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/authn"
	"troupe/wire"
	"troupe/wire/schema"
)

const logger = " o.a.z.a.Slf4jAuditLogger: "

// appliedTxn is an applied transaction with its outcome.
type appliedTxn struct {
	*schema.Record
	txn           *znode.Txn
	outcome       *znode.Outcome
	clientIsLocal bool // the client is connected to this server
}

// event is a line of the log.
type event struct {
	failed bool
	text   string
	at     time.Time // set when it is added to the log
	// deletedEphemerals lists the ephemerals that were deleted when a session ended. If it is not nil, the event becomes one log
	// line per path. The writer goroutine builds these lines, since there may be a million of them.
	deletedEphemerals []string
}

// appendLine appends a line of the event. deletedEphemeral is one of deletedEphemerals, or "" if the event has none.
func (e event) appendLine(lines []byte, deletedEphemeral string) []byte {
	level := " INFO"
	if e.failed {
		level = " ERROR"
	}
	lines = e.at.AppendFormat(lines, "2006-01-02 15:04:05,000")
	lines = append(lines, level+logger...)
	lines = append(lines, e.text...)
	if deletedEphemeral != "" {
		lines = append(lines, znodeField(deletedEphemeral)+"\tresult=success"...)
	}
	return append(lines, '\n')
}

// eventsOfTxn returns the audit events for an applied transaction. serverUser is the OS user that the server runs as.
func eventsOfTxn(r *appliedTxn, serverUser string) []event {
	if r.Op == wire.OpCloseSession {
		return ephemeralDeletionEvent(r, serverUser)
	}
	if !r.clientIsLocal {
		return nil
	}
	if r.Op == wire.OpReconfigured { // the record with the outcome of a reconfig request
		return []event{reconfigEvent(client(r.Record), r.outcome.Err)}
	}
	req, _ := r.DecodedRequest() // a request that can't be decoded has changed nothing
	who := client(r.Record)
	if cause := r.outcome.Cause; cause.MissingGrant != 0 {
		return []event{noGrantEvent(who, req, cause.ACLPath)}
	}
	if m, ok := req.(*wire.Multi); ok {
		return multiEvents(who, m, r.outcome, r.txn.NoOps)
	}
	if e, ok := requestEvent(who, req, r.outcome.Err, r.outcome.Body); ok && len(r.txn.NoOps) == 0 {
		return []event{e}
	}
	return nil
}

// noGrantEvent returns the event for a write that was refused, because the client has no grant for a path.
func noGrantEvent(who string, req wire.Request, path string) event {
	e, isAudited := requestEvent(who, req, wire.NoAuth, nil)
	if _, isMulti := req.(*wire.Multi); isMulti || !isAudited {
		e = line(who, cmp.Or(req.Op().Audited(), req.Op().String()), znodeField(path), wire.NoAuth)
	}
	e.text += "\tcause=noGrant"
	return e
}

// ephemeralDeletionEvent returns the event for the ephemerals that are deleted at the end of a session.
func ephemeralDeletionEvent(r *appliedTxn, self string) []event {
	paths := r.txn.DeferredRemovals
	for _, c := range r.txn.Changes {
		if c.Kind == znode.ChangeDelete {
			paths = append(paths, c.Path)
		}
	}
	if len(paths) == 0 {
		return nil
	}
	return []event{{text: "session=" + r.Session.String() + "\tuser=" + escape(self) + "\toperation=ephemeralZNodeDeletionOnSessionCloseOrExpire",
		deletedEphemerals: paths}}
}

// client formats the session, user and ip fields of a record.
func client(r *schema.Record) string {
	var users []string
	ip := ""
	for _, id := range r.Auth {
		switch id.Scheme {
		case "super": // the super user also has an identity with its real name
			continue
		case "ip":
			ip = id.ID
		}
		users = append(users, escapeListElement(authn.UserName(id)))
	}
	return "session=" + r.Session.String() + "\tuser=" + strings.Join(users, ",") + "\tip=" + escape(ip)
}

// multiEvents returns an event for each operation of a multi that changed something, or one event if the multi failed.
func multiEvents(who string, m *wire.Multi, out *znode.Outcome, idle []int) []event {
	reply, ok := out.Body.(*wire.MultiReply)
	if !ok || out.Err != wire.OK {
		return []event{line(who, m.Op().Audited(), "", wire.SystemError)}
	}
	var list []event
	for i, op := range m.Ops {
		if reply.Results[i].Op == wire.OpError {
			return []event{line(who, m.Op().Audited(), "", wire.SystemError)}
		}
		if len(idle) > 0 && idle[0] == i {
			idle = idle[1:]
		} else if e, ok := requestEvent(who, op, wire.OK, reply.Results[i].Body); ok {
			list = append(list, e)
		}
	}
	return list
}

// requestEvent returns the event for a request, and false if such requests are not in the audit log.
func requestEvent(who string, req wire.Request, err wire.ErrorCode, body wire.Body) (event, bool) {
	if req == nil || req.Op().Audited() == "" {
		return event{}, false
	}
	fields := znodeField(wire.PathOf(req))
	switch q := req.(type) {
	case *wire.Create:
		fields = znodeField(wire.CreatedPath(q.Path, body)) + "\tznode_type=" + createModeName(q)
	case *wire.SetACL:
		fields += "\tacl=" + formatACL(q.ACL)
	case *wire.Reconfig:
		return reconfigEvent(who, err), true
	}
	return line(who, req.Op().Audited(), fields, err), true
}

// reconfigEvent returns the event for a change of the ensemble's servers.
func reconfigEvent(who string, err wire.ErrorCode) event {
	fields := ""
	if err == wire.OK {
		fields = znodeField("/zookeeper/config")
	}
	return line(who, wire.OpReconfig.Audited(), fields, err)
}

func line(who, operation, fields string, err wire.ErrorCode) event {
	if err != wire.OK {
		return event{failed: true, text: who + "\toperation=" + operation + fields + "\tresult=failure"}
	}
	return event{text: who + "\toperation=" + operation + fields + "\tresult=success"}
}

func znodeField(path string) string { return "\tznode=" + escape(path) }

var createModeNames = map[wire.CreateMode]string{
	wire.ModePersistent: "persistent", wire.ModePersistentSequential: "persistent_sequential",
	wire.ModeEphemeral: "ephemeral", wire.ModeEphemeralSequential: "ephemeral_sequential", wire.ModeContainer: "container",
	wire.ModeTTL: "persistent_with_ttl", wire.ModeTTLSequential: "persistent_sequential_with_ttl",
}

func createModeName(q *wire.Create) string {
	if q.Kind == wire.OpCreateContainer {
		return "container"
	}
	if name, ok := createModeNames[q.Mode]; ok {
		return name
	}
	return strconv.Itoa(int(q.Mode))
}

// formatACL formats an ACL. As in Apache's audit log, entries have no separator.
func formatACL(list []wire.ACL) string {
	var b strings.Builder
	for _, a := range list {
		b.WriteString(escape(a.ID.Scheme) + ":" + escape(idWithoutPassword(a.ID)) + ":" + a.Perms.Letters())
	}
	return b.String()
}

// idWithoutPassword returns the id of an ACL entry for the log.
func idWithoutPassword(id wire.ID) string {
	switch _, hash, hasHash := strings.Cut(id.ID, ":"); {
	case id.Scheme == "auth": // the server ignores this id, but many users write auth:user:password:cdrwa
		return ""
	case id.Scheme == "digest" && hasHash:
		return authn.UserName(id) + ":" + hash
	}
	return id.ID
}

// escape escapes backslashes, and characters that would end the line or the field or alter how it is displayed.
func escape(s string) string {
	odd := func(r rune) bool { return r == '\\' || r == unicode.ReplacementChar || !unicode.IsPrint(r) }
	if strings.IndexFunc(s, odd) < 0 {
		return s
	}
	quoted := strconv.Quote(s)
	return strings.ReplaceAll(quoted[1:len(quoted)-1], `\"`, `"`)
}
