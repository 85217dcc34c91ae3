package wrapped

import (
	"troupe/actors/sys/proc"
	"troupe/cmd/troupe/internal/wrapped/job"
)

// listeningPorts returns the TCP ports on which the given processes listen. It leaves out what it may not read.
func listeningPorts(processes []job.Process) (ports []int) {
	listeners := proc.ListeningSockets()
	for _, p := range processes {
		for target := range proc.OpenFiles(p.PID) {
			if port, listens := listeners[target]; listens {
				ports = append(ports, port)
				delete(listeners, target)
			}
		}
	}
	return ports
}
