// Package access authorizes requests to the admin server and its console. Unlike on the client port, no znode ACL
// applies directly: each endpoint names the Right that it requires, and Rules decides.
package access

import (
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// Right is the privilege that an admin endpoint requires.
type Right int

// The rights. All but RightListPaths and RightReadMetrics require every permission on the root znode.
const (
	// RightReadAll allows exporting all data, regardless of ACLs.
	RightReadAll Right = iota
	// RightRestore allows replacing all data.
	RightRestore
	// RightDiagnose allows reading profiles and the log, which names paths regardless of ACLs.
	RightDiagnose
	// RightControl allows operations that change no data, such as a leadership transfer.
	RightControl
	// RightReadZnode allows reading a single znode, if that znode's ACL allows it too.
	RightReadZnode
	// RightResetStats allows resetting statistics, as the four-letter words srst and crst do.
	RightResetStats
	// RightListPaths allows listing paths, except those that ACLs hide from the caller.
	RightListPaths
	// RightReadMetrics allows reading metrics and status.
	RightReadMetrics
)

// IsAudited reports whether uses of the right are recorded in the audit log.
func (r Right) IsAudited() bool { return r == RightRestore || r == RightControl }

func (r Right) bypassesACLs() bool {
	return r == RightReadAll || r == RightRestore || r == RightDiagnose
}

// IsPublic reports whether the right needs no authentication.
func (r Right) IsPublic() bool { return r == RightListPaths || r == RightReadMetrics }

// Caller is the principal of an admin request.
type Caller struct {
	// IDs are the caller's identities, as ACLs name them.
	IDs []wire.ID
	// Authenticated reports whether an identity was verified by a certificate, a Kerberos ticket or a known password.
	// The digest scheme accepts any name and password, so a digest identity counts only if it appears in an ACL or in
	// the configuration.
	Authenticated bool
	// UnverifiedDigest is the caller's digest identity if it appears in no ACL and not in the configuration, otherwise
	// "".
	UnverifiedDigest string
}

// Rules describe how a server is protected, and authorize callers accordingly.
type Rules struct {
	// AuthRequiredByKey is the configuration key that requires clients to authenticate; "" if none does.
	AuthRequiredByKey string
	SkipACL           bool
	RootACL           []wire.ACL // the ACL of the root znode
	// HasPrivateZnodes reports whether any ACL denies anonymous clients read access.
	HasPrivateZnodes bool
	// StatsResetIsPublic reports whether statistics may be reset without authentication. That is allowed if the equivalent
	// four-letter word, such as srst, is whitelisted.
	StatsResetIsPublic bool
}

// permissions lists every ACL permission.
var permissions = []wire.Perm{wire.PermRead, wire.PermWrite, wire.PermCreate, wire.PermDelete, wire.PermAdmin}

// DenialReason returns why a caller lacks a right, or "" if the caller has it.
func (r Rules) DenialReason(c Caller, right Right) (why string) {
	switch {
	case right.IsPublic(), right == RightResetStats && r.StatsResetIsPublic:
		return ""
	case !r.hasRootPermissions(c.IDs):
		return "Not authorized"
	case c.Authenticated:
		return ""
	case right == RightResetStats:
		return "Not authorized: authenticate, or add the equivalent four-letter word to 4lw.commands.whitelist"
	case r.AuthRequiredByKey != "":
		return "Not authorized: " + r.AuthRequiredByKey + " requires clients to authenticate, so this command requires authentication too"
	case r.HasPrivateZnodes && !r.SkipACL && right.bypassesACLs():
		return "Not authorized: some znodes are protected by ACLs, so authenticate as a super user, or as a user listed in an ACL"
	}
	return ""
}

// RequiresReadAccessToAll reports whether a caller who has passed DenialReason must also have read access to every znode.
// Authentication alone proves little, since anybody can create a znode whose ACL lists them and so become a known user.
// The extra check is skipped for super users, and for users to whom the root ACL grants more than it grants everybody.
func (r Rules) RequiresReadAccessToAll(c Caller, right Right) bool {
	if !r.HasPrivateZnodes || r.SkipACL || !right.bypassesACLs() || slices.ContainsFunc(c.IDs, func(id wire.ID) bool { return id.Scheme == "super" }) {
		return false
	}
	named := slices.DeleteFunc(slices.Clone(c.IDs), func(id wire.ID) bool { return id.Scheme == "ip" })
	return r.hasRootPermissions(nil) || !r.hasRootPermissions(named)
}

// hasRootPermissions reports whether the identities have all permissions on the root znode.
func (r Rules) hasRootPermissions(ids []wire.ID) bool {
	return r.SkipACL || !slices.ContainsFunc(permissions, func(p wire.Perm) bool { return !znode.Permitted(r.RootACL, p, ids) })
}

// AllowsAnonymousExport reports whether an anonymous caller can export all data.
func (r Rules) AllowsAnonymousExport() bool { return r.DenialReason(Caller{}, RightReadAll) == "" }

// CanSeePath reports whether a caller may learn that a path exists. The last argument lists the ACLs that restrict reading
// on the znode and on its ancestors; the caller must pass all of them.
func (r Rules) CanSeePath(c Caller, closed [][]wire.ACL) bool {
	return r.SkipACL || !slices.ContainsFunc(closed, func(acl []wire.ACL) bool { return !znode.Permitted(acl, wire.PermRead, c.IDs) })
}
