package client

import (
	"errors"
	"fmt"
	"net"

	"troupe/wire"
	"troupe/wire/digestmd5"
)

// Login is the client side of a SASL authentication exchange.
type Login interface {
	// Step takes the server's last challenge, nil at first, and returns the next response. done reports that authentication has
	// succeeded, and that there is nothing to send.
	Step(token []byte) (next []byte, done bool, err error)
}

// PasswordLogin returns a function for Options.Login that authenticates a user of the servers' JAAS file by SASL
// DIGEST-MD5. In ACLs, the user is then sasl:USER.
func PasswordLogin(user, password string) func(server string) (Login, error) {
	return func(string) (Login, error) { return digestmd5.NewClient(digestmd5.URI, user, password), nil }
}

// refusalExplainer is a Login that can explain a rejection, for which servers give no reason.
type refusalExplainer interface{ Refused() string }

// saslRejection is the error of a SASL exchange that the server has rejected.
type saslRejection struct {
	reason string
	cause  error // the server's answer
}

func (r *saslRejection) Error() string { return ErrLogin.Error() + ": " + r.reason }
func (r *saslRejection) Unwrap() error { return r.cause }

// ErrLogin reports that authentication has failed. A retry would fail too, until the credentials change on either side.
var ErrLogin = errors.New("login failed")

// maxSASLReply is the maximum size of a reply in a SASL exchange, in bytes.
const maxSASLReply = 1 << 16

// authenticate runs the SASL exchange on a new connection, before any other request. It returns the user of a password.
func authenticate(socket net.Conn, by Login) (user string, err error) {
	if password, ok := by.(*digestmd5.Client); ok {
		user = password.User()
	}
	var token []byte
	for xid := wire.Xid(1); ; xid++ {
		next, done, err := by.Step(token)
		if err != nil {
			return "", fmt.Errorf("%w: %w", ErrLogin, err)
		}
		if done {
			return user, nil
		}
		token, err = exchangeToken(socket, xid, next)
		if l, ok := by.(refusalExplainer); ok && errors.Is(err, ErrLogin) {
			return "", &saslRejection{l.Refused(), err}
		}
		if err != nil {
			return "", err
		}
	}
}

// addAuth adds credentials to a new connection, before any other request.
func addAuth(socket net.Conn, credentials []wire.Auth) error {
	for i := range credentials {
		if _, err := authExchange(socket, wire.XidAuth, &credentials[i]); err != nil {
			return err
		}
	}
	return nil
}

// exchangeToken sends a SASL token, and returns the server's token.
func exchangeToken(socket net.Conn, xid wire.Xid, token []byte) ([]byte, error) {
	d, err := authExchange(socket, xid, &wire.Sasl{Token: token})
	if err != nil {
		return nil, err
	}
	return d.Buffer(), d.Err()
}

// authExchange sends an authentication request, and returns a decoder of the reply's body.
func authExchange(socket net.Conn, xid wire.Xid, request wire.Request) (*wire.Decoder, error) {
	var e wire.Encoder
	e.RequestFrame(xid, request)
	if _, err := socket.Write(e.Bytes()); err != nil {
		return nil, err
	}
	frame, err := readAnswer(socket, "a SASL request", maxSASLReply)
	if err != nil {
		return nil, err
	}
	d := wire.NewDecoder(frame)
	switch h := d.ReplyHeader(); {
	case d.Err() != nil || h.Xid != xid:
		return nil, fmt.Errorf("%w: the server's reply to a SASL request is malformed or has the wrong xid", ErrProtocol)
	case h.Err != wire.OK:
		return nil, fmt.Errorf("%w: %w", ErrLogin, h.Err)
	}
	return d, nil
}
