package recipe

import (
	"context"
	"fmt"

	"troupe/wire/client"
)

// tryLogin returns nil if a server accepts the client's credentials. It uses a session of its own: a server restarts a session's
// timeout before the client authenticates, so a client that kept resuming in vain would keep its locks, and its place in every queue.
func tryLogin(ctx context.Context, options client.Options) error {
	options.Session, options.Password, options.OnEvent = 0, nil, nil
	conn, err := dial(ctx, options, nil)
	if err != nil {
		return err
	}
	conn.session.expire()
	ctx, cancel := context.WithTimeout(ctx, options.ConnectTimeout)
	defer cancel()
	if err := conn.Close(ctx); err != nil {
		return fmt.Errorf("connect to %s: %w", conn.Server(), err)
	}
	return nil
}
