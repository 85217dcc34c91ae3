// Package report holds what the reports of all benchmarks share: option validation, the description of the machine,
// medians, and output as JSON, as Markdown and for a terminal.
package report

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"
)

// WriteJSON writes a report as indented JSON.
func WriteJSON(w io.Writer, report any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	if err := e.Encode(report); err != nil {
		return fmt.Errorf("write results: %w", err)
	}
	return nil
}

// PrintJSON prints the fields of a result after "ok", on one line, as the --json of every command does.
func PrintJSON(w io.Writer, ok bool, result any) error {
	object, err := json.Marshal(result)
	if err == nil {
		_, err = fmt.Fprintf(w, "{\"ok\":%t,%s\n", ok, object[len("{"):])
	}
	return err
}

// ReadJSON reads a report that WriteJSON has written.
func ReadJSON[Report any](in io.Reader) (*Report, error) {
	r := new(Report)
	if err := json.NewDecoder(in).Decode(r); err != nil {
		return nil, fmt.Errorf("read results: %w", err)
	}
	return r, nil
}

// Median is the median of the values; 0 if there are none.
func Median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// Percentile returns a percentile of the values, or 0 if there are none. It sorts them.
func Percentile(values []float64, percent int) float64 {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[min(len(values)*percent/100, len(values)-1)]
}

// Collect extracts one metric from each sample.
func Collect[Sample any](samples []Sample, metric func(*Sample) float64) (all []float64) {
	for i := range samples {
		all = append(all, metric(&samples[i]))
	}
	return all
}

// Millis converts a duration to milliseconds.
func Millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// Micros converts a duration to microseconds.
func Micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }

// FormatRatio formats a ratio for a cell; 0 stands for an unknown one.
func FormatRatio(x float64) string {
	if x == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", x)
}

// FormatPercent formats a share for a cell; 0 stands for an unknown one.
func FormatPercent(x float64) string {
	if x == 0 {
		return "-"
	}
	return fmt.Sprintf("%.0f %%", 100*x)
}
