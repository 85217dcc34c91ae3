// Package access authorizes requests to the admin server and its console. Unlike on the client port, no znode ACL
// applies directly: each endpoint names the Right that it requires, and Rules decides.
//
// A request that is not public passes three checks. Its caller must be admitted, as the client port would admit it, or
// be an administrator (Rules.AdmissionRefusal). It must be a super user if the operator has reserved the right for those
// (Rules.Exclusion). And it must have all permissions on the root znode (Rules.DenialReason).
package access

import (
	"slices"
	"strings"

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
	// RightEndSession allows ending sessions, and seeing their users.
	RightEndSession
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
func (r Right) IsAudited() bool {
	return r == RightRestore || r == RightControl || r == RightEndSession
}

func (r Right) bypassesACLs() bool {
	return r == RightReadAll || r == RightRestore || r == RightDiagnose
}

// administers reports whether the right allows something that no client request can do.
func (r Right) administers() bool { return !r.IsPublic() && r != RightReadZnode }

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
	Channel          Channel
}

// Channel is what a caller's connection proves besides the caller's identities.
type Channel int

// The channels.
const (
	// ChannelOrdinary proves nothing.
	ChannelOrdinary Channel = iota
	// ChannelAdminCertificate has a certificate that admin.needClientAuth asks for. With that key, the operator has
	// chosen how the admin port admits callers.
	ChannelAdminCertificate
	// ChannelOwnerSocket is the local socket, used by the server's OS user or root. Such a caller may act as another user
	// by sending a password, but has no way to present a certificate.
	ChannelOwnerSocket
)

func (c Caller) hasScheme(schemes ...string) bool {
	return slices.ContainsFunc(c.IDs, func(id wire.ID) bool { return slices.Contains(schemes, id.Scheme) })
}

// isSuperUser also holds for the server's OS user and root, and for a backup with the quorum secret.
func (c Caller) isSuperUser() bool { return c.hasScheme("super") }

func (c Caller) idsExcept(schemes ...string) []wire.ID {
	return slices.DeleteFunc(slices.Clone(c.IDs), func(id wire.ID) bool { return slices.Contains(schemes, id.Scheme) })
}

// Rules describe how a server is protected, and authorize callers accordingly.
type Rules struct {
	// AuthRequiredByKey is the configuration key that requires clients to authenticate; "" if none does.
	AuthRequiredByKey string
	// RequiredSchemes are the schemes with one of which a client must authenticate; empty if it need not.
	RequiredSchemes []string
	// CertificateRequired reports whether every client must present a certificate.
	CertificateRequired bool
	// SuperUsersOnly reports whether no ACL makes a user an administrator.
	SuperUsersOnly bool
	// SuperUserSchemes are the schemes in which super users are configured.
	SuperUserSchemes []string
	// HasGrants reports whether clients are confined to subtrees. ACLs then say nothing about who may see a znode.
	HasGrants bool
	// ProbesOnly reports whether the operator has reserved the admin server for super users.
	ProbesOnly bool
	SkipACL    bool
	RootACL    []wire.ACL // the ACL of the root znode
	// HasPrivateZnodes reports whether any ACL denies anonymous clients read access.
	HasPrivateZnodes bool
	// StatsResetIsPublic reports whether statistics may be reset without authentication. That is allowed if the equivalent
	// four-letter word, such as srst, is whitelisted.
	StatsResetIsPublic bool
}

// permissions lists every ACL permission.
var permissions = []wire.Perm{wire.PermRead, wire.PermWrite, wire.PermCreate, wire.PermDelete, wire.PermAdmin}

// AdmissionRefusal returns why a caller gets only the public endpoints, or "" if the client port would admit it, or if
// it is an administrator.
func (r Rules) AdmissionRefusal(c Caller) (why string) {
	switch {
	case r.HasGrants && !c.isSuperUser():
		return "Not authorized: with grants (authProvider.grants), only " + r.SuperUser() + " may see znodes or administer on the admin port"
	case r.ProbesOnly && !c.isSuperUser():
		return "Not authorized: with admin.probesOnly=true, this needs " + r.SuperUser()
	case r.AuthRequiredByKey != "" && !c.Authenticated:
		return "Not authorized: " + r.AuthRequiredByKey + " requires clients to authenticate, so this command requires authentication too"
	case c.isSuperUser(), c.Channel == ChannelAdminCertificate:
		return ""
	// A certificate does not count here: "setAcl / auth::cdrwa" also names the certificate that all clients may share.
	case !r.SuperUsersOnly && r.namesWithAllPermissions(c.idsExcept("ip", "x509")):
		return ""
	case len(r.RequiredSchemes) > 0 && !c.hasScheme(r.RequiredSchemes...):
		return "Not authorized: clients must authenticate with " + strings.Join(r.RequiredSchemes, " or ") +
			", and so must users of the admin server, unless they are administrators"
	case r.CertificateRequired && !c.hasScheme("x509") && c.Channel != ChannelOwnerSocket:
		return "Not authorized: clients must present a certificate, and so must users of the admin server, unless they are administrators"
	}
	return ""
}

