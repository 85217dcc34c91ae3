// Package progress shows the progress of a long command on one line of a terminal.
package progress

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/term"
)

// interval is the time between two updates, and before the first: a short command shows nothing.
const interval = 250 * time.Millisecond

// UnitBytes is the unit for stages that count bytes. Their progress is shown in MiB.
const UnitBytes = "bytes"

// Meter counts the work of one stage at a time. A nil Meter shows nothing. Its methods may be called from any goroutine.
type Meter struct {
	out io.Writer

	mu          sync.Mutex
	timer       *time.Timer // nil between stages
	stage, unit string
	done, total int64
	shown       bool
}

// New returns a Meter that writes to w, or nil if w is not a terminal.
func New(w io.Writer) *Meter {
	if f, ok := w.(*os.File); !ok || !term.IsTerminal(int(f.Fd())) || os.Getenv("TERM") == "dumb" {
		return nil
	}
	return &Meter{out: w}
}

// Start begins a stage. total is 0 if it is not known.
func (m *Meter) Start(stage string, total int64, unit string) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stage, m.done, m.total, m.unit = stage, 0, total, unit
	if m.timer == nil {
		m.timer = time.AfterFunc(interval, m.draw)
	}
}

// Add counts work of the current stage.
func (m *Meter) Add(n int) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.done += int64(n)
}

// Write counts bytes, for io.TeeReader.
func (m *Meter) Write(b []byte) (int, error) {
	m.Add(len(b))
	return len(b), nil
}

// Stop ends the stage and erases the line. Call it before printing anything else.
func (m *Meter) Stop() {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.timer != nil {
		m.timer.Stop()
	}
	if m.shown {
		fmt.Fprint(m.out, eraseLine)
	}
	m.timer, m.shown = nil, false
}

const eraseLine = "\r\x1b[K"

func (m *Meter) draw() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.timer == nil {
		return
	}
	line := m.stage
	switch {
	case m.unit == UnitBytes:
		line += fmt.Sprintf(": %.1f MiB", float64(m.done)/(1<<20))
	case m.unit != "":
		line += fmt.Sprintf(": %d %s", m.done, m.unit)
	}
	if m.total > 0 {
		line += fmt.Sprintf(" (%d%%)", min(100, 100*m.done/m.total))
	}
	fmt.Fprint(m.out, eraseLine+line)
	m.shown = true
	m.timer.Reset(interval)
}
