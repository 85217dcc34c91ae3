package znode

import (
	"slices"

	"troupe/actors/security/authn"
	"troupe/wire"
	"troupe/wire/schema"
)

// versionSASLAndX509 is the first cluster version in which ACLs may use the sasl and x509 schemes. In earlier records, clients
// have no such identities.
const versionSASLAndX509 = 3

// versionNoDigest is the first cluster version in which the digest scheme can be disabled.
const versionNoDigest = 4

// versionAltNames is the first cluster version in which a client identified by a subject alternative name may use such
// names in ACLs. They need not be distinguished names.
const versionAltNames = 4

// auth returns the client's identities that are valid at the record's cluster version.
func (e *evaluation) auth() []wire.ID {
	later := func(id wire.ID) bool { return id.Scheme == "sasl" || id.Scheme == "x509" }
	if e.rec.ClusterVersion >= versionSASLAndX509 || !slices.ContainsFunc(e.rec.Auth, later) {
		return e.rec.Auth
	}
	return slices.DeleteFunc(slices.Clone(e.rec.Auth), later)
}

// schemeSet is the set of ACL schemes allowed besides world and ip. Its bits are the record flags FlagSASL, FlagX509 and
// FlagNoDigestACL, and schemeBitSANs.
type schemeSet uint16

// schemeBitSANs is the bit in schemes that allows subject alternative names as x509 ids in ACLs. It is derived from the
// client's identities, and is never stored in a record's flags.
const schemeBitSANs schemeSet = 1 << 8

func (e *evaluation) allowedSchemes() schemeSet {
	if e.rec.ClusterVersion < versionSASLAndX509 {
		return 0
	}
	s := schemeSet(e.rec.Flags)
	if e.rec.ClusterVersion < versionNoDigest {
		s &^= schemeSet(schema.FlagNoDigestACL)
	}
	if slices.ContainsFunc(e.rec.Auth, func(id wire.ID) bool { return id.Scheme == "sasl" }) {
		s |= schemeSet(schema.FlagSASL) // the client has a SASL identity, so the servers have SASL enabled
	}
	if e.rec.ClusterVersion >= versionAltNames && slices.ContainsFunc(e.rec.Auth, func(id wire.ID) bool {
		return id.Scheme == "x509" && !authn.LookupScheme(id.Scheme).IsValidID(id.ID)
	}) {
		s |= schemeBitSANs
	}
	return s
}

func (s schemeSet) has(scheme string) bool {
	switch scheme {
	case "digest":
		return s&schemeSet(schema.FlagNoDigestACL) == 0
	case "sasl":
		return s&schemeSet(schema.FlagSASL) != 0
	case "x509":
		return s&schemeSet(schema.FlagX509) != 0
	}
	return false
}

// allowsID reports whether an ACL may contain this id.
func (s schemeSet) allowsID(id wire.ID) bool {
	if id.Scheme != "ip" && !s.has(id.Scheme) {
		return false
	}
	return authn.LookupScheme(id.Scheme).IsValidID(id.ID) || id.Scheme == "x509" && s&schemeBitSANs != 0
}

// knownScheme reports whether ACLs may use a scheme under the default configuration.
func knownScheme(s string) bool { return s == "world" || s == "ip" || schemeSet(0).has(s) }
