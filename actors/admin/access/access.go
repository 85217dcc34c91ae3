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

// The rights. All but ListPaths and ReadMetrics require every permission on the root znode.
const (
	// ReadAll allows exporting all data, regardless of ACLs.
	ReadAll Right = iota
	// Restore allows replacing all data.
	Restore
	// Diagnose allows reading profiles and the log, which names paths regardless of ACLs.
	Diagnose
	// Control allows operations that change no data, such as a leadership transfer.
	Control
	// ReadZnode allows reading a single znode, if that znode's ACL allows it too.
	ReadZnode
	// Reset allows resetting statistics, as the four-letter words srst and crst do.
	Reset
	// ListPaths allows listing paths, except those that ACLs hide from the caller.
	ListPaths
	// ReadMetrics allows reading metrics and status.
	ReadMetrics
)

// Audited reports whether uses of the right are recorded in the audit log.
func (r Right) Audited() bool { return r == Restore || r == Control }

func (r Right) bypassesACLs() bool { return r == ReadAll || r == Restore || r == Diagnose }

// Public reports whether the right needs no authentication.
func (r Right) Public() bool { return r == ListPaths || r == ReadMetrics }

// Caller is the principal of an admin request.
type Caller struct {
	// IDs are the caller's identities, as ACLs name them.
	IDs []wire.ID
	// Authenticated reports whether an identity was verified by a certificate, a Kerberos ticket or a known password.
	// The digest scheme accepts any name and password, so a digest identity counts only if an ACL or the configuration
	// names it.
	Authenticated bool
	// UnverifiedDigest is the caller's digest identity if nothing names it, otherwise "".
	UnverifiedDigest string
}

// Rules describe how a server is protected, and authorize callers accordingly.
type Rules struct {
	// Enforced is the configuration key that requires clients to authenticate; "" if none does.
	Enforced string
	SkipACL  bool
	Root     []wire.ACL // the ACL of the root znode
	// Hidden reports whether any ACL denies anonymous clients read access.
	Hidden bool
	// Reset reports whether the equivalent four-letter word is whitelisted, which makes the right Reset public.
	Reset bool
}

// permissions lists every ACL permission.
var permissions = []wire.Perm{wire.PermRead, wire.PermWrite, wire.PermCreate, wire.PermDelete, wire.PermAdmin}

// Deny returns why a caller lacks a right, or "" if the caller has it.
func (r Rules) Deny(c Caller, right Right) (why string) {
	switch {
	case right.Public(), right == Reset && r.Reset:
		return ""
	case !r.hasRootPermissions(c.IDs):
		return "Not authorized"
	case c.Authenticated:
		return ""
	case right == Reset:
		return "Not authorized: authenticate, or add the equivalent four-letter word to 4lw.commands.whitelist"
	case r.Enforced != "":
		return "Not authorized: " + r.Enforced + " requires clients to authenticate, so this command requires authentication too"
	case r.Hidden && !r.SkipACL && right.bypassesACLs():
		return "Not authorized: ACLs hide part of the data, so authenticate as a super user, or as a user that an ACL names"
	}
	return ""
}

// RequiresFullRead reports whether a caller that Deny accepts must also be able to read every znode. Anybody can become
// authenticated by creating a znode whose ACL names them, so that alone suffices only if the root ACL grants this user
// more than it grants everybody.
func (r Rules) RequiresFullRead(c Caller, right Right) bool {
	if !r.Hidden || r.SkipACL || !right.bypassesACLs() || slices.ContainsFunc(c.IDs, func(id wire.ID) bool { return id.Scheme == "super" }) {
		return false
	}
	named := slices.DeleteFunc(slices.Clone(c.IDs), func(id wire.ID) bool { return id.Scheme == "ip" })
	return r.hasRootPermissions(nil) || !r.hasRootPermissions(named)
}

// hasRootPermissions reports whether the identities have all permissions on the root znode.
func (r Rules) hasRootPermissions(ids []wire.ID) bool {
	return r.SkipACL || !slices.ContainsFunc(permissions, func(p wire.Perm) bool { return !znode.Permitted(r.Root, p, ids) })
}

// Open reports whether an anonymous caller can export all data.
func (r Rules) Open() bool { return r.Deny(Caller{}, ReadAll) == "" }

// CanSee reports whether a caller may learn that a path exists. closed has the restrictive ACLs of the znode and of its
// ancestors.
func (r Rules) CanSee(c Caller, closed [][]wire.ACL) bool {
	return r.SkipACL || !slices.ContainsFunc(closed, func(acl []wire.ACL) bool { return !znode.Permitted(acl, wire.PermRead, c.IDs) })
}
