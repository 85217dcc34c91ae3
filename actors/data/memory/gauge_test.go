package memory

import (
	"bytes"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

// TestMemoryPressure_LevelsHaveHysteresis: each memory level is entered at its threshold, and left only somewhat below
// it (hysteresis).
func TestMemoryPressure_LevelsHaveHysteresis(t *testing.T) {
	var log bytes.Buffer
	g := PressureGauge{FullPercent: RefusePercent, Log: zerolog.New(&log)}
	for _, c := range []struct {
		percent int
		level   level
	}{{79, fine}, {80, high}, {78, high}, {77, fine}, {91, full}, {88, full}, {87, high}, {89, high}, {90, full}, {10, fine}} {
		was := g.level
		if changed := g.step(c.percent); g.level != c.level || changed != (was != c.level) {
			t.Errorf("%d %%: level %d, want %d", c.percent, g.level, c.level)
		}
	}
	if g.FullPercent = 0; !g.step(120) || g.level != high {
		t.Errorf("with FullPercent disabled: level = %d, want a change to %d", g.level, high)
	}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(liveBytes()))
	g.FullPercent = RefusePercent
	if _, isFull := g.Sample(); !isFull || !strings.Contains(log.String(), "memory.fullAt") || strings.Count(log.String(), "\n") != 1 {
		t.Errorf("full = %v, log %s; want full, and one line that names memory.fullAt", isFull, &log)
	}
}
