package client

import (
	"context"
	"errors"
	"time"
)

// Bounds of the exponential backoff with which a Session on a read-only server looks for a read-write server.
const (
	minSeekPause = 100 * time.Millisecond
	maxSeekPause = 10 * time.Second
)

// errSwitchingToWritable is the reason for closing the connection to a read-only server once a read-write server is found.
var errSwitchingToWritable = errors.New("leaving a read-only server for a server that accepts writes")

// seekReadWrite runs while conn is connected to a read-only server. When it finds a read-write server, it closes conn,
// and the Session connects to that server next.
func (s *Session) seekReadWrite(ctx context.Context, conn *Conn) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-conn.Done():
			cancel()
		case <-ctx.Done():
		}
	}()
	for pause := minSeekPause; ; pause = min(2*pause, maxSeekPause) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		for i, server := range s.opts.Servers { // Options.Servers is immutable, so no lock is needed
			if server == conn.server || askWord(ctx, server, conn.opts, "isro", 2) != "rw" {
				continue
			}
			s.mu.Lock()
			s.next = i
			s.mu.Unlock()
			conn.fail(errSwitchingToWritable)
			return
		}
	}
}
