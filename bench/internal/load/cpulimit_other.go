//go:build !linux

package load

import "errors"

func limit(processors float64) (enter, undo func() error, err error) {
	if processors != 0 {
		return nil, nil, errors.New("CPU limits require Linux")
	}
	return nil, func() error { return nil }, nil
}

func limitEach(processors float64) (enter, undo func() error, err error) { return limit(processors) }
