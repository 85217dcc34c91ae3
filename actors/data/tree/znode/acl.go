package znode

import (
	"slices"
	"strings"

	"troupe/actors/security/authn"
	"troupe/wire"
	"troupe/wire/schema"
)

// Permitted reports whether acl grants perm to a client with the identities auth.
func Permitted(acl []wire.ACL, perm wire.Perm, auth []wire.ID) bool {
	if len(acl) == 0 {
		return true
	}
	for _, a := range acl {
		if a.Perms&perm != 0 && a.ID.Scheme == "world" && a.ID.ID == "anyone" {
			return true
		}
	}
	for _, id := range auth {
		if id.Scheme == "super" {
			return true
		}
	}
	for _, a := range acl {
		if a.Perms&perm == 0 {
			continue
		}
		for _, id := range auth {
			if id.Scheme == a.ID.Scheme && authn.LookupScheme(id.Scheme).Matches(a.ID.ID, id.ID) {
				return true
			}
		}
	}
	return false
}

// fixACL validates the ACL in the record's request, and returns it in the form to store. An ACL that an Apache
// ZooKeeper leader has already accepted is returned unchanged.
func (e *evaluation) fixACL(acl []wire.ACL) ([]wire.ACL, wire.ErrorCode) {
	if e.rec.Flags&schema.FlagFromZooKeeper != 0 {
		return acl, wire.OK
	}
	fixed, code := fixACL(acl, e.auth(), e.allowedSchemes())
	if e.rec.ClusterVersion < versionZooKeeper39 && slices.ContainsFunc(fixed, isIPv6) {
		return nil, e.fail(wire.InvalidACL, notInItsRules)
	}
	if code == wire.InvalidACL {
		e.cause = e.causeOfInvalidACL(acl)
	}
	return fixed, code
}

// ResolveACL returns an ACL as it would be stored for a client with the identities auth, by a record with the given flags.
func ResolveACL(acl []wire.ACL, auth []wire.ID, flags schema.RecordFlags) ([]wire.ACL, wire.ErrorCode) {
	e := evaluation{rec: &schema.Record{ClusterVersion: schema.MaxClusterVersion, Flags: flags, Auth: auth}}
	return fixACL(acl, auth, e.allowedSchemes())
}

func isIPv6(a wire.ACL) bool { return a.ID.Scheme == "ip" && strings.Contains(a.ID.ID, ":") }

// fixACL validates a client's ACL, expands the auth scheme to the client's identities, and drops duplicates, like
// ZooKeeper's fixupACL.
func fixACL(acl []wire.ACL, auth []wire.ID, allowed schemeSet) ([]wire.ACL, wire.ErrorCode) {
	if len(acl) == 0 {
		return nil, wire.InvalidACL
	}
	fixed := make([]wire.ACL, 0, len(acl))
	for _, a := range unique(acl) {
		if a.ID.ID == wire.NullID && (a.ID.Scheme == "world" || a.ID.Scheme == "ip" || allowed.has(a.ID.Scheme)) {
			return nil, wire.MarshallingError
		}
		switch a.ID.Scheme {
		case "world":
			if a.ID.ID != "anyone" {
				return nil, wire.InvalidACL
			}
			fixed = append(fixed, a)
		case "auth":
			n := len(fixed)
			for _, id := range auth {
				if allowed.has(id.Scheme) {
					fixed = append(fixed, wire.ACL{Perms: a.Perms, ID: id})
				}
			}
			if len(fixed) == n {
				return nil, wire.InvalidACL
			}
		default:
			if !allowed.allowsID(a.ID) {
				return nil, wire.InvalidACL
			}
			fixed = append(fixed, a)
		}
	}
	return fixed, wire.OK
}

// unique drops duplicates in linear time, because a request can hold tens of thousands of entries.
func unique(acl []wire.ACL) []wire.ACL {
	if len(acl) < 2 {
		return acl
	}
	seen := make(map[wire.ACL]bool, len(acl))
	return slices.DeleteFunc(slices.Clone(acl), func(a wire.ACL) bool {
		was := seen[a]
		seen[a] = true
		return was
	})
}

// MaskACL replaces the hashes of digest ids, for clients without ADMIN permission.
func MaskACL(acl []wire.ACL) []wire.ACL {
	out := slices.Clone(acl)
	for i := range out {
		if out[i].ID.Scheme == "digest" {
			user, _, _ := strings.Cut(out[i].ID.ID, ":") // not authn.UserName: clients must get what ZooKeeper sends
			out[i].ID.ID = user + ":x"
		}
	}
	return out
}
