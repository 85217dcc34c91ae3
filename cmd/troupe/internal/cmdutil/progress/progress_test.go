package progress

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// shown returns what a terminal shows of a line that is redrawn after carriage returns.
func shown(output string) string {
	var line []rune
	for part := range strings.SplitSeq(output, "\r") {
		over := []rune(part)
		line = append(over, line[min(len(over), len(line)):]...)
	}
	return strings.TrimSpace(string(line))
}

func TestMeter_DrawsOneLineAndErasesIt(t *testing.T) {
	for name, c := range map[string]struct {
		total int64
		unit  string
		want  string
	}{
		"bytes":               {total: 4 << 20, unit: UnitBytes, want: "25%"},
		"more than the total": {total: 1, unit: "znodes", want: "Copying"},
		"an unknown total":    {unit: UnitBytes, want: "1.0 MiB"},
		"no count":            {want: "Copying"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out lockedBuffer
			m := &Meter{out: &out}
			m.Start("Copying", c.total, c.unit)
			time.Sleep(2 * interval)
			m.Add(1 << 20)
			time.Sleep(2 * interval)
			if got := shown(out.String()); !strings.Contains(got, c.want) {
				t.Errorf("%s: the line is %q, want %q in it", name, got, c.want)
			}
			m.Stop()
			m.Add(1)
			time.Sleep(2 * interval)
			if got := shown(out.String()); got != "" || strings.Contains(out.String(), "\n") {
				t.Errorf("%s: the output %q leaves %q, want nothing", name, out.String(), got)
			}
		})
	}
}

// lockedBuffer is written by the spinner's goroutine.
type lockedBuffer struct {
	mu   sync.Mutex
	text string
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text += string(p)
	return len(p), nil
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text
}

func TestNew_ReturnsNoProgressMeterWithoutATerminal(t *testing.T) {
	if m := New(new(strings.Builder)); m != nil {
		t.Errorf("meter = %v, want nil", m)
	}
}
