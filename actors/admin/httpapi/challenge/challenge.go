// Package challenge authenticates a backup to the admin server of another machine without sending a secret.
//
// The server puts a nonce into the header of a refusal. The client answers with an HMAC of that nonce and of the id of the
// server that it means to reach. A program that has taken a server's port therefore learns nothing that another server accepts.
// The key is the quorum secret or the password of a SASL user.
package challenge

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
	"time"

	"troupe/actors/sys/stablefmt"
)

const (
	// NonceHeader carries the nonce.
	NonceHeader = "Troupe-Challenge"
	// AuthScheme is the scheme in the Authorization header that answers a challenge.
	AuthScheme = "Troupe-Response"
	// nonceLifetime is how long a nonce is valid, and so how long a response to it can be replayed.
	nonceLifetime = 30 * time.Second
)

// nonceKey is a random key that signs this process's nonces, so that the server can verify them without storing them.
var nonceKey, processStart = []byte(rand.Text()), time.Now()

func sign(key []byte, text string) string {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return hex.EncodeToString(h.Sum(nil))
}

// NewNonce returns a new challenge.
func NewNonce() string { return nonceAt(time.Since(processStart)) }

func nonceAt(uptime time.Duration) string {
	at := strconv.FormatInt(int64(uptime), 10)
	return at + "-" + sign(nonceKey, at)
}

// Response is a client's answer to the server's nonce in challenge-response authentication.
type Response struct {
	User         string // the SASL user; "" if the key is the quorum secret
	nonce, proof string
}

// NewResponse returns the response to a nonce: an HMAC, under the given key, of the nonce, the user and the id of the
// server that the client means to reach.
func NewResponse(nonce string, server int64, user string, key []byte) Response {
	return Response{user, nonce, sign(key, stablefmt.Sprintf("troupe backup %d %q %q", server, user, nonce))}
}

// String returns the Authorization header.
func (r Response) String() string {
	return AuthScheme + " " + r.nonce + " " + r.proof + " " + hex.EncodeToString([]byte(r.User))
}

// Parse parses the credential that follows AuthScheme in an Authorization header. It reports whether the credential answers
// a recent challenge of this process.
func Parse(credential string) (r Response, ok bool) {
	r.nonce, credential, _ = strings.Cut(credential, " ")
	r.proof, credential, _ = strings.Cut(credential, " ")
	user, err := hex.DecodeString(credential)
	r.User = string(user)
	at, _, _ := strings.Cut(r.nonce, "-")
	issued, bad := strconv.ParseInt(at, 10, 64)
	fresh := time.Since(processStart)-time.Duration(issued) <= nonceLifetime
	return r, err == nil && bad == nil && fresh && hmac.Equal([]byte(r.nonce), []byte(nonceAt(time.Duration(issued))))
}

// Verify reports whether the response was made for this server with this key. An empty key proves nothing.
func (r Response) Verify(server int64, key []byte) bool {
	return len(key) > 0 && hmac.Equal([]byte(r.proof), []byte(NewResponse(r.nonce, server, r.User, key).proof))
}
