package authn

import (
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha3"
	"encoding/base64"
	"strings"

	"troupe/wire"
)

// digestScheme is the scheme that identifies a client by a user name and a password hash.
type digestScheme struct{}

// Authenticate accepts any password: a wrong one yields an identity that matches no ACL.
func (digestScheme) Authenticate(s *Settings, credentials []byte) ([]wire.ID, Outcome) {
	if credentials == nil || s.DigestDisabled {
		return nil, Failed
	}
	id := s.hash(string([]rune(string(credentials)))) // this replaces bytes that are not UTF-8, as Java does
	ids := []wire.ID{{Scheme: "digest", ID: id}}
	if s.SuperDigest != "" && (id == s.SuperDigest || id == s.OldSuperDigest) {
		ids = []wire.ID{{Scheme: "super"}, ids[0]}
	}
	return ids, Authenticated
}

// IsValidID reports whether id has the form user:hash. It splits as Java does: empty parts at the end
// do not count.
func (digestScheme) IsValidID(id string) bool {
	return len(strings.Split(strings.TrimRight(id, ":"), ":")) == 2
}

func (digestScheme) Matches(acl, id string) bool { return acl == id }

// algorithmsByHashLength has the algorithms that may have made a hash, by its length in base64.
var algorithmsByHashLength = map[int][]string{28: {"SHA1"}, 44: {"SHA-256", "SHA3-256"}}

// UserName hides a name that is all that the client has sent. A client that sends "secret" instead of "user:secret" gets an
// identity whose name is its password.
func (digestScheme) UserName(id string) string {
	user, hash, _ := strings.Cut(id, ":")
	for _, algorithm := range algorithmsByHashLength[len(hash)] {
		if (&Settings{DigestAlg: algorithm}).hash(user) == id {
			return "(no user name)"
		}
	}
	return user
}

// IsWrongSuperPassword reports whether a client has sent the super user's name with a wrong password. The caller delays
// the reply, against password guessing.
func (s *Settings) IsWrongSuperPassword(ids []wire.ID) bool {
	user, _, is := strings.Cut(s.SuperDigest, ":")
	return is && len(ids) == 1 && ids[0].Scheme == "digest" && strings.HasPrefix(ids[0].ID, user+":")
}

// hash returns user:base64(hash(user:password)) for user:password.
func (s *Settings) hash(credentials string) string {
	var sum []byte
	switch s.DigestAlg {
	case "SHA-256":
		h := sha256.Sum256([]byte(credentials))
		sum = h[:]
	case "SHA3-256":
		h := sha3.Sum256([]byte(credentials))
		sum = h[:]
	default:
		h := sha1.Sum([]byte(credentials))
		sum = h[:]
	}
	user, _, _ := strings.Cut(credentials, ":")
	return user + ":" + base64.StdEncoding.EncodeToString(sum)
}
