package load

import "time"

// CPUTime returns the CPU time that some running processes have spent together. Linux only.
func CPUTime(pids ...int) (sum time.Duration, err error) {
	for _, pid := range pids {
		one, err := cpuTime(pid)
		if err != nil {
			return 0, err
		}
		sum += one
	}
	return sum, nil
}
