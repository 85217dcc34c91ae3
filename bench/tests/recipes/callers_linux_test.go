//go:build integration

package recipes

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
)

// endOfRecording is the signal that ends recordingJob. A wrapper forwards signals in order, so a second copy of an earlier
// signal would arrive before it.
const endOfRecording = syscall.Signal(40)

// recordingJob has a main process, a worker, a job in a process group of its own, and a daemon. Each survives its signals, and
// appends them to a file.
const recordingJob = `
import os, signal, sys
END = 40
watched = {signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGUSR1, END}
signal.pthread_sigmask(signal.SIG_BLOCK, watched)
def record(name):
    with open(name + ".signals", "w", buffering=1) as log:
        open(name + ".pid", "w").write(f"{os.getpid()}\n")
        while (got := signal.sigtimedwait(watched, 300)) and got.si_signo != END:
            print(signal.Signals(got.si_signo).name, file=log)
children = []
for name, detach in ("worker", lambda: None), ("job", os.setpgrp), ("daemon", os.setsid):
    if (child := os.fork()) == 0:
        detach()
        record(name)
        os._exit(0)
    children.append(child)
open("parent.pid", "w").write(f"{os.getppid()}\n")
record("main")
for child in children:
    os.kill(child, END)
    os.waitpid(child, 0)
sys.exit(3)
`

var recorders = []string{"main", "worker", "job", "daemon"}

// callerRun is one run of recordingJob. The script ./wrapped replaces itself with the wrapper.
type callerRun struct {
	t       *testing.T
	dir     string
	term    *terminal // nil unless the caller runs in one
	process *process  // the caller otherwise
}

func (r *callerRun) pid(name string) (pid int) {
	r.t.Helper()
	wait.Succeeds(r.t, name+" has started", func() error {
		text, err := os.ReadFile(filepath.Join(r.dir, name+".pid"))
		if err == nil {
			pid, err = strconv.Atoi(strings.TrimSpace(string(text)))
		}
		return err
	})
	return pid
}

func (r *callerRun) signalsOf(name string) []string {
	text, err := os.ReadFile(filepath.Join(r.dir, name+".signals"))
	require.NoError(r.t, err)
	return strings.Fields(string(text))
}

func (r *callerRun) kill(pid int, sig syscall.Signal) { require.NoError(r.t, syscall.Kill(pid, sig)) }

// callerKind says where a caller's command line runs.
type callerKind int

const (
	withoutTerminal callerKind = iota // as under cron or CI
	atPrompt                          // of an interactive bash
	asSessionLeader                   // of a terminal, as under "ssh -t"
)

// caller is a way to start a wrapped command, and to signal it. It creates the file "next" if it goes on afterwards.
type caller struct {
	name   string
	kind   callerKind
	line   string
	event  func(*callerRun)
	want   string // the signal that the main process and the worker get
	nested bool   // the wrapper runs under another lock
}

func pressing(key string) func(*callerRun) { return func(r *callerRun) { r.term.press(key, "") } }
func hangUp(r *callerRun)                  { require.NoError(r.t, r.term.keyboard.Close()) }
func expireTimeout(r *callerRun)           { r.process.signal(syscall.SIGALRM) }

func signallingGroup(sig syscall.Signal) func(*callerRun) {
	return func(r *callerRun) { r.kill(-r.process.cmd.Process.Pid, sig) }
}

const scriptWithNextStep = ` -c './wrapped; touch next'`

