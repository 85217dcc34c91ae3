// Package ports explains why a port cannot be bound.
package ports

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"

	"troupe/actors/config"
	"troupe/actors/sys/proc"
)

// ExplainInUse extends an "address in use" error with the process that holds the port, if that is known, and with
// advice on choosing another port.
func ExplainInUse(err error, cfg *config.Config, path string) error {
	var failed *net.OpError
	if !errors.As(err, &failed) {
		return err
	}
	addr, ok := failed.Addr.(*net.TCPAddr)
	if !ok {
		return err
	}
	by := ""
	if who := DescribeListener(addr.Port); who != "" {
		by = " by " + who
	}
	switch {
	case addr.Port != cfg.ClientPort:
		return fmt.Errorf("%w: port %d is taken%s", err, addr.Port, by)
	case path == "":
		return fmt.Errorf("%w: port %d is taken%s; use a free port, such as --port %d", err, addr.Port, by, nextFreePort(addr))
	}
	return fmt.Errorf("%w: port %d is taken%s; use a free port, such as clientPort=%d in %s", err, addr.Port, by, nextFreePort(addr), path)
}

// AdminPortRemedy returns the advice for a server without a zoo.cfg whose admin port is taken.
func AdminPortRemedy(cfg *config.Config) string {
	free := nextFreePort(&net.TCPAddr{IP: net.ParseIP(cfg.Admin.Address), Port: cfg.Admin.Port})
	return fmt.Sprintf("use a free port, as in 'troupe restart --admin-port %d'", free)
}

// nextFreePort returns the next port on which nothing listens, or the highest port.
func nextFreePort(after *net.TCPAddr) int {
	port := after.Port
	for port < 65535 {
		port++
		if l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: after.IP, Port: port}); err == nil {
			_ = l.Close() // opened only as a probe
			break
		}
	}
	return port
}

// Listener is the process that listens on a port. The zero value is an unknown one.
type Listener struct {
	PID int
	// Replaceable is true for Apache ZooKeeper and ClickHouse, whose place Troupe may be about to take.
	Replaceable bool
	IsZooKeeper bool
	Description string // as in "process 12 (java, Apache ZooKeeper)"
}

// DescribeListener returns the Description of a port's listener.
func DescribeListener(port int) string { return FindListener(port).Description }

// FindListener reads Linux's /proc, which shows a process's sockets only to root and to its own user.
func FindListener(port int) Listener {
	sockets := listeningSockets(port)
	if len(sockets) == 0 {
		return Listener{}
	}
	processes, _ := procfs.AllProcs() // none after an error
	for _, process := range processes {
		if holdsAny(process.PID, sockets) {
			return describeProcess(process)
		}
	}
	return Listener{}
}

// IsListening reports whether a process is known to listen on a port.
func IsListening(pid, port int) bool {
	sockets := listeningSockets(port)
	return len(sockets) > 0 && holdsAny(pid, sockets)
}

// listeningSockets returns the sockets that listen on a port.
func listeningSockets(port int) map[string]int {
	sockets := proc.ListeningSockets()
	maps.DeleteFunc(sockets, func(_ string, listensOn int) bool { return listensOn != port })
	return sockets
}

func holdsAny(pid int, sockets map[string]int) bool {
	for file := range proc.OpenFiles(pid) {
		if _, isOne := sockets[file]; isOne {
			return true
		}
	}
	return false
}

func describeProcess(process procfs.Proc) Listener {
	name, _ := process.Comm() // the process may have ended
	words, _ := process.CmdLine()
	what := strconv.QuoteToGraphic(name)
	what = what[1 : len(what)-1]
	isApache := strings.Contains(strings.Join(words, " "), "org.apache.zookeeper.server.")
	if isApache {
		what += ", Apache ZooKeeper"
	}
	return Listener{PID: process.PID, Replaceable: isApache || strings.Contains(name, "clickhouse"), IsZooKeeper: isApache,
		Description: fmt.Sprintf("process %d (%s)", process.PID, what)}
}
