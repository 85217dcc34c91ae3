package report

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/dustin/go-humanize"
)

// Spread summarizes one metric of repeated runs.
type Spread struct {
	Median, Low, High float64
	Runs              int
}

// SpreadOf returns the median, the lowest and the highest value.
func SpreadOf(values []float64) Spread {
	if len(values) == 0 {
		return Spread{}
	}
	return Spread{Median: Median(values), Low: slices.Min(values), High: slices.Max(values), Runs: len(values)}
}

// Overlaps reports whether the difference between two results is within their spread.
func (s Spread) Overlaps(other Spread) bool { return s.Low <= other.High && other.Low <= s.High }

// String formats the spread for a cell, as in "1,200 (1,100 to 1,450)".
func (s Spread) String() string {
	switch s.Runs {
	case 0:
		return "-"
	case 1:
		return FormatNumber(s.Median)
	}
	return fmt.Sprintf("%s (%s to %s)", FormatNumber(s.Median), FormatNumber(s.Low), FormatNumber(s.High))
}

// FormatNumber formats a measured value with about three significant digits, or as a whole number.
func FormatNumber(x float64) string {
	switch {
	case x >= 100 || x == 0:
		return humanize.Commaf(math.Round(x))
	case x >= 10:
		return strconv.FormatFloat(x, 'f', 1, 64)
	}
	return strconv.FormatFloat(x, 'f', 2, 64)
}
