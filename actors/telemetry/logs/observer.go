package logs

import (
	"io"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

// maxBacklog is how many lines are kept for an observer that has not been set yet. They are those of the startup.
const maxBacklog = 256

// observerSampler lets lines from level info on reach the observer even if the log's level is higher.
type observerSampler struct{ control *Control }

// Sample implements zerolog.Sampler.
func (s observerSampler) Sample(level zerolog.Level) bool {
	return level >= zerolog.InfoLevel || s.control.Sample(level)
}

// splitter passes each line to the observer and, if the log's level includes it, to the log.
type splitter struct {
	control *Control
	log     zerolog.LevelWriter
}

// Write implements io.Writer.
func (s splitter) Write(line []byte) (int, error) { return s.WriteLevel(zerolog.NoLevel, line) }

// WriteLevel implements zerolog.LevelWriter.
func (s splitter) WriteLevel(level zerolog.Level, line []byte) (int, error) {
	if level >= zerolog.InfoLevel && len(line) <= maxLineBytes {
		s.control.observer.pass(line)
	}
	if !s.control.Sample(level) {
		return len(line), nil
	}
	return s.log.WriteLevel(level, line)
}

func newLogger(c *Control, w io.Writer) zerolog.Logger {
	return zerolog.New(splitter{c, zerolog.MultiLevelWriter(c, w)}).Level(zerolog.TraceLevel).Sample(observerSampler{c})
}

type observer struct {
	mu      sync.Mutex
	observe func(at time.Time, line []byte)
	backlog []timedLine
}

type timedLine struct {
	at   time.Time
	line []byte
}

func (o *observer) pass(line []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.observe != nil {
		o.observe(time.Now(), line)
	} else if len(o.backlog) < maxBacklog {
		o.backlog = append(o.backlog, timedLine{time.Now(), slices.Clone(line)})
	}
}

// SetObserver passes every line from level info on to observe, whatever the log's level is, beginning with the lines
// that were logged without an observer. observe must not log, block or keep the line. nil removes the observer.
func (c *Control) SetObserver(observe func(at time.Time, line []byte)) {
	o := &c.observer
	o.mu.Lock()
	defer o.mu.Unlock()
	o.observe = observe
	if observe == nil {
		return
	}
	for _, l := range o.backlog {
		observe(l.at, l.line)
	}
	o.backlog = nil
}
