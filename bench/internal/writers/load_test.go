package writers

import "testing"

func TestParseLoad(t *testing.T) {
	for text, want := range map[string]Load{"24": {Looping: 24}, "110/s": {Rate: 110}, "4+2.5/s": {Looping: 4, Rate: 2.5}} {
		if got, err := ParseLoad(text); err != nil || got != want {
			t.Errorf("ParseLoad(%q) = %+v, %v; want %+v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "0", "0/s", "0.1/s", "-1", "4+", "4+5", "+5/s", "1001", "100001/s", "NaN/s", "99999999999999999999"} {
		if got, err := ParseLoad(text); err == nil {
			t.Errorf("ParseLoad(%q) = %+v, want an error", text, got)
		}
	}
}
