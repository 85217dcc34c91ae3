package chart

import (
	"math"
	"slices"

	"github.com/dustin/go-humanize"
	"github.com/go-analyze/charts/chartdraw"
)

// scale maps an axis's values to pixels. A logarithmic scale is a linear range over the logarithms, because the
// library's logarithmic range cannot show values below 1.
type scale struct {
	chartdraw.ContinuousRange
	log   bool
	ticks []chartdraw.Tick
}

// newScale returns a scale that covers the values, with at most about maxTicks round ticks.
func newScale(axis Axis, values []float64, pixels, maxTicks int) *scale {
	s := &scale{log: axis.Log && len(axis.Ticks) == 0}
	s.Domain = pixels
	values = slices.DeleteFunc(values, func(v float64) bool { return v <= 0 || !s.shows(v) })
	if len(values) == 0 {
		values = []float64{1}
	}
	switch {
	case len(axis.Ticks) > 0:
		s.fitCategories(axis.Ticks)
	case s.log:
		s.fitLog(slices.Min(values), slices.Max(values), maxTicks)
	case axis.Max > 0:
		s.fitLinear(axis.Max, maxTicks)
	default:
		s.fitLinear(1.05*slices.Max(values), maxTicks)
	}
	return s
}

func (s *scale) fitCategories(ticks []Tick) {
	first := ticks[0].Value
	last := ticks[len(ticks)-1].Value
	padding := max(0.03*(last-first), 0.5)
	s.Min = first - padding
	s.Max = last + padding
	for _, t := range ticks {
		s.ticks = append(s.ticks, chartdraw.Tick(t))
	}
}

func (s *scale) fitLinear(end float64, maxTicks int) {
	s.Max = end
	step := roundNumber(roundIndexAbove(end / float64(maxTicks)))
	for i := 0.0; i*step <= end; i++ {
		s.addTick(i * step)
	}
}

func (s *scale) fitLog(low, high float64, maxTicks int) {
	first := roundIndexAbove(low) - 1
	last := roundIndexAbove(high)
	s.Min = math.Log10(roundNumber(first))
	s.Max = math.Log10(roundNumber(last))
	for i := first; i <= last; i++ {
		if isPowerOfTen := i%3 == 0; isPowerOfTen || last-first <= max(maxTicks, 5) {
			s.addTick(roundNumber(i))
		}
	}
}

// roundNumber returns element i of the sequence …, 0.5, 1, 2, 5, 10, …, in which 1 has the index 0.
func roundNumber(i int) float64 {
	exponent := int(math.Floor(float64(i) / 3))
	return [...]float64{1, 2, 5}[i-3*exponent] * math.Pow10(exponent)
}

// roundIndexAbove returns the index of the smallest round number that is at least v.
func roundIndexAbove(v float64) int {
	i := 3 * int(math.Floor(math.Log10(v)))
	for roundNumber(i) < v {
		i++
	}
	return i
}

func (s *scale) addTick(v float64) {
	s.ticks = append(s.ticks, chartdraw.Tick{Value: s.position(v), Label: humanize.Commaf(math.Round(v*1e6) / 1e6)})
}

// shows reports whether the value has a position.
func (s *scale) shows(v float64) bool {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return false
	}
	return !s.log || v > 0
}

// position returns where the value lies in the range.
func (s *scale) position(v float64) float64 {
	if s.log {
		v = math.Log10(max(v, 0))
	}
	return min(max(v, s.Min), s.Max)
}

func (s *scale) pixel(v float64) int { return s.Translate(s.position(v)) }

func (s *scale) gridLines() (lines []chartdraw.GridLine) {
	for _, t := range s.ticks {
		lines = append(lines, chartdraw.GridLine{Value: t.Value})
	}
	return lines
}
