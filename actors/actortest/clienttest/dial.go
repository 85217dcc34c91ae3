// Package clienttest opens ZooKeeper sessions for tests.
package clienttest

import (
	"cmp"
	"errors"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/wire/client"
)

// Dial opens or resumes a session, and abandons its connection at the end of the test. It retries while the servers
// restart or elect a leader, but not if the session has expired or authentication has failed. The session timeout
// defaults to wait.Timeout.
func Dial(t testing.TB, o client.Options) *client.Conn {
	t.Helper()
	o.SessionTimeout = cmp.Or(o.SessionTimeout, wait.Timeout)
	for ctx := wait.Context(t); ; time.Sleep(10 * time.Millisecond) {
		c, err := client.Dial(ctx, o)
		if err == nil {
			t.Cleanup(c.Abandon)
			return c
		}
		if ctx.Err() != nil || errors.Is(err, client.ErrSessionExpired) || errors.Is(err, client.ErrLogin) {
			t.Fatalf("connecting to %v: %v", o.Servers, err)
		}
	}
}
