package report

import (
	"fmt"
	"io"
	"slices"
)

// OptionErrors collects the errors in a benchmark's options.
type OptionErrors []error

// CheckRange adds an error if n is not within the bounds.
func (w *OptionErrors) CheckRange(what string, n, low, high int) {
	if n < low || n > high {
		*w = append(*w, fmt.Errorf("%s is %d, want %d to %d", what, n, low, high))
	}
}

// CheckNames adds an error for each name that is unknown or repeated. The last argument is appended to each message.
func CheckNames[Name ~string](w *OptionErrors, what string, names, known []Name, hint string) {
	for i, name := range names {
		if !slices.Contains(known, name) || slices.Contains(names[:i], name) {
			*w = append(*w, fmt.Errorf("%s %q: want some of %v, each once%s", what, name, known, hint))
		}
	}
}

// Progressf writes a progress line.
func Progressf(progress io.Writer, format string, args ...any) error {
	if _, err := fmt.Fprintf(progress, format+"\n", args...); err != nil {
		return fmt.Errorf("write progress: %w", err)
	}
	return nil
}
