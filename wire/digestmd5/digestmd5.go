// Package digestmd5 has the tokens and the client side of the SASL mechanism DIGEST-MD5 (RFC 2831), as ZooKeeper uses it.
// It is internal: programs use client.PasswordLogin or recipe.WithSASL.
package digestmd5

import (
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
)

// ZooKeeper's servers and clients always use these fixed names in an exchange.
const (
	Realm = "zk-sasl-md5"
	URI   = "zookeeper/" + Realm
	// QuorumURI is the digest-uri between Apache ZooKeeper's servers.
	QuorumURI = "zookeeper-quorum/zk-quorum-sasl-md5"
)

// maxToken is the maximum size of a token in bytes. Real clients send far less.
const maxToken = 4096

// ErrMalformed reports a token that violates the protocol.
var ErrMalformed = errors.New("malformed token")

// NewNonce returns a random nonce.
func NewNonce() string {
	b := make([]byte, 30)
	rand.Read(b) // crypto/rand.Read never fails
	return base64.StdEncoding.EncodeToString(b)
}

// Directives are the name=value pairs of a DIGEST-MD5 token.
type Directives map[string]string

// Secret computes H(A1) of RFC 2831 from the user, the password and the nonces of this exchange.
func (d Directives) Secret(user, password string) string {
	long := md5.Sum([]byte(user + ":" + d["realm"] + ":" + password))
	a1 := string(long[:]) + ":" + d["nonce"] + ":" + d["cnonce"]
	if authzid, given := d["authzid"]; given {
		a1 += ":" + authzid
	}
	return hexMD5(a1)
}

// Response computes the digest that proves knowledge of the password (RFC 2831). a2Prefix is "AUTHENTICATE:" for the
// client's response, and ":" for the server's rspauth.
func (d Directives) Response(secret, a2Prefix string) string {
	return hexMD5(secret + ":" + d["nonce"] + ":" + d["nc"] + ":" + d["cnonce"] + ":auth:" + hexMD5(a2Prefix+d["digest-uri"]))
}

func hexMD5(s string) string {
	sum := md5.Sum([]byte(s))
	return hex.EncodeToString(sum[:])
}

// Parse parses name=value and name="value", separated by commas.
func Parse(token []byte) (Directives, error) {
	if len(token) > maxToken {
		return nil, fmt.Errorf("%w: the DIGEST-MD5 message is too long (%d bytes)", ErrMalformed, len(token))
	}
	d := Directives{}
	for rest := string(token); ; {
		rest = strings.TrimLeft(rest, ", \t\r\n")
		if rest == "" {
			return d, nil
		}
		name, after, ok := strings.Cut(rest, "=")
		if !ok {
			return nil, fmt.Errorf("%w: a DIGEST-MD5 directive has no value", ErrMalformed)
		}
		name = strings.ToLower(strings.TrimSpace(name))
		if _, twice := d[name]; twice {
			return nil, fmt.Errorf("%w: a DIGEST-MD5 directive is repeated", ErrMalformed)
		}
		d[name], rest, ok = parseValue(strings.TrimLeft(after, " \t\r\n"))
		if !ok {
			return nil, fmt.Errorf("%w: a quote is not closed in a DIGEST-MD5 directive", ErrMalformed)
		}
	}
}

func parseValue(s string) (value, rest string, ok bool) {
	if !strings.HasPrefix(s, `"`) {
		end := strings.IndexAny(s, ", \t\r\n")
		if end < 0 {
			end = len(s)
		}
		return s[:end], s[end:], true
	}
	var b strings.Builder
	for i := 1; i < len(s); i++ {
		switch s[i] {
		case '"':
			return b.String(), s[i+1:], true
		case '\\':
			i++
			if i == len(s) {
				return "", "", false
			}
		}
		b.WriteByte(s[i])
	}
	return "", "", false
}

func quote(s string) string { return strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) }

// Latin1 encodes s in ISO 8859-1, or in UTF-8 if s has characters that ISO 8859-1 lacks.
func Latin1(s string) string {
	b := make([]byte, 0, len(s))
	for _, r := range s {
		if r > 0xff {
			return s
		}
		b = append(b, byte(r))
	}
	return string(b)
}
