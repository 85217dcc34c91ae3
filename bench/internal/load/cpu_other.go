//go:build !linux

package load

import (
	"errors"
	"time"
)

var errNoProc = errors.New("CPU times are read from /proc, which requires Linux")

func cpuTime(int) (time.Duration, error) { return 0, errNoProc }

func ownCPUTime() (time.Duration, error) { return 0, errNoProc }

func compilerCPUTime(pid int) (time.Duration, error) { return cpuTime(pid) }
