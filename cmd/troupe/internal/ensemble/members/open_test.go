//go:build integration

package members

import (
	"context"
	"errors"
	"net"
	"testing"

	"troupe/wire/client"
)

// TestOpen_DoesNotRetryFailedAuthentication checks that Open retries an unreachable server, but not a refused password.
func TestOpen_DoesNotRetryFailedAuthentication(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	attempts := 0
	dial := func(context.Context, string) (net.Conn, error) {
		attempts++
		switch attempts {
		case 1:
			return nil, errors.New("connection refused")
		case 3:
			cancel()
		}
		return nil, client.ErrLogin
	}
	_, err := Open(ctx, client.Options{Servers: []string{"127.0.0.1:1"}, Dial: dial}, nil)
	if !errors.Is(err, client.ErrLogin) || attempts != 2 {
		t.Errorf("after %d attempts: got %v, want ErrLogin after 2", attempts, err)
	}
}
