package audit

import (
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/data/tree/znode"
	"troupe/wire/schema"
)

const (
	// maxPendingBytes bounds the memory of events that are not yet written to the file.
	maxPendingBytes = 8 << 20
	// maxPendingPathBytes bounds the memory of pending ephemeral deletions. They have their own budget, so that a mass
	// expiry does not crowd out the events of client requests.
	maxPendingPathBytes = 64 << 20
	// maxSavedBytes bounds the lines that a shutdown saves for the next start.
	maxSavedBytes = 64 << 20
	// batchBytes is the size at which a write takes no more lines.
	batchBytes = 64 << 10
	// retryInterval is the pause between attempts to write.
	retryInterval = time.Second
	// blockedAfter is how long an event may wait for the file before the log counts as blocked.
	blockedAfter = time.Second
	// closeTimeout bounds how long Close waits for pending events to be written.
	closeTimeout = 5 * time.Second
)

// File is the file to which the events are written.
type File interface {
	// WriteUncounted appends all of the lines, or none.
	WriteUncounted(lines []byte) error
	Sync() error
	Close() error
}

// Options configure a Log.
type Options struct {
	File       File   // the Log closes it
	StateDir   string // where the Log keeps what the next start has to know
	ServerUser string // the user that the server runs as
	// Complete makes the server wait for the file. Otherwise events that do not fit into the queue are dropped, and the log
	// records how many.
	Complete bool
	Log      zerolog.Logger // the server's own log
}

// Log is the audit log. A goroutine writes its events. A nil Log is a disabled one, except for Add, AwaitWritten and
// MarkReload.
type Log struct {
	o     Options
	state *stateFiles

	mu       sync.Mutex
	changed  sync.Cond // signals a change of the fields below
	queue    queue
	batch    []byte    // the lines that are being written
	written  uint64    // the position in the queue up to which events are in the file
	awaited  uint64    // the position of the last event of this server's clients
	dropped  int       // number of events dropped since the last one was queued
	warnedAt time.Time // when the server last warned that the audit file is too slow
	stopping bool      // nobody waits for a blocked file any more
	withheld bool      // the shutdown has cut off clients whose changes may not all have been applied here
	closed   bool

	batchSince atomic.Pointer[time.Time] // when the batch's first event was queued; nil without a batch

	stop chan struct{}
	done chan error // gets the result of syncing and closing the file
}

// Open starts an audit log. Its first lines are those that the last shutdown has saved, and a mark if the last run may
// have lost events.
func Open(o Options) (*Log, error) {
	l := &Log{o: o, state: &stateFiles{dir: o.StateDir, log: o.Log}, stop: make(chan struct{}), done: make(chan error, 1)}
	l.changed.L = &l.mu
	saved, unclean, err := l.state.begin()
	if err != nil {
		return nil, err
	}
	if unclean {
		o.Log.Warn().Str("code", "audit_events_lost").Msg("events may be missing from the audit log: the server did not stop cleanly")
		l.enqueue(gapEvent("unknown\tcause=uncleanStop"))
	}
	l.enqueue(event{text: "user=" + escape(o.ServerUser) + "\toperation=serverStart\tresult=success"})
	l.batch = saved
	go l.write(saved)
	return l, nil
}

// Add logs the audit events of an applied transaction. isOwnClient says whether the client that sent the request is
// connected to this server.
func (l *Log) Add(r *schema.Record, txn *znode.Txn, out *znode.Outcome, isOwnClient bool) {
	l.add(isOwnClient, eventsOfTxn(&appliedTxn{r, txn, out, isOwnClient}, l.o.ServerUser)...)
}

// MarkReload records that the server has replaced its tree. It has not seen the outcome of the writes that were in flight.
func (l *Log) MarkReload() { l.add(false, gapEvent("unknown\tcause=treeReloaded")) }

