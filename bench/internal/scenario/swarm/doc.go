// Package swarm runs tens of thousands of sessions for the size scenarios. A process has a limited number of file
// descriptors, so the sessions are spread over child processes, and they connect from many
// loopback addresses, like the hosts of a large fleet.
//
// A session (session.go) does what the Java client does to stay alive: it pings, reconnects after a random delay, and
// registers its watches again. It does nothing else, so that the CPUs are left to the servers.
package swarm
