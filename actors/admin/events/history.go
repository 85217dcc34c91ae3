package events

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/persistence/durable"
	"troupe/wire"
)

const (
	// fileName is beside the server's data files, not among them, so that a repair or a restore keeps the history.
	fileName = "troupe_server.events"
	// maxFileBytes is well above a full history.
	maxFileBytes    = 8 << 20
	observeInterval = 500 * time.Millisecond
	// A new event is stored at once, but at most every minWriteInterval. Repetitions of an overload wait for
	// countWriteInterval, because they come from an overloaded server, or a slow disk.
	minWriteInterval, countWriteInterval = 500 * time.Millisecond, time.Minute
	// closeTimeout keeps a hung disk from delaying a shutdown.
	closeTimeout = time.Second
)

// Options are the dependencies of a History.
type Options struct {
	Self    wire.ServerID
	DataDir string // "" keeps the history in memory only
	Observe func() Observation
	Log     zerolog.Logger
	Events  *event.Bus
}

// History drives a Recorder, and stores its events. It is safe for concurrent use.
type History struct {
	o             Options
	closing, done chan struct{}
	wakeWriter    chan struct{} // wakes the writer
	closeOnce     sync.Once

	mu       sync.Mutex
	recorder *Recorder
	// takenOffline has the files of commands' events that have been emitted. It is true for those that need nothing more.
	takenOffline map[string]bool
}

// Open continues the history in a data directory, until Close is called.
func Open(o Options) *History {
	h := &History{o: o, closing: make(chan struct{}), done: make(chan struct{}), wakeWriter: make(chan struct{}, 1),
		takenOffline: make(map[string]bool)}
	earlier, err := readHistory(o.DataDir)
	if err != nil {
		o.Log.Warn().Str("code", "event_history_unreadable").Err(err).Msg("cannot read the event history, so it starts empty")
	}
	h.recorder = NewRecorder(o.Self, earlier)
	h.recorder.Observe(time.Now(), o.Observe())
	o.Events.Subscribe(h.record)
	go h.run()
	if o.DataDir != "" {
		h.takeOfflineEvents()
		go h.watchOfflineEvents()
	}
	return h
}

// record does not wait for the disk.
func (h *History) record(e event.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.recorder.Record(e)
	if h.recorder.changed {
		select {
		case h.wakeWriter <- struct{}{}:
		default:
		}
	}
}

// Events returns the history, the oldest event first.
func (h *History) Events() []Event {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.recorder.Events()
}

// Counts returns how often each code has occurred since Open.
func (h *History) Counts() map[string]int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.recorder.Counts()
}

// Close stores the last events.
func (h *History) Close() {
	h.closeOnce.Do(func() {
		h.o.Events.Subscribe(nil)
		close(h.closing)
	})
	select {
	case <-h.done:
	case <-time.After(closeTimeout):
	}
}

func (h *History) run() {
	defer close(h.done)
	failing, written := false, time.Time{}
	for last := false; !last; {
		select {
		case <-time.After(coalesce.Next(observeInterval)):
		case <-h.wakeWriter:
		case <-h.closing:
			last = true
		}
		observation, idle := h.o.Observe(), time.Since(written)
		h.mu.Lock()
		r := h.recorder
		r.Observe(time.Now(), observation)
		interval := countWriteInterval
		if r.changed {
			interval = minWriteInterval
		}
		unstored := r.changed || r.overloadCounted || failing
		due := unstored && (last || idle >= interval)
		var offlineFiles []string
		if due {
			r.changed = false
			r.overloadCounted = false
			offlineFiles = h.unstoredOfflineFiles()
		}
		h.mu.Unlock()
		if !due {
			continue
		}
		err := h.write(h.Events())
		if err != nil && !failing {
			h.o.Log.Warn().Str("code", "event_history_not_stored").Err(err).Msg("cannot store the event history; its latest events are lost at a restart")
		}
		if err == nil {
			h.removeOfflineFiles(offlineFiles)
		}
		failing = err != nil
		written = time.Now()
	}
}

func readHistory(dataDir string) (all []Event, err error) {
	if dataDir == "" {
		return nil, nil
	}
	f, err := os.Open(filepath.Join(dataDir, fileName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if err := json.NewDecoder(io.LimitReader(f, maxFileBytes)).Decode(&all); err != nil {
		return nil, err
	}
	return all, nil
}

func (h *History) write(all []Event) error {
	if h.o.DataDir == "" {
		return nil
	}
	path := filepath.Join(h.o.DataDir, fileName)
	f, err := os.OpenFile(path+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(f).Encode(all), f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return durable.RenameUnsynced(f.Name(), path)
}
