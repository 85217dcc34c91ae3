package audit

import (
	"errors"
	"time"
)

// write writes the saved lines, and then the queued events until the log is closed.
func (l *Log) write(saved []byte) {
	defer func() { l.done <- errors.Join(l.o.File.Sync(), l.o.File.Close()) }()
	if len(saved) > 0 {
		l.batchSince.Store(new(time.Now()))
		if !l.writeBatch(saved, 0) {
			return
		}
		if l.o.File.Sync() == nil { // otherwise the lines stay saved until the shutdown, whose Sync reports the fault
			l.state.removeSaved()
		}
	}
	for {
		lines, position := l.nextBatch()
		if len(lines) == 0 || !l.writeBatch(lines, position) {
			return
		}
	}
}

// nextBatch waits for events, and returns their lines and the position in the queue behind them. It returns no lines once
// the log is closed and written.
func (l *Log) nextBatch() (lines []byte, position uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.queue.events) == 0 {
		l.enqueue() // the mark for dropped events must not wait for the next event
	}
	for len(l.queue.events) == 0 {
		if l.closed {
			return nil, 0
		}
		l.changed.Wait()
	}
	l.batchSince.Store(new(l.queue.events[0].at))
	l.batch = l.queue.take(nil, batchBytes)
	return l.batch, l.queue.taken
}

// writeBatch retries until the lines are written, and reports false if a last attempt after Close has failed.
func (l *Log) writeBatch(lines []byte, position uint64) bool {
	failed := false
	for isLast := false; ; {
		err := l.o.File.WriteUncounted(lines)
		if err == nil {
			break
		}
		if !failed {
			failed = true
			l.o.Log.Error().Str("code", "audit_log_write_failed").Err(err).Bool("server_waits", l.o.Complete).Msg("the audit log cannot be written")
		}
		if isLast {
			return false
		}
		select {
		case <-time.After(retryInterval):
		case <-l.stop:
			isLast = true
		}
	}
	if failed {
		l.o.Log.Info().Str("code", "audit_log_recovered").Msg("the audit log can be written again")
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.batch = nil
	l.batchSince.Store(nil)
	l.written = position
	l.changed.Broadcast()
	return true
}
