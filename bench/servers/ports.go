package servers

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

// Ports are chosen below the range from which the kernel takes the source ports of outgoing connections.
// Otherwise a client that tries to connect to a server that is down could get the server's port as its own
// source port: it would connect to itself, and the server could not start.
const (
	lowestPort  = 10000
	highestPort = 32767
	portTries   = 200
)

// portReservations holds the port reservations of this process. It reserves a TCP port by binding the UDP port with the same
// number, until ReleasePorts or its exit. A server does not listen before it is started, nor while it is down; the
// reservation keeps other processes that use this scheme from taking its port.
var portReservations struct {
	sync.Mutex
	held map[int]net.PacketConn
}

// ReservePort claims a TCP port of 127.0.0.1. It fails if another process has claimed the port or listens on it.
func ReservePort(port int) error {
	claim, err := net.ListenPacket("udp", address(port))
	if err != nil {
		return fmt.Errorf("claim port %d: %w", port, err)
	}
	if err := tryPort(port); err != nil {
		_ = claim.Close() // release the claim, since the port is in use
		return fmt.Errorf("port %d: %w", port, err)
	}
	portReservations.Lock()
	if portReservations.held == nil {
		portReservations.held = make(map[int]net.PacketConn)
	}
	portReservations.held[port] = claim
	portReservations.Unlock()
	return nil
}

// tryPort returns an error if a server cannot listen on a port. No process may be forked meanwhile: it would inherit the
// listener until exec, and keep the port in use.
func tryPort(port int) error {
	defer holdForks()()
	l, err := net.Listen("tcp", address(port))
	if err != nil {
		return err
	}
	return l.Close()
}

// ReleasePorts releases this process's claims to ports.
func ReleasePorts(ports ...int) {
	portReservations.Lock()
	defer portReservations.Unlock()
	for _, port := range ports {
		if claim := portReservations.held[port]; claim != nil {
			_ = claim.Close() // the error is irrelevant: the UDP socket only reserved the port
			delete(portReservations.held, port)
		}
	}
}

// freePort claims a port on which nobody listens.
func freePort() (port int, err error) {
	for range portTries {
		port = lowestPort + rand.IntN(highestPort-lowestPort+1)
		if err = ReservePort(port); err == nil {
			return port, nil
		}
	}
	return 0, fmt.Errorf("no free port after %d tries: %w", portTries, err)
}

// ReserveFreePorts claims n TCP ports of 127.0.0.1 on which nobody listens.
func ReserveFreePorts(n int) ([]int, error) {
	var ports []int
	for range n {
		port, err := freePort()
		if err != nil {
			ReleasePorts(ports...)
			return nil, err
		}
		ports = append(ports, port)
	}
	return ports, nil
}

func address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
