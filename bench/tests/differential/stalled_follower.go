package differential

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"
)

const (
	stalledAfter = time.Second
	maxWakePings = 10
)

// readWithWakePings reads a frame. A ZooKeeper follower occasionally stalls a request until it gets the next one, so a server
// that may stall is sent a ping, whose reply is hidden.
func (s *Target) readWithWakePings(c *conn) ([]byte, error) {
	for range maxWakePings {
		if !s.MayStallRequests {
			break
		}
		err := c.awaitData(stalledAfter)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			break // stop pinging: the following read reports the error
		}
		s.UnblockingPings++
		n := len(c.pending)
		if err := c.write(c.enqueue(nil, &ping, nil)); err != nil {
			return nil, err
		}
		c.pending[n].wakePing = true
	}
	return c.readFrame()
}

// awaitApplied waits until Apache ZooKeeper's leader has applied every write that a follower has acknowledged. Until
// then the leader checks hard quotas against stale counts. If the leader stalls, awaitApplied gives up, and the next
// request wakes it.
func (s *Target) awaitApplied() error {
	if !s.MayStallRequests || s.servers[leader] == "" {
		return nil
	}
	for deadline := time.Now().Add(stalledAfter); time.Now().Before(deadline); time.Sleep(catchUpEvery) {
		text, err := s.answer(leader, "srvr")
		if err != nil {
			return err
		}
		zxid, err := strconv.ParseInt(valuesOf(text)["Zxid"], 0, 64)
		if err == nil && zxid >= s.last {
			return nil
		}
	}
	s.UnblockingPings++
	return nil
}

// awaitData blocks until the connection has data to read.
func (c *conn) awaitData(timeout time.Duration) error {
	if err := c.tcp.SetReadDeadline(time.Now().Add(timeout)); err != nil {
		return fmt.Errorf("wait: %w", err)
	}
	_, err := c.in.Peek(1)
	return err
}
