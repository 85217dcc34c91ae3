// Package audit writes an audit log of all changes, in the format of Apache ZooKeeper: one line for each event, with
// fields separated by tabs.
//
//	2026-03-01 12:00:00,000 INFO o.a.z.a.Slf4jAuditLogger: session=0x1	user=127.0.0.1,bob	ip=127.0.0.1	operation=create	znode=/a	znode_type=persistent	result=success
//
// The server to which a client is connected logs the client's requests. Every server logs the deletion
// of ephemerals at the end of a session.
package audit

import (
	"strconv"
	"strings"
	"time"
	"unicode"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/authn"
	"troupe/wire"
	"troupe/wire/schema"
)

// record is an applied transaction with its outcome.
type record struct {
	*schema.Record
	txn           *znode.Txn
	out           *znode.Outcome
	clientIsLocal bool // the client is connected to this server
}

// event is a line of the log.
type event struct {
	failed bool
	text   string
	at     time.Time // set when it is added to the log
	// deleted lists the ephemerals that were deleted when a session ended. If it is not nil, the event becomes one log
	// line per path. The writer goroutine builds these lines, since there may be a million of them.
	deleted []string
}

// lines yields the lines of an event.
func (e event) lines(yield func([]byte) bool) {
	level := " INFO"
	if e.failed {
		level = " ERROR"
	}
	begin := e.at.Format(stamp) + level + logger + e.text
	if e.deleted == nil {
		yield([]byte(begin + "\n"))
	}
	for _, path := range e.deleted {
		if !yield([]byte(begin + znodeField(path) + "\tresult=success\n")) {
			return
		}
	}
}

// events returns the audit events for an applied transaction. The last argument is the OS user that the server runs as.
func events(r *record, self string) []event {
	if r.Op == wire.OpCloseSession {
		return ephemerals(r, self)
	}
	if !r.clientIsLocal {
		return nil
	}
	if r.Op == wire.OpReconfigured { // the record with the outcome of a reconfig request
		return []event{reconfigured(client(r.Record), r.out.Err)}
	}
	req := r.Request
	if req == nil && r.DecodeErr == nil {
		req, _ = wire.DecodeRequest(r.Op, r.Body) // a request that can't be decoded has changed nothing
	}
	who := client(r.Record)
	if m, ok := req.(*wire.Multi); ok {
		return multi(who, m, r.out, r.txn.NoOps)
	}
	if e, ok := operation(who, req, r.out.Err, r.out.Body); ok && len(r.txn.NoOps) == 0 {
		return []event{e}
	}
	return nil
}

// ephemerals returns the event for the ephemerals that are deleted at the end of a session.
func ephemerals(r *record, self string) []event {
	paths := r.txn.DeferredRemovals
	for _, c := range r.txn.Changes {
		if c.Kind == znode.ChangeDelete {
			paths = append(paths, c.Path)
		}
	}
	if len(paths) == 0 {
		return nil
	}
	return []event{{text: "session=" + r.Session.String() + "\tuser=" + escape(self) + "\toperation=ephemeralZNodeDeletionOnSessionCloseOrExpire", deleted: paths}}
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
		users = append(users, field(authn.UserName(id)))
	}
	return "session=" + r.Session.String() + "\tuser=" + strings.Join(users, ",") + "\tip=" + escape(ip)
}

// multi returns an event for each operation of a multi that changed something, or one event if the multi failed.
func multi(who string, m *wire.Multi, out *znode.Outcome, idle []int) []event {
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
		} else if e, ok := operation(who, op, wire.OK, reply.Results[i].Body); ok {
			list = append(list, e)
		}
	}
	return list
}

// operation returns the event for a request, and false if such requests are not in the audit log.
func operation(who string, req wire.Request, err wire.ErrorCode, body wire.Body) (event, bool) {
	if req == nil || req.Op().Audited() == "" {
		return event{}, false
	}
	fields := znodeField(wire.PathOf(req))
	switch q := req.(type) {
	case *wire.Create:
		fields = znodeField(wire.CreatedPath(q.Path, body)) + "\tznode_type=" + mode(q)
	case *wire.SetACL:
		fields += "\tacl=" + acl(q.ACL)
	case *wire.Reconfig:
		return reconfigured(who, err), true
	}
	return line(who, req.Op().Audited(), fields, err), true
}

// reconfigured returns the event for a change of the ensemble's servers.
func reconfigured(who string, err wire.ErrorCode) event {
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

var modes = map[wire.CreateMode]string{
	wire.ModePersistent: "persistent", wire.ModePersistentSequential: "persistent_sequential",
	wire.ModeEphemeral: "ephemeral", wire.ModeEphemeralSequential: "ephemeral_sequential", wire.ModeContainer: "container",
	wire.ModeTTL: "persistent_with_ttl", wire.ModeTTLSequential: "persistent_sequential_with_ttl",
}

func mode(q *wire.Create) string {
	if q.Kind == wire.OpCreateContainer {
		return "container"
	}
	if name, ok := modes[q.Mode]; ok {
		return name
	}
	return strconv.Itoa(int(q.Mode))
}

// acl formats an ACL. As in Apache's audit log, entries have no separator.
func acl(list []wire.ACL) string {
	var b strings.Builder
	for _, a := range list {
		b.WriteString(escape(a.ID.Scheme) + ":" + escape(a.ID.ID) + ":" + a.Perms.Letters())
	}
	return b.String()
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
