package progress

import (
	"strings"
	"testing"
)

func TestMeter_DrawsOneLineAndErasesIt(t *testing.T) {
	var out strings.Builder
	m := &Meter{out: &out}
	m.Start("Copying", 4<<20, UnitBytes)
	m.Add(1 << 20)
	m.draw()
	m.Stop()
	m.draw()
	if want := eraseLine + "Copying: 1.0 MiB (25%)" + eraseLine; !strings.HasSuffix(out.String(), want) {
		t.Errorf("output = %q, want it to end in %q", out.String(), want)
	}
}

func TestNew_ReturnsNoProgressMeterWithoutATerminal(t *testing.T) {
	if m := New(new(strings.Builder)); m != nil {
		t.Errorf("meter = %v, want nil", m)
	}
}
