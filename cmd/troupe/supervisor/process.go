package supervisor

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

// Command describes a command to run. It inherits the standard streams, and any other inheritable descriptors.
type Command struct {
	Path string   // of the executable
	Args []string // including the command's name
	Env  []string
	// Foreground gives the command the terminal before it asks for it. Ctrl-C then reaches the command, and not the caller.
	Foreground bool
	// KillAfter is the time from SIGTERM to SIGKILL for the processes that the command leaves behind.
	KillAfter time.Duration
	Deadline  *Deadline // nil for none
}

// Process is a running command. Its methods are for one goroutine. A program runs one Process at a time, and starts no
// other children meanwhile.
type Process struct {
	requests *json.Encoder
	exited   chan struct{}
	done     chan struct{}
	result   Result
	err      error
}

// Start starts a command under a supervisor.
func Start(c Command) (*Process, error) {
	self, err := ownExecutable()
	if err != nil {
		return nil, err
	}
	// A shell that has replaced itself with this program may have left it children, which are not the command's.
	bystanders := descendants(nil)
	if err := becomeSubreaper(); err != nil {
		return nil, err
	}
	// The supervisor inherits its end under the same number, so that the command's own descriptors keep theirs.
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	syscall.CloseOnExec(ends[0])
	socket := os.NewFile(uintptr(ends[0]), "socket of the supervisor")
	cmd := &exec.Cmd{Path: self, Args: append([]string{programName, strconv.Itoa(ends[1])}, c.Args...), Env: c.Env,
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, SysProcAttr: &syscall.SysProcAttr{Setpgid: true}}
	if err := errors.Join(cmd.Start(), syscall.Close(ends[1])); err != nil {
		return nil, errors.Join(fmt.Errorf("start the supervisor: %w", err), socket.Close())
	}
	p := &Process{requests: json.NewEncoder(socket), exited: make(chan struct{}), done: make(chan struct{})}
	p.send(startRequest{Path: c.Path, Foreground: c.Foreground, KillAfter: c.KillAfter, Deadline: c.Deadline.toMonotonic()})
	go func() {
		defer close(p.done)
		defer socket.Close()
		reports := json.NewDecoder(socket)
		var last statusReport
		err := reports.Decode(&last)
		close(p.exited)
		if err == nil && last.Result == nil {
			err = reports.Decode(&last)
		}
		ended := cmd.Wait()
		if err != nil {
			killDescendants(bystanders)
			p.err = fmt.Errorf("the command was killed, because its supervisor process has ended (%v)", ended)
			return
		}
		p.result = *last.Result
	}()
	return p, nil
}

// killDescendants kills the processes that this one has inherited from the supervisor, and waits until they are dead.
func killDescendants(bystanders []process) {
	for pause := time.Millisecond; ; pause = min(2*pause, time.Second) {
		left := descendants(bystanders)
		if len(left) == 0 {
			return
		}
		for _, p := range left {
			sendSignal(p.pid, syscall.SIGKILL)
		}
		time.Sleep(pause)
	}
}

// send ignores an error, which means that the supervisor has ended: Wait reports that.
func (p *Process) send(message any) { _ = p.requests.Encode(message) }

// Signal forwards a signal to the command's process group. SIGHUP, SIGUSR1 and SIGUSR2 go to the command alone, because
// servers take them as requests to their main process.
func (p *Process) Signal(sig syscall.Signal) { p.send(request{Signal: sig}) }

// SetDeadline replaces the deadline, unless the earlier one has passed. Then it can only bring SIGKILL forward.
func (p *Process) SetDeadline(d Deadline) { p.send(request{Deadline: d.toMonotonic()}) }

// Exited returns a channel that is closed when the command's own process has ended. Its descendants may still run.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Done returns a channel that is closed when all of the command's processes have ended.
func (p *Process) Done() <-chan struct{} { return p.done }

// Wait waits for Done, and returns how the command has ended.
func (p *Process) Wait() (Result, error) {
	<-p.done
	return p.result, p.err
}

// process is a running process.
type process struct{ pid, parent, group int }

// sendSignal signals a process, or a group if pid is negative. It ignores errors: the target may have ended, and a
// process of another user is waited for until it ends by itself.
func sendSignal(pid int, sig syscall.Signal) { _ = syscall.Kill(pid, sig) }
