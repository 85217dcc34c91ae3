package subtree

import (
	"context"
	"errors"
	"fmt"
	"time"

	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

// Connect opens a session with a command's target.
func Connect(ctx context.Context, t *target.Target) (*Conn, error) {
	o, auth, err := t.SessionOptions(ctx)
	if err != nil {
		return nil, err
	}
	o.ConnectTimeout = 10 * time.Second
	o.SessionTimeout = 30 * time.Second
	conn, err := Dial(ctx, o, auth)
	if errors.Is(err, wire.SessionClosedSasl) {
		return nil, fmt.Errorf("%w; authenticate with --auth sasl:USER or --auth-file", err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w%s", err, remote.ExplainDisconnect(err, o))
	}
	return conn, nil
}