var callers = []caller{
	{name: "timeout", line: "exec timeout 1h ./wrapped", event: expireTimeout, want: "SIGTERM"},
	{name: "timeout and another lock", line: "exec timeout 1h ./wrapped", event: expireTimeout, want: "SIGTERM", nested: true},
	{name: "script whose group gets SIGINT", line: "exec bash" + scriptWithNextStep, event: signallingGroup(syscall.SIGINT), want: "SIGINT"},
	{name: "group that gets SIGUSR1", line: "exec ./wrapped", event: signallingGroup(syscall.SIGUSR1), want: "SIGUSR1"},
	{name: "xargs -P", kind: atPrompt, line: "echo a | xargs -P 4 -n 1 ./wrapped", event: pressing(ctrlC), want: "SIGINT"},
	{name: "make -j", kind: atPrompt, line: `printf 'all:\n\011./wrapped\n\011touch next\n' | make -j4 -f -`, event: pressing(ctrlC), want: "SIGINT"},
	{name: "bash script", kind: atPrompt, line: "bash" + scriptWithNextStep, event: pressing(ctrlC), want: "SIGINT"},
	{name: "bash script and another lock", kind: atPrompt, line: "bash" + scriptWithNextStep, event: pressing(ctrlC), want: "SIGINT", nested: true},
	{name: "sh script with a log", kind: atPrompt, line: "sh" + scriptWithNextStep + " </dev/null >log", event: pressing(ctrlC), want: "SIGINT"},
	{name: "loop at the prompt", kind: atPrompt, line: "for i in 1; do ./wrapped; touch next; done", event: pressing(ctrlC), want: "SIGINT"},
	{name: "Ctrl-backslash", kind: atPrompt, line: "./wrapped | cat", event: pressing("\x1c"), want: "SIGQUIT"},
	{name: "kill of a job", kind: atPrompt, line: "./wrapped &", event: pressing("kill %1\n"), want: "SIGTERM"},
	{name: "closed terminal", kind: atPrompt, line: "./wrapped", event: hangUp, want: "SIGHUP"},
	{name: "closed terminal without a shell", kind: asSessionLeader, line: "exec ./wrapped", event: hangUp, want: "SIGHUP"},
}

// start returns when all processes of recordingJob run.
func (c caller) start(t *testing.T, wrapper string) *callerRun {
	r := &callerRun{t: t, dir: t.TempDir()}
	require.NoError(t, os.WriteFile(filepath.Join(r.dir, "job.py"), []byte(recordingJob), 0o600))
	writeScript(t, filepath.Join(r.dir, "wrapped"), "#!/bin/sh\nulimit -c 0\necho $$ >wrapper.pid\nexec "+wrapper+" python3 job.py\n")
	line := "cd '" + r.dir + "'; " + c.line
	switch c.kind {
	case withoutTerminal:
		r.process = start(t, exec.Command("sh", "-c", line))
	case atPrompt:
		r.term = openTerminal(t, "bash", "--norc", "-i")
		r.term.press(line+"\n", "")
	case asSessionLeader:
		r.term = openTerminal(t, "sh", "-c", line)
	}
	for _, name := range recorders {
		r.pid(name)
	}
	return r
}

// finish ends the recording through the given process, and waits for the end of the job and of the wrapper.
func (r *callerRun) finish(through string) {
	wait.Until(r.t, "the main process has got a signal", func() bool { return len(r.signalsOf("main")) > 0 })
	r.kill(r.pid(through), endOfRecording)
	for _, name := range []string{"main", "wrapper"} {
		pid := r.pid(name)
		wait.Until(r.t, name+" has exited", func() bool { return stateOf(pid) == "" })
	}
}

// run returns the signals of each process, and whether the caller has gone on.
func (c caller) run(t *testing.T, wrapper string) outcome {
	r := c.start(t, wrapper)
	c.event(r)
	if strings.HasPrefix(wrapper, "flock") { // which has died of the signal
		r.finish("main")
	} else {
		r.finish("wrapper")
	}
	isHangup := c.want == "SIGHUP"
	if r.process != nil {
		r.process.status()
	} else if !isHangup {
		r.term.press("echo id''le\n", "idle")
	}
	_, err := os.Stat(filepath.Join(r.dir, "next"))
	got := outcome{"next step": strconv.FormatBool(err == nil)}
	for _, name := range recorders {
		signals := r.signalsOf(name)
		if isHangup && c.kind == atPrompt { // bash and the kernel each send one, and the two may merge
			signals = slices.Compact(signals)
		}
		got[name] = strings.Join(signals, " ")
	}
	return got
}

func TestDifferential_CallersSignalTheSameProcessesAsUnderFlock(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	for _, program := range []string{"flock", "python3", "make", "xargs", "timeout"} {
		requireProgram(t, program)
	}
	server := inmemory.Start(t).Addr()
	for i, c := range callers {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			wrap := func(command, path string) string {
				return fmt.Sprintf("%s %s -s %s /callers/%d/%s -- ", servertest.TroupeBinary(t), command, server, i, path)
			}
			flock := "flock inner"
			outer := ""
			if c.nested {
				flock = "flock outer flock inner"
				outer = wrap("lock", "outer")
			}
			want := c.run(t, flock)
			if expected := (outcome{"main": c.want, "worker": c.want, "job": "", "daemon": "", "next step": "false"}); !maps.Equal(want, expected) {
				t.Fatalf("under flock: %q, want %q", want, expected)
			}
			for _, command := range []string{"lock", "register"} {
				if got := c.run(t, outer+wrap(command, command)); !maps.Equal(got, want) {
					t.Errorf("%s: %q\nunder flock: %q", command, got, want)
				}
			}
		})
	}
}

