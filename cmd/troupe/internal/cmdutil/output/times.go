package output

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/xhit/go-str2duration/v2"
)

// TimeLayout is how commands print the time of a transaction. --time accepts it.
const TimeLayout = "2006-01-02T15:04:05.000Z07:00"

// ParseTime parses a time. Without an offset it is in the local time zone.
func ParseTime(s string) (time.Time, error) {
	text := strings.ToUpper(strings.Join(strings.Fields(s), " "))
	// also the time formats that zkCli's stat command and date(1) print
	forms := []string{time.DateOnly, "Mon Jan 2 15:04:05 MST 2006", "Mon Jan 2 03:04:05 PM MST 2006"}
	for _, date := range []string{"2006-01-02T", "2006-01-02 "} {
		for _, clock := range []string{"15:04:05", "15:04"} { // time.Parse also accepts fractional seconds
			for _, zone := range []string{"", "Z07:00", "Z0700", " Z07:00", " Z0700", " MST"} {
				forms = append(forms, date+clock+zone)
			}
		}
	}
	for _, form := range forms {
		t, err := time.ParseInLocation(form, text, time.Local)
		// Abbreviations such as CST are ambiguous, so only the local zone's and UTC are accepted.
		if err == nil && (!strings.Contains(form, "MST") || t.Location() == time.Local || t.Location() == time.UTC) {
			if implicit := !strings.Contains(form, "Z07") && !strings.Contains(form, "MST"); implicit {
				return t, checkLocalZone(s)
			}
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is not a time: want %s", s, timeFormatsHelp)
}

// checkLocalZone returns an error if $TZ names a zone that cannot be loaded. Go would silently use UTC, and restore the
// wrong hour.
func checkLocalZone(text string) error {
	zone := strings.TrimPrefix(os.Getenv("TZ"), ":")
	_, err := time.LoadLocation(zone)
	if strings.HasPrefix(zone, "/") {
		var data []byte
		data, err = os.ReadFile(zone)
		if err == nil {
			_, err = time.LoadLocationFromTZData(zone, data)
		}
	}
	if err != nil {
		return fmt.Errorf("%q has no UTC offset, and the time zone TZ=%q cannot be loaded: "+
			"add the offset, as in 2026-03-01T14:30:05+09:00, or set TZ to a name such as Asia/Tokyo", text, zone)
	}
	return nil
}

// timeFormatsHelp lists the accepted formats, for error messages.
const timeFormatsHelp = "2026-03-01 14:30:05 in this machine's time zone, 2026-03-01T14:30:05Z or 2026-03-01T14:30:05+09:00"

// ParseDuration is time.ParseDuration for positive values, and also accepts days (d) and weeks (w).
func ParseDuration(s string) (time.Duration, error) {
	d, err := str2duration.ParseDuration(s)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("%q is not a duration: want a value such as 30d, 2w or 12h", s)
	}
	return d, nil
}
