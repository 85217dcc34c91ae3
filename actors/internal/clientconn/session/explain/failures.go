package explain

import (
	"cmp"
	"fmt"
	"path"
	"strings"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/security/authn"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

var permissionNames = map[wire.Perm]string{wire.PermRead: "READ", wire.PermWrite: "WRITE", wire.PermCreate: "CREATE",
	wire.PermDelete: "DELETE", wire.PermAdmin: "ADMIN", wire.PermRead | wire.PermAdmin: "READ or ADMIN"}

// explainFailure says why a single operation has failed. f is nil if the tree has answered just before the trace began.
func explainFailure(l *requesttrace.Line, q wire.Request, code wire.ErrorCode, f *responder.Failure) {
	switch {
	case f == nil:
		addDetail(l, reasonOf(q, code))
	case code == wire.NoAuth && (f.Missing != 0 || f.MissingGrant != 0), code == wire.NoAuth && q != nil && !q.Op().IsWrite():
		explainNoAuth(l, causeOfNoAuth(q, f.Cause), f.Auth)
	case code == wire.InvalidACL && f.Position > 0:
		addDetail(l, fmt.Sprintf("entry %d of the ACL: %s", f.Position, f.Reason))
	case f.Reason != "" && (code == wire.NoAuth || f.Position == 0): // a multiRead's cause is about its first NoAuth
		addDetail(l, string(f.Reason))
	case code == wire.BadVersion:
		explainBadVersion(l, q, f.Cause)
	default:
		addDetail(l, reasonOf(q, code))
	}
}

// causeOfNoAuth completes the cause of a read, which needs READ on its own znode, and for a list with data on each child.
func causeOfNoAuth(q wire.Request, noted znode.Cause) znode.Cause {
	if noted.Missing != 0 || noted.MissingGrant != 0 {
		return noted
	}
	cause := noted
	cause.ACLPath = PathOf(q)
	cause.Missing = wire.PermRead
	switch q := q.(type) {
	case *wire.GetACL:
		cause.Missing |= wire.PermAdmin
	case *wire.ListChildren:
		if path.Dir(noted.ACLPath) == q.Path {
			cause.ACLPath = noted.ACLPath
		}
	}
	return cause
}

func explainNoAuth(l *requesttrace.Line, cause znode.Cause, auth []wire.ID) {
	for _, id := range auth {
		if id.Scheme == "ip" {
			l.Identities = append(l.Identities, "ip:"+id.ID)
		}
	}
	l.Identities = append(l.Identities, authn.UserNames(auth)...)
	if cause.MissingGrant != 0 {
		who := cmp.Or(strings.Join(authn.UserNames(auth), " or "), "an anonymous client")
		addDetail(l, fmt.Sprintf("no grant lets %s %s %s", who, cause.MissingGrant.Verb(), requesttrace.Shorten(cause.ACLPath)))
		return
	}
	l.MissingPermission = permissionNames[cause.Missing]
	l.ACLPath = requesttrace.Shorten(cause.ACLPath)
	if cause.Position > 0 {
		user := authn.UserName(auth[cause.Position-1])
		addDetail(l, fmt.Sprintf("the ACL of %s grants %s to digest:%s, but %s", l.ACLPath, l.MissingPermission, user, cause.Reason))
		return
	}
	addDetail(l, fmt.Sprintf("the ACL of %s does not grant %s to %s", l.ACLPath, l.MissingPermission, strings.Join(l.Identities, ", ")))
}

func explainBadVersion(l *requesttrace.Line, q wire.Request, cause znode.Cause) {
	format := "expected version %d, but the znode has %d"
	switch q := q.(type) {
	case *wire.SetACL:
		format = "expected ACL version %d, but the znode has %d"
	case *wire.Reconfig:
		format = "expected version %x, but the configuration has %x"
		cause.Expected = q.ConfigID
	}
	l.ExpectedVersion = &cause.Expected
	l.ActualVersion = &cause.Actual
	addDetail(l, fmt.Sprintf(format, cause.Expected, cause.Actual))
}