func TestLock_MainProcessGetsOneSignalWhoeverElseIsSignalled(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	requireProgram(t, "python3")
	for name, targets := range map[string]func(r *callerRun) []int{
		"every process, as by systemd": func(r *callerRun) []int {
			all := []int{r.pid("wrapper")}
			for i := 0; i < len(all); i++ {
				all = append(all, childrenOf(r.t, all[i])...)
			}
			return all
		},
		"the wrapper's children, as by pkill -P": func(r *callerRun) []int {
			return append(childrenOf(r.t, r.pid("wrapper")), r.pid("wrapper"))
		},
		"every process of the binary, as by pidof": func(r *callerRun) []int {
			runsOtherBinary := func(pid int) bool {
				executable, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
				require.NoError(r.t, err)
				return filepath.Base(executable) != filepath.Base(servertest.TroupeBinary(r.t))
			}
			return append(slices.DeleteFunc(childrenOf(r.t, r.pid("wrapper")), runsOtherBinary), r.pid("wrapper"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := caller{line: "exec ./wrapped"}.start(t, servertest.TroupeBinary(t)+" lock -s "+inmemory.Start(t).Addr()+" /job --")
			// The wrapper allows 0.1 s between its own signal and the others', and this test may wait longer than that for a
			// CPU. So the wrapper is paused until all are sent. The transcripts of package origin cover the delays.
			wrapper, pids := r.pid("wrapper"), targets(r)
			r.kill(wrapper, syscall.SIGSTOP)
			wait.Until(t, "the wrapper is paused", func() bool { return stateOf(wrapper) == "T" })
			for _, pid := range pids {
				r.kill(pid, syscall.SIGTERM)
			}
			r.kill(wrapper, syscall.SIGCONT)
			r.finish("wrapper")
			r.process.expectExit(3, "")
			if got := r.signalsOf("main"); !slices.Equal(got, []string{"SIGTERM"}) {
				t.Errorf("the main process has got %q, want one SIGTERM", got)
			}
		})
	}
}

// The signal comes as soon as the wrapper has its first child, which is the witness's shell, or its second, the supervisor.
// A shell that has missed it would wait for its input for ever.
func TestWrappers_SIGINTToTheGroupDuringTheStartEndsTheScript(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	for _, wrapper := range []string{"lock", "register"} {
		for children := 1; children <= 2; children++ {
			// The command is no shell: dash waits for a child that it forks just after a SIGINT, also without a wrapper.
			script := start(t, exec.Command("bash", "-c", `(echo "wrapper $BASHPID"; exec "$@" -- cat); echo next step`, "bash",
				servertest.TroupeBinary(t), wrapper, "-s", server, fmt.Sprint("/", wrapper, children)))
			pid := script.number("wrapper")
			for ctx := wait.Context(t); len(childrenOf(t, pid)) < children; { // without a pause, since the start is short
				require.NoError(t, ctx.Err())
			}
			require.NoError(t, syscall.Kill(-script.cmd.Process.Pid, syscall.SIGINT))
			if script.status(); script.printed("next step") {
				t.Errorf("%s with %d children: the script has gone on", wrapper, children)
			}
		}
	}
}

func TestLock_SIGINTToTheGroupEndsAWaitAndItsScript(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	_, err := observe(t, server).Lock(t.Context(), lockPath)
	require.NoError(t, err)
	script := start(t, exec.Command("bash", "-c", `"$0" lock -v -s "$1" "$2" -- true; echo next step`, servertest.TroupeBinary(t), server, lockPath))
	script.line("troupe lock: waiting for")
	require.NoError(t, syscall.Kill(-script.cmd.Process.Pid, syscall.SIGINT))
	if script.status(); script.printed("next step") {
		t.Error("the script has gone on")
	}
}