// AwaitWritten reports whether the server may answer its clients. With Options.Complete, it first waits until the file has the
// events of their requests. It returns false only during a shutdown.
func (l *Log) AwaitWritten() bool {
	if !l.o.Complete {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.written < l.awaited {
		if l.closed || l.stopping && l.Blocks() {
			l.withheld = true
			return false
		}
		l.wait()
	}
	return true
}

// wait waits for a change. During a shutdown, the passing of time is one.
func (l *Log) wait() {
	if l.stopping {
		defer time.AfterFunc(blockedAfter/10, l.BeginShutdown).Stop() // it only wakes the waiters again
	}
	l.changed.Wait()
}

// Blocks reports whether Options.Complete is set, and the file does not take the events that wait in memory. Killing the
// server would lose them, and would not repair the file. Blocks never waits.
func (l *Log) Blocks() bool {
	if l == nil || !l.o.Complete {
		return false
	}
	since := l.batchSince.Load()
	return since != nil && time.Since(*since) > blockedAfter
}

// BeginShutdown lets a server that waits for a blocked file go on without answering its clients, so that it can stop.
func (l *Log) BeginShutdown() {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopping = true
	l.changed.Broadcast()
}

// Close adds the server-stop event, and waits up to closeTimeout for all events to be written. It saves the others for the
// next start.
func (l *Log) Close() (err error) {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	l.enqueue(event{text: "user=" + escape(l.o.ServerUser) + "\toperation=serverStop\tresult=invoked"})
	l.stopping = true
	l.closed = true
	l.changed.Broadcast()
	l.mu.Unlock()
	close(l.stop)
	synced := false
	select {
	case err = <-l.done:
		synced = err == nil
	case <-time.After(closeTimeout):
	}
	l.mu.Lock()
	unwritten := l.queue.take(l.batch[:len(l.batch):len(l.batch)], maxSavedBytes) // a write that hangs still reads the batch
	if rest := l.queue.discard(); rest > 0 {
		unwritten = gapEvent(strconv.Itoa(rest)).appendLine(unwritten, "")
	}
	clean := synced && !l.withheld
	l.mu.Unlock()
	l.state.end(unwritten, clean)
	return err
}

// add queues events. If the queue is full, it blocks or drops them, depending on Options.Complete.
func (l *Log) add(awaited bool, list ...event) {
	if len(list) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	full := func() bool {
		return len(l.batch)+l.queue.textBytes > maxPendingBytes || list[0].deletedEphemerals != nil && l.queue.pathBytes > maxPendingPathBytes
	}
	if full() {
		if now := time.Now(); now.Sub(l.warnedAt) > time.Minute {
			l.warnedAt = now
			l.o.Log.Error().Str("code", "audit_log_too_slow").Bool("server_waits", l.o.Complete).
				Msg("the audit log cannot be written fast enough, and its buffer is full; check the disk that holds the audit log")
		}
		if !l.o.Complete {
			l.dropped += max(len(list), len(list[0].deletedEphemerals))
			return
		}
	}
	for full() && !l.stopping {
		l.changed.Wait()
	}
	l.enqueue(list...)
	if awaited {
		l.awaited = l.queue.added
	}
	l.changed.Broadcast()
}

// enqueue appends events to the queue, behind a mark for those that were dropped. The caller holds the lock.
func (l *Log) enqueue(list ...event) {
	if l.dropped > 0 {
		l.o.Log.Error().Str("code", "audit_events_dropped").Int("events", l.dropped).Msg("events are missing from the audit log: its buffer was full")
		l.queue.add(gapEvent(strconv.Itoa(l.dropped)))
		l.dropped = 0
	}
	now := time.Now()
	for _, e := range list {
		e.at = now
		l.queue.add(e)
	}
}

// gapEvent returns the event that marks missing events in the log.
func gapEvent(events string) event {
	return event{failed: true, text: "operation=missingEvents\tevents=" + events + "\tresult=failure", at: time.Now()}
}
