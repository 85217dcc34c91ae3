package znode

import (
	"strings"

	"troupe/actors/security/authn"
	"troupe/actors/security/grants"
	"troupe/wire"
)

// Cause says why an operation has failed, which the reply does not. Only the evaluation can tell: in a multi, the ACL or the
// version may be one that an earlier operation has set, and that was never stored.
type Cause struct {
	ACLPath          string        // NoAuth: the znode whose ACL has decided, or the path without a grant
	MissingGrant     grants.Rights // NoAuth: what the grants do not allow; 0 if an ACL has decided
	Missing          wire.Perm     // NoAuth: the permissions of which one was needed
	Position         int32         // counted from 1. NoAuth: the identity that Reason is about. InvalidACL: the entry.
	Expected, Actual int64         // BadVersion
	Reason           Reason
}

// Reason tells apart the causes that share an error code. It is a constant, so it costs no allocation and quotes no client.
type Reason string

// The reasons of several operations.
const (
	invalidPath   Reason = "the path is not valid"
	reservedPath  Reason = "the path is reserved for ClickHouse Keeper's virtual znodes"
	builtInZnode  Reason = "the znode is built in, and cannot be deleted"
	notInItsRules Reason = "the rules under which the request was logged lack this feature"
)

// fail records why the current operation fails, and returns the code.
func (e *evaluation) fail(code wire.ErrorCode, why Reason) wire.ErrorCode {
	e.cause = Cause{Reason: why}
	return code
}

// checkPath fails unless clients may write a path.
func (e *evaluation) checkPath(path string) wire.ErrorCode {
	switch {
	case !e.validPath(path):
		return e.fail(wire.BadArguments, invalidPath)
	case e.isReservedPath(path):
		return e.fail(wire.BadArguments, reservedPath)
	}
	return wire.OK
}

// checkVersion reports whether a request's version fits, and otherwise records the cause.
func (e *evaluation) checkVersion(have, want int32) bool {
	if versionFits(have, want) {
		return true
	}
	e.cause = Cause{Expected: int64(want), Actual: int64(have)}
	return false
}

// NoteDigestMismatch completes the cause of a NoAuth if the ACL grants the permission to one of the client's digest users, but
// with another hash.
func (c *Cause) NoteDigestMismatch(acl []wire.ACL, perm wire.Perm, auth []wire.ID) {
	if Permitted(acl, perm, auth) { // another ACL has decided, which the multi had set
		return
	}
	for _, entry := range acl {
		if entry.Perms&perm == 0 || entry.ID.Scheme != "digest" {
			continue
		}
		user, hash, _ := strings.Cut(entry.ID.ID, ":")
		for i, id := range auth {
			name, ownHash, _ := strings.Cut(id.ID, ":")
			if id.Scheme != "digest" || name != user {
				continue
			}
			c.Position = int32(i + 1)
			if len(hash) == len(ownHash) {
				c.Reason = "the client's password is wrong: it differs from the one in the ACL"
				return
			}
			c.Reason = "no password can match: the ACL has a plain password, or the hash of another digestAlg, where it needs the output of 'troupe digest'"
		}
	}
}

// causeOfInvalidACL finds the first entry that fixACL rejects.
func (e *evaluation) causeOfInvalidACL(acl []wire.ACL) Cause {
	auth, allowed := e.auth(), e.allowedSchemes()
	for i := range acl {
		if _, code := fixACL(acl[i:i+1], auth, allowed); code != wire.OK {
			return Cause{Position: int32(i + 1), Reason: e.whyInvalid(acl[i].ID.Scheme)}
		}
	}
	return Cause{Reason: "the ACL is empty"}
}

var disabledSchemes = map[string]Reason{
	"digest": "the scheme digest is disabled (DigestAuthenticationProvider.enabled)",
	"sasl":   "the scheme sasl is not enabled, because the server has no SASL configured (authProvider, or a JAAS file)",
	"x509":   "the scheme x509 is not enabled, because the server has no TLS configured (authProvider, or secureClientPort)",
}

var invalidIDs = map[string]Reason{
	"world":  "the scheme world has only the id anyone",
	"auth":   "the scheme auth stands for the session's users, and the session has not authenticated",
	"ip":     "the id of the scheme ip is neither an address nor a CIDR range",
	"digest": "the id of the scheme digest does not have the form user:hash",
	"sasl":   "the id of the scheme sasl has an @, and is not a Kerberos principal",
	"x509":   "the id of the scheme x509 is not a certificate's subject, such as CN=app",
}

func (e *evaluation) whyInvalid(scheme string) Reason {
	isDisabled := disabledSchemes[scheme] != "" && !e.allowedSchemes().has(scheme)
	switch {
	case isDisabled && e.rec.ClusterVersion < versionSASLAndX509:
		return notInItsRules
	case isDisabled:
		return disabledSchemes[scheme]
	case invalidIDs[scheme] != "":
		return invalidIDs[scheme]
	case authn.IsKnownScheme(scheme):
		return "an ACL cannot name this scheme"
	}
	return "the scheme is unknown: want world, auth, digest, ip, sasl or x509"
}