// SuperUser names the kinds of super user that the server has, for a refusal. It names no user.
func (r Rules) SuperUser() string {
	if len(r.SuperUserSchemes) == 0 {
		return "a super user (none is configured)"
	}
	return "a super user (of the scheme " + strings.Join(r.SuperUserSchemes, " or ") + ")"
}

// Exclusion returns why the configuration keeps a caller from a right that is not public, or "" if that is left to ACLs.
func (r Rules) Exclusion(c Caller, right Right) (why string) {
	if r.SuperUsersOnly && right.administers() && !c.isSuperUser() {
		return "Not authorized: with admin.superUsersOnly=true, this command needs " + r.SuperUser()
	}
	return r.AdmissionRefusal(c)
}

// DenialReason returns why a caller lacks a right, or "" if the caller has it.
func (r Rules) DenialReason(c Caller, right Right) (why string) {
	if right.IsPublic() || right == RightResetStats && r.StatsResetIsPublic {
		return ""
	}
	if why := r.Exclusion(c, right); why != "" {
		return why
	}
	switch {
	case !r.hasRootPermissions(c.IDs):
		return "Not authorized"
	case c.Authenticated:
		return ""
	case right == RightResetStats:
		return "Not authorized: authenticate, or add the equivalent four-letter word to 4lw.commands.whitelist"
	case r.hidesZnodes() && right.bypassesACLs():
		return "Not authorized: some znodes are protected by ACLs, so authenticate as " + r.SuperUser() + ", or as a user listed in an ACL"
	}
	return ""
}

// RequiresReadAccessToAll reports whether a caller who has passed DenialReason must also have read access to every znode.
// Authentication alone proves little, since anybody can create a znode whose ACL lists them and so become a known user.
// The extra check is skipped for administrators, and for users to whom the root ACL grants what it denies everybody else.
func (r Rules) RequiresReadAccessToAll(c Caller, right Right) bool {
	users := c.idsExcept("ip")
	if !r.hidesZnodes() || !right.bypassesACLs() || c.isSuperUser() || r.namesWithAllPermissions(users) {
		return false
	}
	return r.hasRootPermissions(nil) || !r.hasRootPermissions(users)
}

func (r Rules) hidesZnodes() bool { return r.HasPrivateZnodes && !r.SkipACL }

// namesWithAllPermissions reports whether the root ACL grants every permission to these identities by name.
func (r Rules) namesWithAllPermissions(ids []wire.ID) bool {
	named := slices.DeleteFunc(slices.Clone(r.RootACL), func(a wire.ACL) bool { return a.ID.Scheme == "world" })
	return len(named) > 0 && grantsAll(named, ids) // an empty ACL would permit everything
}

func grantsAll(acl []wire.ACL, ids []wire.ID) bool {
	return !slices.ContainsFunc(permissions, func(p wire.Perm) bool { return !znode.Permitted(acl, p, ids) })
}

// hasRootPermissions reports whether the identities have all permissions on the root znode.
func (r Rules) hasRootPermissions(ids []wire.ID) bool {
	return r.SkipACL || grantsAll(r.RootACL, ids)
}

// AllowsAnonymousExport reports whether an anonymous caller can export all data.
func (r Rules) AllowsAnonymousExport() bool { return r.DenialReason(Caller{}, RightReadAll) == "" }

// AnybodyMayClaimRoot reports whether any client can make itself an administrator with setAcl, and then export the
// znodes that ACLs hide from it.
func (r Rules) AnybodyMayClaimRoot() bool {
	return !r.SuperUsersOnly && r.hidesZnodes() && znode.Permitted(r.RootACL, wire.PermAdmin, nil)
}

// CanSeePath reports whether a caller may learn that a path exists. restrictingACLs are those that restrict reading on the
// znode and on its ancestors; the caller must pass all of them.
func (r Rules) CanSeePath(c Caller, restrictingACLs [][]wire.ACL) bool {
	if r.AdmissionRefusal(c) != "" {
		return false
	}
	return r.SkipACL || !slices.ContainsFunc(restrictingACLs, func(acl []wire.ACL) bool { return !znode.Permitted(acl, wire.PermRead, c.IDs) })
}
