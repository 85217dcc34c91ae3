// Package ctxtime has a sleep that a context can end. It lies in wire so that the client's recipes can use it too.
package ctxtime

import (
	"context"
	"time"
)

// Sleep waits for d, or until ctx ends. It returns ctx.Err().
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}
