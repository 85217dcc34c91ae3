// Package greedy generates the loads of an application that sends requests as fast as the servers accept them. Each
// load runs in its own process, so that it does not delay the goroutines of the client that is being measured.
package greedy

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"troupe/wire"
)

// Command is the subcommand of "troupe bench" that calls RunWorkload.
const Command = "greedy-client"

// Workload is a request pattern of a client application that sends as fast as the servers accept.
type Workload struct {
	Name     string
	Sessions int
	run      func(r *runner, session int) error
}

// Workloads lists the request patterns that most often overload an ensemble.
var Workloads = []Workload{
	{"long-lists", 50, pipeline(4, func(int) wire.Request { return &wire.GetChildren{Path: "/greedy/long"} })},
	{"big-reads", 50, pipeline(10, func(int) wire.Request { return &wire.GetData{Path: "/greedy/big"} })},
	{"big-writes", 50, pipeline(1, func(int) wire.Request { return set("/greedy/big", 1_000_000) })},
	{"many-reads", 200, pipeline(200, func(int) wire.Request { return &wire.GetData{Path: "/greedy/empty"} })},
	{"many-writes", 500, pipeline(30, func(int) wire.Request { return set("/greedy/small", 1000) })},
	{"multis", 30, pipeline(1, largeNeutralMulti)},
	{"sessions", 300, churnSessions},
	{"herd", 2000, runHerdSession},
}

// SaturatingWorkloads are loads with which even ten sessions can saturate a server.
var SaturatingWorkloads = []Workload{
	{"reads", 0, pipeline(500, func(int) wire.Request { return &wire.GetData{Path: "/greedy/empty"} })},
	{"writes", 0, pipeline(200, func(int) wire.Request { return set("/greedy/small", 100) })},
}

func set(path string, size int) wire.Request {
	return &wire.SetData{Path: path, Data: make([]byte, size), Version: -1}
}

func create(path string, size int) wire.Request {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: make([]byte, size), ACL: wire.OpenACL}
}

// SetupRequests returns the requests that create the znodes for all loads, in order.
func SetupRequests() []wire.Request {
	all := []wire.Request{create("/greedy", 0), create("/greedy/big", 1_000_000)}
	for _, name := range []string{"long", "herd", "empty", "small", "multi"} {
		all = append(all, create("/greedy/"+name, 0))
	}
	for dir, thousands := range map[string]int{"long": 100, "herd": 3} {
		for i := range thousands {
			m := &wire.Multi{}
			for j := range 1000 {
				m.Ops = append(m.Ops, create(fmt.Sprintf("/greedy/%s/item-%010d", dir, i*1000+j), 0))
			}
			all = append(all, m)
		}
	}
	return all
}

// largeNeutralMulti returns a transaction of 4,000 operations that leaves the tree as it was.
func largeNeutralMulti(session int) wire.Request {
	m := &wire.Multi{}
	for i := range 2000 {
		path := fmt.Sprintf("/greedy/multi/%d-%d", session, i)
		m.Ops = append(m.Ops, create(path, 0), &wire.Delete{Path: path, Version: -1})
	}
	return m
}

type runner struct {
	sourceAddress string
	servers       []string
	started       chan struct{} // receives a value from each session that has connected
	allConnected  chan struct{} // closed when all sessions have connected
	done          atomic.Int64  // successful operations
}

func (r *runner) dial(session int) (*conn, error) {
	return dial(r.sourceAddress, r.servers[session%len(r.servers)])
}

// open connects a session, and waits until the load begins.
func (r *runner) open(session int) (*conn, error) {
	c, err := r.dial(session)
	if err == nil {
		r.started <- struct{}{}
		<-r.allConnected
	}
	return c, err
}

// RunWorkload runs the named load from a local address, with its sessions spread over the servers. It writes a line when
// all sessions are connected, and then answers each input line with the number of operations so far. It returns when
// the input ends or a session fails; the process must then exit.
func RunWorkload(name string, sessions int, localAddr string, servers []string, in io.Reader, out io.Writer) error {
	var load *Workload
	for _, l := range append(Workloads[:len(Workloads):len(Workloads)], SaturatingWorkloads...) {
		if l.Name == name {
			load = &l
		}
	}
	if load == nil || len(servers) == 0 {
		return fmt.Errorf("want servers and a known load, not %q", name)
	}
	r := &runner{sourceAddress: localAddr, servers: servers, started: make(chan struct{}), allConnected: make(chan struct{})}
	ended := make(chan error, sessions+1)
	for i := range sessions {
		go func() { ended <- load.run(r, i) }()
		select {
		case <-r.started:
		case err := <-ended:
			return err
		}
	}
	close(r.allConnected)
	go func() {
		_, err := fmt.Fprintln(out, 0)
		for lines := bufio.NewScanner(in); err == nil && lines.Scan(); {
			_, err = fmt.Fprintln(out, r.done.Load())
		}
		ended <- err
	}()
	return <-ended
}

// pipeline returns a session's main loop, which keeps depth requests outstanding.
func pipeline(depth int, request func(session int) wire.Request) func(*runner, int) error {
	return func(r *runner, session int) error {
		c, err := r.open(session)
		if err != nil {
			return err
		}
		one := encodeFrame(request(session))
		all, free := bytes.Repeat(one, depth), make(chan int, depth)
		free <- depth
		go func() { // write in a separate goroutine: if writes and reads waited for each other, full socket buffers would deadlock
			for n := range free {
				if _, err := c.Write(all[:n*len(one)]); err != nil {
					return // the reading goroutine fails too, and reports the error
				}
			}
		}()
		for answered := 0; ; {
			xid, code, err := c.reply()
			if err != nil {
				return err
			}
			if xid > 0 {
				answered++
				if code == wire.OK {
					r.done.Add(1)
				}
			}
			if answered > 0 && c.in.Buffered() == 0 {
				free <- answered
				answered = 0
			}
		}
	}
}

// churnSessions opens and closes sessions.
func churnSessions(r *runner, session int) error {
	c, err := r.open(session)
	for err == nil {
		if c.call(&wire.CloseSession{}) == nil {
			r.done.Add(1)
		}
		c.reset()
		for c, err = r.dial(session); err != nil; c, err = r.dial(session) { // retry, because the server's accept queue may overflow
			time.Sleep(10 * time.Millisecond)
		}
	}
	return err
}

// runHerdSession runs one session of a thundering herd: it lists a watched directory again after every change. Session 0 makes
// the changes, 20 per second.
func runHerdSession(r *runner, session int) error {
	c, err := r.open(session)
	if path := fmt.Sprint("/greedy/herd/x", os.Getpid()); session == 0 {
		changes := []wire.Request{create(path, 0), &wire.Delete{Path: path, Version: -1}}
		for i, tick := 0, time.Tick(50*time.Millisecond); err == nil; i++ {
			<-tick
			err = c.call(changes[i%2])
		}
	}
	list := encodeFrame(&wire.GetChildren{Path: "/greedy/herd", Watch: true})
	for xid := wire.XidWatchEvent; err == nil; {
		if xid == wire.XidWatchEvent {
			_, err = c.Write(list)
		} else if xid > 0 {
			r.done.Add(1)
		}
		if err == nil {
			xid, _, err = c.reply()
		}
	}
	return err
}
