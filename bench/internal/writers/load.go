package writers

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"
)

const (
	maxLooping = 1000
	maxRate    = 100_000
)

// Load is the writers of a row. It may have both kinds.
type Load struct {
	Looping int     `json:"looping,omitempty"` // sessions that each send a write when they have the reply to the last
	Rate    float64 `json:"rate,omitempty"`    // writes per second of all independent writers together
}

var loadSyntax = regexp.MustCompile(`^(?:(\d{1,9})|(?:(\d{1,9})\+)?(\d{1,9}(?:\.\d+)?)/s)$`)

// ParseLoad parses "24" for writers in a loop, "110/s" for independent writers, or "4+110/s" for both.
func ParseLoad(text string) (Load, error) {
	var l Load
	if m := loadSyntax.FindStringSubmatch(text); m != nil { // a part that is absent counts as 0
		l.Looping, _ = strconv.Atoi(m[1] + m[2])
		l.Rate, _ = strconv.ParseFloat(m[3], 64)
	}
	isValidRate := l.Rate == 0 || l.Rate >= 1 && l.Rate <= maxRate
	if l == (Load{}) || l.Looping > maxLooping || !isValidRate {
		return Load{}, fmt.Errorf("writers %q: want 1 to %d writers in a loop, 1/s to %d/s from independent writers, or both, as in 4+110/s",
			text, maxLooping, maxRate)
	}
	return l, nil
}

// String describes the load for a table.
func (l Load) String() string {
	var kinds []string
	if l.Looping > 0 {
		kinds = append(kinds, english.Plural(l.Looping, "writer", "")+" in a loop")
	}
	if l.Rate > 0 {
		kinds = append(kinds, fmt.Sprintf("%v independent writes/s", l.Rate))
	}
	return strings.Join(kinds, " and ")
}

func (l Load) isMix() bool { return l.Looping > 0 && l.Rate > 0 }
