package wrapped

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// Command describes a command to run. It inherits the standard streams, and any other inheritable descriptors.
type Command struct {
	Options
	Path     string   // of the executable
	Args     []string // including the command's name
	Env      []string
	Deadline *job.Deadline // nil for none
}

// Options say how a command is supervised.
type Options struct {
	Name string // of the caller, for messages on standard error
	job.Options
}

// Process is a running command. Its methods are for one goroutine. A program runs one Process in its life.
type Process struct {
	requests   *json.Encoder
	signals    <-chan job.Signal
	bystanders []job.Process // descendants of this process that are not the command's
	exited     chan struct{}
	done       chan struct{}
	result     Result
	err        error
}

// Start starts a command under a supervisor, unless the process group has got one of StopSignals. It takes over the channel
// on which the caller has caught signals so far.
func Start(c Command, received chan os.Signal, witness *Witness) (*Process, error) {
	// Besides the witness, a shell that has replaced itself with this program may have left it children.
	p := &Process{bystanders: descendants(nil), exited: make(chan struct{}), done: make(chan struct{})}
	if err := becomeSubreaper(); err != nil {
		return nil, err
	}
	killer := armGroupKiller(witness)
	supervisor := &exec.Cmd{Env: c.Env, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
	socket, err := startSupervisor(supervisor)
	killer.closeOnExec()
	if err != nil {
		killer.disarm()
		return nil, err
	}
	signal.Notify(received, forwardedSignals()...)
	p.signals = detectOrigins(received, witness)

	// The witness is asked only now that the supervisor is in the group, so that one of them knows of every signal.
	start := startRequest{Options: c.Options, Executable: []byte(c.Path), Args: toBytes(c.Args), Deadline: c.Deadline,
		IgnoredSignals: ignoredAtStart, GroupKiller: killer, Interrupt: witness.interrupt()}
	p.requests = json.NewEncoder(socket)
	p.send(start)
	go func() {
		defer close(p.done)
		defer socket.Close()
		defer killer.disarm()
		p.result, p.err = p.awaitResult(json.NewDecoder(socket), supervisor, c.Options)
	}()
	return p, nil
}

func toBytes(args []string) (all [][]byte) {
	for _, arg := range args {
		all = append(all, []byte(arg))
	}
	return all
}

// startSupervisor starts the supervisor in this process group, and returns the socket to it. cmd has the environment and
// the standard streams.
func startSupervisor(cmd *exec.Cmd) (*os.File, error) {
	self, err := ownExecutable()
	if err != nil {
		return nil, err
	}
	// The supervisor inherits its end under the same number, so that the command's own descriptors keep theirs.
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	syscall.CloseOnExec(ends[0])
	socket := os.NewFile(uintptr(ends[0]), "socket of the supervisor")
	cmd.Path = self
	cmd.Args = []string{programName, strconv.Itoa(ends[1])}
	if err := errors.Join(cmd.Start(), syscall.Close(ends[1])); err != nil {
		return nil, errors.Join(fmt.Errorf("start the supervisor: %w", err), socket.Close())
	}
	return socket, nil
}

// readReports reads until a report has the result. It calls onExit once the command's own process has ended.
func readReports(reports *json.Decoder, onExit func()) (last statusReport, err error) {
	err = reports.Decode(&last)
	onExit()
	for err == nil && last.Result == nil {
		err = reports.Decode(&last)
	}
	return last, err
}

// awaitResult reads the supervisor's reports. If the supervisor dies, it kills the command's processes.
func (p *Process) awaitResult(reports *json.Decoder, supervisor *exec.Cmd, options Options) (Result, error) {
	last, err := readReports(reports, func() { close(p.exited) })
	ended := supervisor.Wait()
	if err == nil {
		return *last.Result, nil
	}
	if exit, ok := errors.AsType[*exec.ExitError](ended); ok {
		// These end the supervisor only while it starts. They were sent to the group, and would have ended the command.
		switch sig := exit.Sys().(syscall.WaitStatus).Signal(); sig {
		case syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM:
			return Result{Signal: sig}, nil
		}
	}
	outcome := "the command was killed"
	if refusing := p.killDescendants(options.Name, last.SparesDaemons); refusing != "" {
		outcome = "the command could not be killed, and has ended by itself"
	}
	return Result{}, fmt.Errorf("the supervisor process has ended (%v); %s", ended, outcome)
}

// killDescendants kills the processes that this one has inherited from the supervisor, and waits until they are dead.
// It returns the names of those that it may not signal.
func (p *Process) killDescendants(name string, sparesDaemons bool) (notStopped string) {
	notes := StartNotes(name)
	defer notes.Flush()
	for pause := time.Millisecond; ; pause = min(2*pause, time.Second) {
		left := descendants(p.bystanders)
		if sparesDaemons {
			left = job.WithoutDaemons(left, ownSession())
		}
		if len(left) == 0 {
			return notStopped
		}
		for _, process := range left {
			sendSignal(process.PID, syscall.SIGKILL)
		}
		if refusing := job.Refusing(left); len(refusing) > 0 && notStopped == "" {
			notStopped = job.Describe(refusing)
			notes.Printf("%s", job.CannotStop(notStopped))
		}
		time.Sleep(pause)
	}
}

// send ignores an error, which means that the supervisor has ended: Wait reports that.
func (p *Process) send(message any) { _ = p.requests.Encode(message) }

// Signals returns the signals that this process receives, also after the command has ended.
func (p *Process) Signals() <-chan job.Signal { return p.signals }

// Forward sends a signal to the command's main process, unless that has got it with the process group. Once the main
// process has exited, a request to stop ends the grace period.
func (p *Process) Forward(sig job.Signal) { p.send(request{Signal: sig}) }

// ListeningPorts returns the TCP ports on which the command's processes listen, as far as the system tells.
func (p *Process) ListeningPorts() []int { return listeningPorts(descendants(p.bystanders)) }

// SetDeadline replaces the deadline, unless the earlier one has passed. Then it can only bring SIGKILL forward.
func (p *Process) SetDeadline(d job.Deadline) { p.send(request{Deadline: &d}) }

// Exited returns a channel that is closed when the command's own process has ended. Its descendants may still run.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Done returns a channel that is closed when all of the command's processes have ended.
func (p *Process) Done() <-chan struct{} { return p.done }

// Wait waits for Done, and returns how the command has ended.
func (p *Process) Wait() (Result, error) {
	<-p.done
	return p.result, p.err
}
