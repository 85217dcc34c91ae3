package audit

import (
	"strconv"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/data/tree/znode"
	"troupe/wire/schema"
)

const (
	timestampLayout = "2006-01-02 15:04:05,000"
	logger          = " o.a.z.a.Slf4jAuditLogger: "
	// maxPendingBytes bounds the memory of events that are not yet written to the file.
	maxPendingBytes = 8 << 20
	// maxPendingPathBytes bounds the memory of pending ephemeral deletions. They have their own budget, so that a mass
	// expiry does not crowd out the events of client requests.
	maxPendingPathBytes = 64 << 20
	// eventOverheadBytes and pathOverheadBytes estimate the memory of an event and of a path, beyond their text.
	eventOverheadBytes, pathOverheadBytes = 96, 16
	// retryInterval is the pause between attempts to write an event when Options.BlockWhenFull is set.
	retryInterval = time.Second
	// closeTimeout bounds how long Close waits for pending events to be written.
	closeTimeout = 5 * time.Second
)

// File is the file to which the events are written. Each call of Append has one line.
type File interface{ WriteUncounted(line []byte) error }

// Options configure a Log.
type Options struct {
	File       File
	ServerUser string // the user that the server runs as
	// BlockWhenFull blocks the server while events can't be written. Otherwise events are dropped, and the log records how
	// many.
	BlockWhenFull bool
	Log           zerolog.Logger // the server's own log
}

// Log is the audit log. A goroutine writes its events, so that the server does not wait for the disk.
type Log struct {
	o Options

	mu               sync.Mutex
	changed          sync.Cond // signals a change of the fields below
	pending          []event
	pendingBytes     int       // bytes of the pending events, excluding the paths of deleted ephemerals
	pendingPathBytes int       // bytes of the deleted ephemerals' paths in the pending events
	dropped          int       // number of events dropped since the last one was queued
	warnedAt         time.Time // when the server last warned that the audit file is too slow
	closed           bool

	stop, done chan struct{}

	// Only the writing goroutine uses these.
	failing    bool // the last write failed
	lostEvents int  // events lost since the last successful write
}

// New starts an audit log.
func New(o Options) *Log {
	l := &Log{o: o, stop: make(chan struct{}), done: make(chan struct{})}
	l.changed.L = &l.mu
	go l.write()
	l.add(event{text: "user=" + escape(o.ServerUser) + "\toperation=serverStart\tresult=success"})
	return l
}

// Add logs the audit events of an applied transaction. The last argument says whether the client that sent the request
// is connected to this server.
func (l *Log) Add(r *schema.Record, txn *znode.Txn, out *znode.Outcome, here bool) {
	l.add(eventsOfTxn(&appliedTxn{r, txn, out, here}, l.o.ServerUser)...)
}

// Close adds the server-stop event, and waits up to closeTimeout for all events to be written.
func (l *Log) Close() {
	l.mu.Lock()
	l.enqueue(event{text: "user=" + escape(l.o.ServerUser) + "\toperation=serverStop\tresult=invoked"})
	l.closed = true
	l.changed.Broadcast()
	l.mu.Unlock()
	close(l.stop)
	select {
	case <-l.done:
	case <-time.After(closeTimeout):
		l.o.Log.Error().Str("code", "audit_log_truncated").
			Msg("the last events are missing from the audit log: they could not be written in time while the server was shutting down")
	}
}

// add queues events. If the queue is full, it blocks or drops them, depending on Options.BlockWhenFull.
func (l *Log) add(list ...event) {
	if len(list) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	full := func() bool {
		return l.pendingBytes > maxPendingBytes || list[0].deletedEphemerals != nil && l.pendingPathBytes > maxPendingPathBytes
	}
	if full() {
		if now := time.Now(); now.Sub(l.warnedAt) > time.Minute {
			l.warnedAt = now
			l.o.Log.Error().Str("code", "audit_log_too_slow").Bool("server_waits", l.o.BlockWhenFull).
				Msg("the audit log cannot be written fast enough, and its buffer is full; check the disk that holds the audit log")
		}
		if !l.o.BlockWhenFull {
			l.dropped += max(len(list), len(list[0].deletedEphemerals))
			return
		}
	}
	for full() && !l.closed {
		l.changed.Wait()
	}
	l.enqueue(list...)
	l.changed.Broadcast()
}

// enqueue appends events to the queue. The caller holds the lock.
func (l *Log) enqueue(list ...event) {
	if l.dropped > 0 {
		l.o.Log.Error().Str("code", "audit_events_dropped").Int("events", l.dropped).Msg("events are missing from the audit log: its buffer was full")
		l.pending = append(l.pending, gapEvent(l.dropped))
		l.dropped = 0
	}
	now := time.Now()
	for _, e := range list {
		e.at = now
		l.pending = append(l.pending, e)
		l.pendingBytes += eventOverheadBytes + len(e.text)
		for _, path := range e.deletedEphemerals {
			l.pendingPathBytes += pathOverheadBytes + len(path)
		}
	}
}

// gapEvent returns the event that marks dropped events in the log.
func gapEvent(events int) event {
	return event{failed: true, text: "operation=missingEvents\tevents=" + strconv.Itoa(events) + "\tresult=failure", at: time.Now()}
}

// write writes events until the log is closed.
func (l *Log) write() {
	defer close(l.done)
	for {
		l.mu.Lock()
		for len(l.pending) == 0 && !l.closed {
			l.changed.Wait()
		}
		taken, last := l.pending, l.closed
		l.pending, l.pendingBytes, l.pendingPathBytes = nil, 0, 0
		l.changed.Broadcast()
		l.mu.Unlock()
		for _, e := range taken {
			for line := range e.lines {
				l.append(line)
			}
		}
		if last {
			l.logLostEvents()
			return
		}
	}
}

// append writes a line to the file. With Options.BlockWhenFull, it retries until the write succeeds or the server
// stops; otherwise a failed line is counted as lost.
func (l *Log) append(line []byte) {
	for {
		err := l.tryWrite(line)
		if err == nil {
			return
		}
		if !l.failing {
			l.failing = true
			l.o.Log.Error().Str("code", "audit_log_write_failed").Err(err).Bool("server_waits", l.o.BlockWhenFull).Msg("the audit log cannot be written")
		}
		if l.o.BlockWhenFull {
			select {
			case <-time.After(retryInterval):
				continue
			case <-l.stop:
			}
		}
		l.lostEvents++
		return
	}
}

// tryWrite makes one attempt to write a line, preceded by a gap marker if events were lost.
func (l *Log) tryWrite(line []byte) error {
	if l.lostEvents > 0 {
		for line := range gapEvent(l.lostEvents).lines {
			if err := l.o.File.WriteUncounted(line); err != nil {
				return err
			}
		}
		l.logLostEvents()
	}
	if err := l.o.File.WriteUncounted(line); err != nil {
		return err
	}
	if l.failing {
		l.failing = false
		l.o.Log.Info().Str("code", "audit_log_recovered").Msg("the audit log can be written again")
	}
	return nil
}

// logLostEvents logs how many events could not be written.
func (l *Log) logLostEvents() {
	if l.lostEvents > 0 {
		l.o.Log.Error().Str("code", "audit_events_lost").Int("events", l.lostEvents).Msg("events are missing from the audit log: they could not be written")
		l.lostEvents = 0
	}
}
