package httpapi

import (
	"context"
	"net"
	"net/http"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// sessionCloseTimeout is short, because a server that has just been removed cannot close a session.
const sessionCloseTimeout = 3 * time.Second

// callerSession describes an in-process session on behalf of a request's caller.
type callerSession struct {
	ids       []wire.ID // the caller's; the first is its address
	timeLimit time.Duration
	readOnly  bool // a server in read-only mode will do
}

// withSession calls use with a short-lived in-process session that has the identities of a request's caller.
func (s *backend) withSession(r *http.Request, ids []wire.ID, use func(context.Context, *client.Conn) error) error {
	return s.withCallerSession(r, callerSession{ids: ids, timeLimit: editTimeout}, use)
}

func (s *backend) withCallerSession(r *http.Request, o callerSession, use func(context.Context, *client.Conn) error) error {
	ctx, cancel := context.WithTimeout(r.Context(), o.timeLimit)
	defer cancel()
	dial := func(context.Context, string) (net.Conn, error) {
		return s.o.DialInProcess(remoteAddress(r), o.ids[1:]) // the server adds the address itself
	}
	c, err := client.Dial(ctx, client.Options{Servers: []string{"this one"}, SessionTimeout: editSessionTimeout, Dial: dial, ReadOnly: o.readOnly})
	if err != nil {
		return err
	}
	err = use(ctx, c)
	closing, cancelClosing := context.WithTimeout(context.WithoutCancel(ctx), sessionCloseTimeout)
	defer cancelClosing()
	if err := c.Close(closing); err != nil {
		s.o.Log.Warn().Str("code", "console_session_not_closed").Err(err).
			Msg("cannot close the temporary session of an admin request; no action is needed, the session will expire")
	}
	return err
}
