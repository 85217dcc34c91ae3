package output

import (
	"testing"
	"time"
)

func TestTimeFlag_TakesATimeOrAPeriod(t *testing.T) {
	var f TimeFlag
	for text, want := range map[string]time.Duration{"1h": time.Hour, "7d": 168 * time.Hour, "0": 0, "0s": 0, "": 0} {
		if err := f.Set(text); err != nil || f.Ago != want || f.Time.IsZero() != (want == 0) || time.Since(f.Time) < want {
			t.Errorf("%q = %+v, %v, want %v ago", text, f, err, want)
		}
	}
	if err := f.Set("2026-03-01T14:30:05Z"); err != nil || f.Ago != 0 || !f.Time.Equal(time.Date(2026, 3, 1, 14, 30, 5, 0, time.UTC)) {
		t.Errorf("got %+v, %v, want the given time", f, err)
	}
	for _, text := range []string{"-1h", "30", "yesterday"} {
		if f.Set(text) == nil {
			t.Errorf("%q = %+v, want an error", text, f)
		}
	}
}
