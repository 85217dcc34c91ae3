package wrapped

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// witnessScript prints the number of each signal that it gets, and answers a line of input with an empty line. A shell runs
// its pending traps before the next command, so the answer follows all earlier signals.
//
// The witness is a subshell, because "pkill -P" signals the wrapper's children, and would pass for a signal to the group.
const witnessScript = `trap : $SIGNALS; (for s in $SIGNALS; do trap "echo $s; t=1" $s; done; ` +
	`while :; do t=; if read x; then echo; elif [ -z "$t" ]; then exit; fi; done); exit`

// witnessTimeout limits the wait for a witness that is stopped.
const witnessTimeout = 2 * time.Second

// Witness is an idle process in the wrapper's process group. A signal that it gets too was not sent to the wrapper alone.
//
// The sender, which Go does not tell anyway, could not decide that: one process may signal either. The witness is a shell,
// and not this binary, so that pkill, killall and pidof do not take it for the wrapper.
//
// A nil Witness sees no signals.
type Witness struct {
	shell     *exec.Cmd
	questions *os.File
	answers   chan struct{} // closed when the shell has ended
	asking    sync.Mutex

	mu     sync.Mutex
	seenAt map[syscall.Signal]time.Duration // on the clock of Now
}

// StartWitness starts a witness of the signals that a wrapper forwards. Call it before catching any, so that the witness misses
// none. It returns nil if no shell can be started, as in a distroless image.
func StartWitness() *Witness {
	var numbers []string
	for _, sig := range forwardedSignals() {
		numbers = append(numbers, strconv.Itoa(int(sig.(syscall.Signal))))
		if slices.Contains(ignoredAtStart, sig.(syscall.Signal)) { // a shell cannot trap a signal that it inherits as ignored
			signal.Notify(make(chan os.Signal, 1), sig)
		}
	}
	input, questions, err := os.Pipe()
	if err != nil {
		return nil
	}
	defer input.Close()
	shell := &exec.Cmd{Path: "/bin/sh", Args: []string{"sh", "-c", witnessScript, "signal-witness"},
		Env: []string{"SIGNALS=" + strings.Join(numbers, " ")}, Dir: "/", Stdin: input}
	output, err := shell.StdoutPipe()
	if err != nil || shell.Start() != nil {
		questions.Close()
		return nil
	}
	w := &Witness{shell: shell, questions: questions, answers: make(chan struct{}, 1), seenAt: map[syscall.Signal]time.Duration{}}
	go w.readOutput(bufio.NewScanner(output))
	w.catchUp()
	return w
}

func (w *Witness) readOutput(lines *bufio.Scanner) {
	defer close(w.answers)
	for lines.Scan() {
		if number, err := strconv.Atoi(lines.Text()); err == nil {
			w.mu.Lock()
			w.seenAt[syscall.Signal(number)] = Now()
			w.mu.Unlock()
			continue
		}
		select {
		case w.answers <- struct{}{}:
		default: // nobody waits for a late answer
		}
	}
}

// catchUp waits until the witness has set its traps, and has reported all signals that were sent to it so far.
func (w *Witness) catchUp() {
	w.asking.Lock()
	defer w.asking.Unlock()
	select {
	case <-w.answers: // the late answer to an earlier question
	default:
	}
	deadline := time.Now().Add(witnessTimeout)
	err := w.questions.SetWriteDeadline(deadline)
	if _, writeErr := fmt.Fprintln(w.questions); errors.Join(err, writeErr) != nil {
		return // the shell was killed, and has nothing more to report
	}
	select {
	case <-w.answers:
	case <-time.After(time.Until(deadline)):
	}
}

// LastSeen returns when the witness has last reported a signal, or -job.Never.
func (w *Witness) LastSeen(sig syscall.Signal) time.Duration {
	if w == nil {
		return -job.Never
	}
	w.catchUp()
	w.mu.Lock()
	defer w.mu.Unlock()
	if at, seen := w.seenAt[sig]; seen {
		return at
	}
	return -job.Never
}

// interrupt returns a signal that the group has got, and that would end the command, or 0.
func (w *Witness) interrupt() syscall.Signal {
	for _, sig := range StopSignals {
		if !stamp(sig).Ignored && w.LastSeen(sig) != -job.Never {
			return sig
		}
	}
	return 0
}

// includes reports whether a process is the witness or its parent.
func (w *Witness) includes(p job.Process) bool {
	return w != nil && (p.PID == w.shell.Process.Pid || p.Parent == w.shell.Process.Pid)
}

// CallerWasInterrupted reports whether Ctrl-C, or another SIGINT to the process group, has also concerned whoever started
// this process: a user at a terminal, or another member of the group, such as a script.
func (w *Witness) CallerWasInterrupted() bool {
	if !stamp(syscall.SIGINT).AsksToStop() || w.LastSeen(syscall.SIGINT) == -job.Never {
		return false
	}
	return hasTerminal() || !leadsGroup()
}

// Stop ends the witness.
func (w *Witness) Stop() {
	if w == nil {
		return
	}
	w.questions.Close()                                                            // the subshell exits, and its parent reaps it
	stuck := time.AfterFunc(witnessTimeout, func() { _ = w.shell.Process.Kill() }) // it may have exited just now
	defer stuck.Stop()
	_ = w.shell.Wait() // how it has ended makes no difference
}
