package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"troupe/wire"
)

// refusalDelay is how long Troupe withholds the answer to a wrong password.
const refusalDelay = time.Second

// CheckLogin authenticates in a temporary session on one of opts.Servers, and returns an error that wraps ErrLogin if that is
// refused. It leaves opts.Session alone.
//
// A server restarts a session's timeout at the handshake, before the client authenticates. So if LoginInDoubt, resume a session
// only once CheckLogin has succeeded. Otherwise a client that has lost its access keeps its ephemeral znodes by retrying.
func CheckLogin(ctx context.Context, opts Options) error {
	opts, err := opts.withDefaults()
	if err != nil {
		return err
	}
	opts.ConnectTimeout += refusalDelay
	return inTemporarySession(ctx, opts, func(ctx context.Context, c *Conn) error {
		err := c.Absolute().Sync(ctx, "/")
		if errors.Is(err, wire.SessionClosedSasl) || errors.Is(err, wire.AuthFailed) { // the server requires other credentials
			return fmt.Errorf("connect to %s: %w: %w", c.server, ErrLogin, err)
		}
		if errors.Is(err, wire.NotReadOnly) { // a read-only server has accepted the credentials
			return nil
		}
		return err
	})
}

// inTemporarySession calls use with a new session, and closes that. Each step may take ConnectTimeout.
func inTemporarySession(ctx context.Context, opts Options, use func(context.Context, *Conn) error) error {
	opts.Session, opts.Password = 0, nil
	opts.OnEvent = nil
	c, err := Dial(ctx, opts)
	if err != nil {
		return err
	}
	using, cancel := context.WithTimeout(ctx, c.opts.ConnectTimeout)
	defer cancel()
	err = use(using, c)
	closing, cancel := context.WithTimeout(ctx, c.opts.ConnectTimeout)
	defer cancel()
	_ = c.Close(closing) // the session is empty, and may as well expire
	return err
}
