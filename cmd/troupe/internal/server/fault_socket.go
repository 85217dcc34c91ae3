package server

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors"
	"troupe/actors/admin/faultsocket"
	"troupe/actors/inject"
	"troupe/persistence"
)

const maxFaultCommandBytes = 256

// faultInjector executes the commands of package faultsocket. It is nil unless this is a test server.
type faultInjector struct {
	listener net.Listener
	log      zerolog.Logger

	mu      sync.Mutex // held during a command
	server  *actors.Server
	harmful harmfulFaults
}

// faultCommand is a command, such as "delay tree 50", and its result.
type faultCommand struct {
	verb, target, amount string

	answer      string
	afterAnswer func() // a fault that may end the process; nil for all others
}

func parseFaultCommand(line string) *faultCommand {
	words := append(strings.Fields(line), "", "", "")
	return &faultCommand{verb: words[0], target: words[1], amount: words[2], answer: "ok"}
}

// millis returns the amount as milliseconds, or 0 and an error.
func (c *faultCommand) millis() (time.Duration, error) {
	n, err := strconv.ParseUint(c.amount, 10, 31)
	if err != nil {
		return 0, err
	}
	return time.Duration(n) * time.Millisecond, nil
}

// newFaultInjector returns nil if the process has no fault socket. descriptor is that of an inherited socket, or 0.
func newFaultInjector(descriptor int, log zerolog.Logger) (_ *faultInjector, err error) {
	var listener net.Listener
	if descriptor != 0 {
		listener, err = faultsocket.Inherit(descriptor)
	} else {
		listener, err = listenForFaults()
	}
	if listener == nil {
		return nil, err
	}
	inject.Enable()
	return &faultInjector{listener: listener, log: log}, nil
}

// storage returns the storage options of a server that is about to start.
func (f *faultInjector) storage() persistence.Options {
	if f == nil {
		return persistence.Options{}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.harmful.newStorage()
}

// attach directs the commands at a server. A self-managed server is replaced within its process.
func (f *faultInjector) attach(s *actors.Server) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.server == nil {
		f.log.Warn().Str("code", "fault_injection_enabled").Stringer("socket", f.listener.Addr()).
			Msg("fault injection is enabled on this server: use it for testing only")
		go f.accept()
	}
	f.server = s
}

func (f *faultInjector) accept() {
	for {
		conn, err := f.listener.Accept()
		if err != nil {
			f.log.Error().Str("code", "fault_socket_failed").Err(err).Msg("the fault injection socket has failed")
			return
		}
		go f.handle(conn)
	}
}

// handle reads and answers the one command of a connection.
func (f *faultInjector) handle(conn net.Conn) {
	defer conn.Close()
	line, err := bufio.NewReader(io.LimitReader(conn, maxFaultCommandBytes)).ReadString('\n')
	if err != nil {
		return // the other side has closed the connection, or does not speak this protocol
	}
	c := parseFaultCommand(line)
	if err := f.execute(c); err != nil {
		c.answer = faultsocket.ErrorPrefix + err.Error()
	}
	if c.verb != "actors" {
		f.log.Warn().Str("code", "fault_injected").Str("command", strings.TrimSpace(line)).Str("answer", c.answer).Msg("fault injected")
	}
	fmt.Fprintln(conn, c.answer)
	if c.afterAnswer != nil {
		c.afterAnswer()
	}
}

func (f *faultInjector) execute(c *faultCommand) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	server := f.server
	switch c.verb {
	case "actors":
		view, err := json.Marshal(server.ActorRegistry().View())
		c.answer = string(view)
		return err
	case "panic":
		if err := inject.CheckKind(c.target); err != nil {
			return err
		}
		c.afterAnswer = func() { server.Crash(c.target, "a fault was injected") }
		return nil
	case "delay":
		by, err := c.millis()
		if err != nil {
			return err
		}
		return inject.DelayMessages(c.target, by)
	}
	return f.harmful.execute(c)
}
