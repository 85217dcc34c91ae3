package servers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"troupe/wire/ctxtime"
	"troupe/wire/probe"
)

const (
	// firstAttempt is the timeout of the first probe of a server. It is short, because a starting Apache ZooKeeper may
	// accept a connection and never answer it. Each later probe may take as long as all earlier ones together, since a
	// busy machine may be slow to answer.
	firstAttempt = 50 * time.Millisecond
)

// FourLetterWord sends a four-letter word and returns the answer.
func (s *Server) FourLetterWord(ctx context.Context, word string) (string, error) {
	return probe.FourLetterWord(ctx, s.Addr, word)
}

// Mode is the server's mode: standalone, leader, follower or observer. It is an error if the server does not
// serve clients.
func (s *Server) Mode(ctx context.Context) (string, error) { return probe.Mode(ctx, s.Addr) }

// WaitServing waits until the server serves clients, which is when the four-letter word srvr reports a mode.
func (s *Server) WaitServing(ctx context.Context) error {
	return s.poll(ctx, "serve", func(ctx context.Context) error {
		_, err := s.Mode(ctx)
		return err
	})
}

// WaitListening waits until the client port accepts connections.
func (s *Server) WaitListening(ctx context.Context) error {
	return s.poll(ctx, "listen", func(ctx context.Context) error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.Addr)
		if err == nil {
			err = conn.Close()
		}
		return err
	})
}

// poll repeats a probe until it succeeds, the context ends, or the server exits. The string names the awaited action,
// such as "serve", in errors.
func (s *Server) poll(ctx context.Context, what string, try func(context.Context) error) error {
	err := poll(ctx, s.Exited(), try)
	switch {
	case errors.Is(err, errExited):
		return fmt.Errorf("server at %s ended with status %d before it could %s", s.Addr, s.ExitCode(), what)
	case err != nil:
		return fmt.Errorf("server at %s does not %s: %w", s.Addr, what, err)
	}
	return nil
}

var errExited = errors.New("the process has ended")

// Sleep is ctxtime.Sleep, but returns the context's cause, which says why a run has ended.
func Sleep(ctx context.Context, d time.Duration) error {
	if ctxtime.Sleep(ctx, d) != nil {
		return context.Cause(ctx)
	}
	return nil
}

// poll repeats a probe until it succeeds, the context ends, or the channel that signals the process's exit is closed.
func poll(ctx context.Context, exited <-chan struct{}, try func(context.Context) error) error {
	if _, bounded := ctx.Deadline(); !bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, readyTimeout)
		defer cancel()
	}
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	begun := time.Now()
	for {
		attempt, cancel := context.WithTimeout(ctx, max(firstAttempt, time.Since(begun)))
		err := try(attempt)
		cancel()
		if err == nil {
			return nil
		}
		select {
		case <-exited:
			return errExited
		case <-ctx.Done():
			return fmt.Errorf("%w (%w)", ctx.Err(), err)
		case <-ticker.C:
		}
	}
}
