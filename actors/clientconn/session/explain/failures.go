package explain

import (
	"fmt"
	"path"
	"strings"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/security/authn"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// reasons explains the errors that have only one cause.
var reasons = map[wire.ErrorCode]string{
	wire.ConnectionLoss:          "the connection ended before the reply",
	wire.NoChildrenForEphemerals: "the parent is ephemeral",
	wire.InvalidACL:              "the ACL is empty or malformed, or has the scheme auth while the session has no user",
	wire.NotReadOnly:             "this server has no leader, and serves only reads",
	wire.EphemeralOnLocal:        "the session is local, and localSessionsUpgradingEnabled is off",
	wire.SessionClosedSasl:       "this server requires authentication first",
	wire.QuotaExceeded:           "the write would exceed the hard quota on this path or above it",
}

var permissionNames = map[wire.Perm]string{wire.PermRead: "READ", wire.PermWrite: "WRITE", wire.PermCreate: "CREATE",
	wire.PermDelete: "DELETE", wire.PermAdmin: "ADMIN", wire.PermRead | wire.PermAdmin: "READ or ADMIN"}

// explainFailure says why a single operation has failed. f is nil if the tree has answered just before the trace began.
func explainFailure(l *requesttrace.Line, q wire.Request, code wire.ErrorCode, f *responder.Failure) {
	_, isCreate := q.(*wire.Create)
	switch {
	case code == wire.NoAuth && f != nil && q != nil:
		explainNoAuth(l, causeOfNoAuth(q, f.Cause), f.Auth)
	case code == wire.BadVersion && f != nil:
		explainBadVersion(l, q, f.Cause)
	case code == wire.BadVersion && q != nil && q.Op() == wire.OpCheckStat:
		addDetail(l, "the version fits, but another field of the Stat differs")
	case code == wire.NoNode && isCreate:
		addDetail(l, "the parent does not exist")
	default:
		addDetail(l, reasons[code])
	}
}

// causeOfNoAuth completes the cause of a read, which needs READ on its own znode, and for a list with data on each child.
func causeOfNoAuth(q wire.Request, noted znode.Cause) znode.Cause {
	if noted.Missing != 0 {
		return noted
	}
	cause := znode.Cause{ACLPath: PathOf(q), Missing: wire.PermRead}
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
	l.MissingPermission = permissionNames[cause.Missing]
	l.ACLPath = requesttrace.Shorten(cause.ACLPath)
	for _, id := range auth {
		if id.Scheme == "ip" {
			l.Identities = append(l.Identities, "ip:"+id.ID)
		}
	}
	l.Identities = append(l.Identities, authn.UserNames(auth)...)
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
