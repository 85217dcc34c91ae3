package output

import (
	"cmp"
	"fmt"
	"time"
)

// TimeFlag is the value of --since or --until: a time, or a period before now, such as 30m or 7d. Its zero value sets no limit.
//
// A restore's --time takes no period, because each server must be restored to the same point.
type TimeFlag struct {
	Time time.Time
	Ago  time.Duration // the period, if the user has given one
	text string
}

// TimeFlagHelp describes the values of a TimeFlag.
const TimeFlagHelp = "a time, as in '2026-03-01 14:30', or a period before now, as in 30m or 7d"

// Type implements pflag.Value.
func (f *TimeFlag) Type() string { return "time" }

func (f *TimeFlag) String() string { return f.text }

// Set implements pflag.Value.
func (f *TimeFlag) Set(text string) (err error) {
	*f = TimeFlag{text: text}
	if d, err := time.ParseDuration(cmp.Or(text, "0")); err == nil && d == 0 {
		return nil
	}
	if f.Ago, err = ParseDuration(text); err == nil {
		f.Time = time.Now().Add(-f.Ago)
		return nil
	}
	if f.Time, err = ParseTime(text); err != nil {
		return fmt.Errorf("%w; or give a positive duration, such as 30m or 7d", err)
	}
	return nil
}
