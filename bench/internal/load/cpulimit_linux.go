package load

import (
	"errors"
	"os"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// limit sets up a CPU limit for servers. Processes started from a thread that has called the returned enter function
// are subject to it. A whole number of CPUs pins them to this process's first CPUs, which this process then avoids; a
// fraction is a shared cgroup quota. Call the returned undo function after they have exited.
func limit(processors float64) (enter, undo func() error, err error) {
	if processors == 0 {
		return nil, func() error { return nil }, nil
	}
	if whole := int(processors); float64(whole) == processors {
		return pinToCPUs(whole)
	}
	own, err := ownCPUCgroup()
	if err != nil {
		return nil, nil, err
	}
	enter, err = own.addChild(processors, 100*time.Millisecond) // a container's period
	if err != nil {
		return nil, nil, errors.Join(err, own.restore())
	}
	return enter, own.restore, nil
}

// limitEach is like limit, but gives each process a quota of its own. The period is short, so that a server resembles a
// slow machine more than one that pauses.
func limitEach(processors float64) (enter, undo func() error, err error) {
	own, err := ownCPUCgroup()
	if err != nil {
		return nil, nil, err
	}
	enter = func() error {
		join, err := own.addChild(processors, 20*time.Millisecond)
		if err != nil {
			return err
		}
		return join()
	}
	return enter, own.restore, nil
}

func pinToCPUs(processors int) (enter, undo func() error, err error) {
	var allowed, servers, others unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		return nil, nil, err
	}
	for i := 0; servers.Count()+others.Count() < allowed.Count(); i++ {
		switch {
		case !allowed.IsSet(i):
		case servers.Count() < processors:
			servers.Set(i)
		default:
			others.Set(i)
		}
	}
	if others.Count() > 0 {
		err = pinThreads(&others)
	}
	return func() error { return unix.SchedSetaffinity(0, &servers) }, func() error { return pinThreads(&allowed) }, err
}

// pinThreads restricts this process's current and future threads to a set of CPUs.
func pinThreads(to *unix.CPUSet) error {
	for again := true; again; { // a thread that was not pinned yet may have started another
		again = false
		threads, err := procfs.AllThreads(os.Getpid())
		if err != nil {
			return err
		}
		for _, t := range threads {
			var now unix.CPUSet
			err := unix.SchedGetaffinity(t.PID, &now)
			if err == nil && now != *to {
				again = true
				err = unix.SchedSetaffinity(t.PID, to)
			}
			if err != nil && !errors.Is(err, unix.ESRCH) { // the thread has ended
				return err
			}
		}
	}
	return nil
}
