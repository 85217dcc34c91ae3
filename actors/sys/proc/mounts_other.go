//go:build !linux

package proc

import "errors"

// Mounts fails, because only Linux has mountinfo files.
func Mounts(string) ([]Mount, error) { return nil, errors.ErrUnsupported }
