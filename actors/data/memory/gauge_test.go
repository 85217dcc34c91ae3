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
		level   pressureLevel
	}{{79, pressureNormal}, {80, pressureHigh}, {78, pressureHigh}, {77, pressureNormal}, {91, pressureFull}, {88, pressureFull},
		{87, pressureHigh}, {89, pressureHigh}, {90, pressureFull}, {10, pressureNormal}} {
		was := g.level
		if changed := g.updateLevel(c.percent); g.level != c.level || changed != (was != c.level) {
			t.Errorf("%d %%: level %d, want %d", c.percent, g.level, c.level)
		}
	}
	g.FullPercent = 0
	if !g.updateLevel(120) || g.level != pressureHigh {
		t.Errorf("with FullPercent disabled: level = %d, want a change to %d", g.level, pressureHigh)
	}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(liveBytes()))
	g.FullPercent = RefusePercent
	if _, isFull := g.Sample(); !isFull || !strings.Contains(log.String(), "memory.fullAt") || strings.Count(log.String(), "\n") != 1 {
		t.Errorf("full = %v, log %s; want full, and one line that names memory.fullAt", isFull, &log)
	}
}
