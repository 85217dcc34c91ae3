package output

import (
	"testing"
	"time"
)

func TestParse_AcceptsCommonTimeAndDurationFormats(t *testing.T) {
	was := time.Local
	defer func() { time.Local = was }()
	time.Local = time.FixedZone("KST", 9*3600)
	for s, want := range map[string]string{"2026-03-01 14:30": "05:30:00", "2026-03-01 14:30:05": "05:30:05",
		"2026-03-01T14:30:05.25": "05:30:05.25", "2026-03-01 14:30:05,250": "05:30:05.25",
		"2026-03-01T14:30:05Z": "14:30:05", "2026-03-01t14:30:05z": "14:30:05", "2026-03-01 14:30 UTC": "14:30:00",
		"2026-03-01T14:30:05.001+09:00": "05:30:05.001", "2026-03-01 14:30:05 +0900": "05:30:05",
		"2026-03-01 14:30 KST": "05:30:00", "Sun Mar  1 14:30:05 KST 2026": "05:30:05", "Sun Mar 1 14:30:05 UTC 2026": "14:30:05",
		"Sun Mar  1 02:30:05 PM KST 2026": "05:30:05", "2026-03-01 14:30 CET": "",
		"2026-03-02": "15:00:00", "14:30": "", "": "", "2026-13-01 14:30": "", "1767225600": ""} {
		got, err := ParseTime(s)
		if err == nil && got.UTC().Format("2006-01-02 15:04:05.999") != "2026-03-01 "+want || (err == nil) != (want != "") {
			t.Errorf("%q = %v, %v, want %q", s, got.UTC(), err, want)
		}
	}
	for s, want := range map[string]time.Duration{"30d": 720 * time.Hour, "2w": 336 * time.Hour, "12h": 12 * time.Hour,
		"90m": 90 * time.Minute, "": 0, "d": 0, "30": 0, "-1d": 0, "0d": 0, "1dd": 0,
		"10000w": 70_000 * 24 * time.Hour, "30501w": 0} { // 30501 weeks overflow a time.Duration, to three days
		if d, err := ParseDuration(s); d != want || (err == nil) != (want > 0) {
			t.Errorf("%q = %v, %v, want %v", s, d, err, want)
		}
	}
}

func TestParseTime_RefusesALocalTimeInAnUnknownZone(t *testing.T) {
	for zone, known := range map[string]bool{"": true, "Asia/Seoul": true, ":UTC": true, "JST-9": false, "Europe/Berlim": false, "/no/such/file": false} {
		t.Setenv("TZ", zone)
		if _, err := ParseTime("2026-03-01 14:30"); (err == nil) != known {
			t.Errorf("TZ=%s: got %v, want success: %t", zone, err, known)
		}
		if _, err := ParseTime("2026-03-01T14:30:00+09:00"); err != nil {
			t.Errorf("TZ=%s, with an offset: %v", zone, err)
		}
	}
}
