// Package sasl implements the SASL mechanisms by which ZooKeeper clients authenticate: DIGEST-MD5 with a password, and
// GSSAPI with a Kerberos ticket. Client and server do not negotiate the mechanism: the server's JAAS file decides, as
// with Apache ZooKeeper.
package sasl

import (
	"errors"

	"troupe/wire/digestmd5"
)

// Server is the server side of one SASL authentication.
type Server interface {
	// Step handles a token from the client. If it returns an error, the login has failed.
	Step(token []byte) (StepResult, error)
}

// StepResult is the server's answer to a token.
type StepResult struct {
	Token []byte // the token to send to the client; may be nil
	Done  bool   // the client has authenticated as User
	User  string
	// Password is the one that the client has proved to know; "" for Kerberos.
	Password Password
	// UsedOldPassword is true if the client has authenticated with its previous password, during a rotation.
	UsedOldPassword bool
}

// Client is the client side of one SASL authentication.
type Client interface {
	// Step handles a token from the server, which is nil at first, and returns the next one for the server.
	// Once there is none to send, done is true.
	Step(token []byte) (next []byte, done bool, err error)
}

// Reasons why a login fails. Clients get the same error for all of them.
var (
	ErrUnknownUser   = errors.New("unknown user")
	ErrWrongPassword = errors.New("wrong password")
	ErrMalformed     = digestmd5.ErrMalformed
)

// Password is a password that stays hidden when it is printed.
type Password string

func (Password) String() string { return "(hidden)" }

// GoString implements fmt.GoStringer.
func (Password) GoString() string { return "(hidden)" }
