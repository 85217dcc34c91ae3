// Package progress shows the progress of a long command on one line of a terminal.
package progress

import (
	"cmp"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/schollz/progressbar/v3"
	"golang.org/x/term"
)

// interval is the time between two updates.
const interval = 250 * time.Millisecond

// UnitBytes is the unit for stages that count bytes.
const UnitBytes = "bytes"

// Meter counts the work of one stage at a time. A nil Meter shows nothing. Its methods may be called from any goroutine.
// It ignores the errors of the terminal, which must not fail the work.
type Meter struct {
	out io.Writer
	bar atomic.Pointer[progressbar.ProgressBar] // nil between stages
}

// New returns a Meter that writes to w, or nil if w is not a terminal.
func New(w io.Writer) *Meter {
	if f, ok := w.(*os.File); !ok || !term.IsTerminal(int(f.Fd())) || os.Getenv("TERM") == "dumb" {
		return nil
	}
	return &Meter{out: w}
}

// Start begins a stage. total is 0 if it is not known, and unit is empty if the stage counts nothing.
func (m *Meter) Start(stage string, total int64, unit string) {
	if m == nil {
		return
	}
	m.Stop()
	options := []progressbar.Option{
		progressbar.OptionSetWriter(m.out),
		progressbar.OptionSetDescription(stage),
		progressbar.OptionSetWidth(10), // so that the line fits in 80 columns
		progressbar.OptionSetPredictTime(false),
		progressbar.OptionSetElapsedTime(false),
		progressbar.OptionShowBytes(unit == UnitBytes),
		progressbar.OptionUseIECUnits(true),
		progressbar.OptionShowTotalBytes(total > 0), // for every unit
		progressbar.OptionThrottle(interval),
		progressbar.OptionSetRenderBlankState(true),
		progressbar.OptionClearOnFinish(),
	}
	if unit != "" {
		options = append(options, progressbar.OptionShowCount())
	}
	m.bar.Store(progressbar.NewOptions64(cmp.Or(total, -1), options...))
}

// Add counts work of the current stage.
func (m *Meter) Add(n int) {
	if m == nil {
		return
	}
	if bar := m.bar.Load(); bar != nil {
		_ = bar.Add(n)
	}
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
	if bar := m.bar.Swap(nil); bar != nil {
		_ = bar.Finish()
	}
}
