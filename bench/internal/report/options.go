package report

import (
	"errors"
	"fmt"
	"io"
	"slices"
)

// usageError is an error in the command line. The binary recognizes it by IsUsageError, and exits with status 2.
type usageError struct{ error }

func (e usageError) Unwrap() error    { return e.error }
func (usageError) IsUsageError() bool { return true }

// Usage marks an error as one in the command line. It returns nil for nil.
func Usage(err error) error {
	if err == nil {
		return nil
	}
	return usageError{err}
}

// Usagef returns an error in the command line.
func Usagef(format string, args ...any) error { return Usage(fmt.Errorf(format, args...)) }

// OptionErrors collects the errors in a benchmark's options.
type OptionErrors []error

// CheckRange adds an error if n is not within the bounds.
func (w *OptionErrors) CheckRange(what string, n, low, high int) {
	if n < low || n > high {
		*w = append(*w, fmt.Errorf("%s is %d, want %d to %d", what, n, low, high))
	}
}

// CheckList adds an error if values is empty, and for each value that is repeated or not within the bounds.
func (w *OptionErrors) CheckList(what string, values []int, low, high int) {
	if len(values) == 0 {
		*w = append(*w, fmt.Errorf("no %s", what))
	}
	for i, v := range values {
		if v < low || v > high || slices.Contains(values[:i], v) {
			*w = append(*w, fmt.Errorf("%s: %d: want %d to %d, each once", what, v, low, high))
		}
	}
}

// Err returns all errors as one error in the command line, or nil if there are none.
func (w OptionErrors) Err() error { return Usage(errors.Join(w...)) }

// CheckNames adds an error for each name that is unknown or repeated. hint is appended to each message.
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
