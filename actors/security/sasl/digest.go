package sasl

import (
	"crypto/subtle"
	"fmt"
	"strings"
	"unicode/utf8"

	"troupe/wire/digestmd5"
)

// NewDigestServer starts the server side of DIGEST-MD5 (RFC 2831). password returns a user's password, and whether the
// user exists.
func NewDigestServer(password func(user string) (Password, bool)) Server {
	return NewMultiPasswordDigestServer(onePassword(password))
}

func onePassword(password func(user string) (Password, bool)) func(user string) []Password {
	return func(user string) []Password {
		if p, known := password(user); known {
			return []Password{p}
		}
		return nil
	}
}

// NewMultiPasswordDigestServer is like NewDigestServer, for users who may have several passwords. An unknown user has none.
func NewMultiPasswordDigestServer(passwords func(user string) []Password) Server {
	return &digestServer{passwords: passwords}
}

type digestServer struct {
	passwords func(user string) []Password
	nonce     string // "" before the challenge is sent
}

// Step implements Server.
func (s *digestServer) Step(token []byte) (StepResult, error) {
	if s.nonce == "" {
		if len(token) > 0 {
			return StepResult{}, fmt.Errorf("%w: this server uses DIGEST-MD5 and expects an empty first SASL token, but the client sent data; "+
				"the client may be using Kerberos", ErrMalformed)
		}
		s.nonce = digestmd5.NewNonce()
		return StepResult{Token: fmt.Appendf(nil, `realm="%s",nonce="%s",charset=utf-8,algorithm=md5-sess`, digestmd5.Realm, s.nonce)}, nil
	}
	d, err := digestmd5.Parse(token)
	if err != nil {
		return StepResult{}, err
	}
	if err := s.check(d); err != nil {
		return StepResult{}, err
	}
	user := text(d["username"])
	passwords := s.passwords(user)
	if len(passwords) == 0 {
		return StepResult{}, fmt.Errorf("%w %q", ErrUnknownUser, user)
	}
	// Clients encode characters beyond ASCII in different ways: Java hashes those of ISO 8859-1 as one
	// byte, as the RFC demands, and kazoo hashes UTF-8.
	for _, encode := range []func(string) string{digestmd5.Latin1, func(s string) string { return s }} {
		for i, password := range passwords {
			secret := d.Secret(encode(user), encode(string(password)))
			if subtle.ConstantTimeCompare([]byte(d.Response(secret, "AUTHENTICATE:")), []byte(d["response"])) == 1 {
				return StepResult{Token: []byte("rspauth=" + d.Response(secret, ":")), Done: true, User: user,
					Password: password, UsedOldPassword: i > 0}, nil
			}
		}
	}
	return StepResult{}, fmt.Errorf("%w for the user %q", ErrWrongPassword, user)
}

// check validates the directives of a client's response that do not depend on the password, such as nonce and realm.
func (s *digestServer) check(d digestmd5.Directives) error {
	for name, want := range map[string]string{"nonce": s.nonce, "nc": "00000001", "realm": digestmd5.Realm} {
		if d[name] != want {
			return fmt.Errorf("%w: the %s in the client's DIGEST-MD5 response is not the value that the server expects", ErrMalformed, name)
		}
	}
	if !strings.EqualFold(d["digest-uri"], digestmd5.URI) {
		return fmt.Errorf("%w: the digest-uri in the client's DIGEST-MD5 response is not %s", ErrMalformed, digestmd5.URI)
	}
	if qop := d["qop"]; qop != "" && qop != "auth" {
		return fmt.Errorf("%w: the client asks for an unsupported DIGEST-MD5 quality of protection; the only supported qop is auth", ErrMalformed)
	}
	if d["username"] == "" || d["cnonce"] == "" {
		return fmt.Errorf("%w: the client's DIGEST-MD5 response has no username or no cnonce", ErrMalformed)
	}
	return nil
}

// NewDigestClient starts the client side of DIGEST-MD5.
func NewDigestClient(user string, password Password) Client {
	return digestmd5.NewClient(digestmd5.URI, user, string(password))
}

// NewQuorumDigestClient starts the client side of DIGEST-MD5 on an Apache ZooKeeper server's quorum or election port.
func NewQuorumDigestClient(user string, password Password) Client {
	return digestmd5.NewClient(digestmd5.QuorumURI, user, string(password))
}

// text decodes UTF-8 or, if the bytes are not UTF-8, ISO 8859-1.
func text(s string) string {
	if utf8.ValidString(s) {
		return s
	}
	runes := make([]rune, len(s))
	for i := range len(s) {
		runes[i] = rune(s[i])
	}
	return string(runes)
}
