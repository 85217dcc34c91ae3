package localensemble

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"troupe/actors/admin/faultsocket"
	"troupe/actors/state"
	"troupe/actors/sys/subprocess"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/wire/probe"
)

const (
	pollInterval = 200 * time.Millisecond
	pollTimeout  = time.Second      // timeout of a status poll
	stopTimeout  = 15 * time.Second // how long to wait for a server to stop; the server's own shutdown timeout is ten seconds
)

// Options are the options of Run.
type Options struct {
	Plan
	// Command returns the command that runs the server of a zoo.cfg in the foreground.
	Command        func(zooCfg string) *exec.Cmd
	Stdout, Stderr io.Writer
	NoColor        bool // disables colored output
}

// serverProcess is a server that was started.
type serverProcess struct {
	member
	process        *subprocess.Child
	log            *os.File
	role           state.Role // the mode that srvr reports
	exited         bool       // the process has exited; the user may have restarted the server as another process
	isUp           bool       // the server was running at the last poll, as this process or another
	lacksAdminPort atomic.Bool
}

// ensemble is a running ensemble.
type ensemble struct {
	o                Options
	members          []member
	children         []*serverProcess
	wasFullyServing  bool // all servers were serving at the same time, at some point since the start or since all were stopped
	allStoppedByUser bool // the user has stopped all servers, and may start them again
	hasPrintedUsage  bool
	stopping         atomic.Bool
}

// Run writes the configuration files, starts all servers, reports their roles, and stops them when the context ends. If
// a server exits, Run reports it and the others keep running. Servers that the user stops, for example to restore a
// backup, are tracked again once they are restarted. Run returns an error if all servers have failed, or one does not
// stop.
func Run(ctx context.Context, o Options) error {
	if err := o.Plan.check(); err != nil {
		return err
	}
	all, err := o.members()
	if err != nil {
		return err
	}
	if err := checkPortsFree(all); err != nil {
		return err
	}
	if err := writeMissingFiles(all); err != nil {
		return err
	}
	o.Stderr = &syncWriter{w: o.Stderr}
	e := &ensemble{o: o, members: all}
	for _, m := range all {
		c, err := e.start(m)
		if err != nil {
			return errors.Join(err, e.stop())
		}
		e.children = append(e.children, c)
	}
	if err := e.watch(ctx); err != nil {
		return errors.Join(err, e.stop())
	}
	fmt.Fprintln(o.Stdout, "Stopping")
	return e.stop()
}

func (e *ensemble) start(m member) (*serverProcess, error) {
	log, err := os.OpenFile(m.logFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, fmt.Errorf("cannot open the log file of %s: %w", m.name(), err)
	}
	cmd := e.o.Command(m.config())
	cmd.Dir = m.dir
	c := &serverProcess{member: m, log: log, isUp: true}
	cmd.Stderr = newOutput(m.name(), log, e.o.Stderr, e.o.NoColor, func(event logEvent) bool {
		if event.Code == "admin_port_unavailable" {
			c.lacksAdminPort.Store(true)
		}
		return e.isNews(event)
	})
	cmd.Stdout = cmd.Stderr
	if socket, err := faultsocket.Pass(cmd, m.dir); err != nil { // some shared file systems cannot hold a socket
		fmt.Fprintf(e.o.Stderr, "warning: 'troupe ensemble crash' will not work for %s: %v\n", m.name(), err)
	} else {
		defer socket.Close()
	}
	c.process, err = subprocess.Spawn(cmd)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start %s: %w", m.name(), err), log.Close())
	}
	fmt.Fprintf(e.o.Stdout, "%s  process %d: clients %s, servers port %d, log %s\n", m.name(), c.process.Pid(), m.addr(), m.quorum, m.logFile())
	return c, nil
}

// watch reports changes of the servers until the context ends, or no server is left.
func (e *ensemble) watch(ctx context.Context) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		roles := pollRoles(ctx, e.members)
		if ctx.Err() != nil {
			return nil
		}
		if left := e.report(roles); left > 0 {
			e.allStoppedByUser = false
		} else if err := e.reportAllStopped(); err != nil {
			return err
		}
	}
}

// reportAllStopped tells the user once that no server is running. It returns an error unless all were stopped deliberately.
func (e *ensemble) reportAllStopped() error {
	for _, c := range e.children {
		if c.process.ExitCode() != 0 {
			return errors.New("no server is left running in the local ensemble, and at least one exited with an error")
		}
	}
	if !e.allStoppedByUser {
		e.allStoppedByUser, e.wasFullyServing = true, false
		fmt.Fprintln(e.o.Stdout, "All servers are stopped. They rejoin this ensemble when you start them with 'troupe start'; press Ctrl-C to exit")
	}
	return nil
}

// pollRoles returns the roles of all servers, RoleNone for one that does not answer.
func pollRoles(ctx context.Context, all []member) []state.Role {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	roles := make([]state.Role, len(all))
	var asking sync.WaitGroup
	for i, m := range all {
		asking.Go(func() {
			if mode, err := probe.Mode(ctx, m.addr()); err == nil {
				roles[i] = state.Role(mode)
			}
		})
	}
	asking.Wait()
	return roles
}

// stop stops all servers: the leader last, so that the others do not elect a new one.
func (e *ensemble) stop() error {
	e.stopping.Store(true)
	var leaders, others []*serverProcess
	for _, c := range e.children {
		if c.role == state.RoleLeader {
			leaders = append(leaders, c)
		} else {
			others = append(others, c)
		}
	}
	err := errors.Join(stopChildren(others), stopChildren(leaders))
	for _, c := range e.children {
		err = errors.Join(err, c.log.Close(), faultsocket.Remove(c.dir))
	}
	return err
}

// stopChildren asks servers to stop and waits for them. It kills those that exceed stopTimeout.
func stopChildren(children []*serverProcess) error {
	errs := make([]error, len(children))
	var ending sync.WaitGroup
	for i, c := range children {
		ending.Go(func() {
			if c.exited {
				errs[i] = c.stopRestarted()
				return
			}
			if err := c.process.Signal(syscall.SIGTERM); err != nil {
				errs[i] = fmt.Errorf("cannot stop %s: %w", c.name(), err)
			}
			select {
			case <-c.process.Exited():
			case <-time.After(stopTimeout):
				errs[i] = errors.Join(fmt.Errorf("%s did not exit within %v and was killed; no acknowledged write is lost", c.name(), stopTimeout),
					c.process.Kill())
			}
		})
	}
	ending.Wait()
	return errors.Join(errs...)
}

// stopRestarted stops the server if the user has restarted it as another process.
func (c *serverProcess) stopRestarted() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if _, err := daemon.Terminate(ctx, c.dataDir()); err != nil {
		return fmt.Errorf("cannot stop %s, which was restarted as a separate process: %w", c.name(), err)
	}
	return nil
}
