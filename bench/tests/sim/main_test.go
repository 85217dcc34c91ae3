package sim

import (
	"runtime/debug"
	"testing"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // a run's live heap is tiny, so the default GOGC would collect constantly
	m.Run()
}
