// Package wait is for tests that wait for other goroutines.
package wait

import (
	"context"
	"sync/atomic"
	"testing"
	"time"
)

// Timeout is the longest that a test waits. It is generous, since no test asserts on speed.
const Timeout = time.Minute

// Receive returns the next value of a channel. The test fails if none arrives within Timeout.
func Receive[T any](t testing.TB, from <-chan T) T {
	t.Helper()
	select {
	case v := <-from:
		return v
	case <-time.After(Timeout):
		t.Fatalf("timed out after %v waiting for a value from the channel", Timeout)
		panic("not reached")
	}
}

// Until polls a condition until it holds.
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(Timeout); !holds(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out after %v waiting until %s", Timeout, what)
		}
	}
}

// Within polls a condition until it holds, for at most the given time. It polls less often than Until, so it suits
// conditions that query another process.
func Within(t testing.TB, timeout time.Duration, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(timeout); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out after %v waiting until %s", timeout, what)
		}
	}
}

// Retry repeats an operation until it returns nil. After Timeout it returns the last error, and leaves it to the caller
// whether the test fails. The operation's context ends at that timeout.
func Retry(t testing.TB, try func(context.Context) error) error {
	for ctx := WithTimeout(t, Timeout); ; {
		err := try(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// Stopwatch returns a stopwatch that excludes the time during which this process was stalled. It is for tests of timeouts.
func Stopwatch(t testing.TB) (passed func() time.Duration) {
	const step = 10 * time.Millisecond
	var steps atomic.Int64
	over := t.Context()
	go func() {
		for over.Err() == nil {
			time.Sleep(step)
			steps.Add(1)
		}
	}()
	return func() time.Duration { return time.Duration(steps.Load()) * step }
}

// processTimeout is the longest that a test waits for a server, which may be another process.
const processTimeout = 2 * Timeout

// Context returns a context with a generous timeout, for one call to a server. Unlike t.Context, it is still valid in
// cleanup functions that are registered after this call.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), processTimeout)
	t.Cleanup(cancel)
	return ctx
}

// WithTimeout returns a context that ends after a timeout, or before the test's cleanup begins.
func WithTimeout(t testing.TB, timeout time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	return ctx
}

// NoError retries an operation until it returns nil, like Succeeds with a generic failure message.
func NoError(t testing.TB, try func() error) {
	t.Helper()
	Succeeds(t, "the operation succeeds", try)
}

// Succeeds retries an operation until it returns nil. After a timeout it ends the test with the last error.
func Succeeds(t testing.TB, what string, try func() error) {
	t.Helper()
	for deadline := time.Now().Add(processTimeout); ; time.Sleep(20 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("timed out after %v waiting until %s; last error: %v", processTimeout, what, err)
		}
	}
}
