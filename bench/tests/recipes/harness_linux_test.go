//go:build integration

package recipes

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/prometheus/procfs"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/sys/proc"
	"troupe/bench/tests/servertest"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

func TestMain(m *testing.M) {
	servertest.SetParallelism(4) // the tests mostly wait for processes
	// Under nohup, or as a script's background job, the commands would inherit ignored signals. A handled signal has its
	// default action in a child.
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
	os.Exit(servertest.Run(m))
}

const lockPath = "/locks/job"

// process is a program that a test has started. Its standard input stays open until closeInput.
type process struct {
	t      *testing.T
	cmd    *exec.Cmd
	input  io.WriteCloser
	output logtest.Buffer // standard output and standard error
	exited chan struct{}
}

// troupe starts a troupe command that connects to the given servers.
func troupe(t *testing.T, servers string, args ...string) *process {
	t.Helper()
	cmd := exec.Command(servertest.TroupeBinary(t), args...)
	cmd.Env = append(os.Environ(), "TROUPE_SERVER="+servers)
	return start(t, cmd)
}

func start(t *testing.T, cmd *exec.Cmd) *process {
	t.Helper()
	p := &process{t: t, cmd: cmd, exited: make(chan struct{})}
	var err error
	p.input, err = cmd.StdinPipe()
	require.NoError(t, err)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = &p.output, &p.output, &syscall.SysProcAttr{Setsid: true}
	require.NoError(t, cmd.Start())
	go func() {
		defer close(p.exited)
		_ = cmd.Wait() // status reports the outcome
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have exited
		if t.Failed() {
			t.Logf("output of %q:\n%s", cmd.Args[1:], p.output.String())
		}
	})
	return p
}

// status waits until the process has exited, and every process that shares its output.
func (p *process) status() int {
	p.t.Helper()
	wait.Receive(p.t, p.exited)
	return p.cmd.ProcessState.ExitCode()
}

func (p *process) expectExit(want int, output string) {
	p.t.Helper()
	if got := p.status(); got != want || !strings.Contains(p.output.String(), output) {
		p.t.Fatalf("%q: exit status %d, want %d and the output %q", p.cmd.Args[1:], got, want, output)
	}
}

func (p *process) signal(sig syscall.Signal) {
	p.t.Helper()
	require.NoError(p.t, p.cmd.Process.Signal(sig))
}

func (p *process) closeInput() { require.NoError(p.t, p.input.Close()) }

func (p *process) printed(text string) bool { return strings.Contains(p.output.String(), text) }

// line waits for a line that begins with prefix, and returns the rest of it.
func (p *process) line(prefix string) (rest string) {
	p.t.Helper()
	wait.Until(p.t, "the output has a line with "+prefix, func() bool {
		_, after, found := strings.Cut("\n"+p.output.String(), "\n"+prefix)
		if found {
			rest, _, found = strings.Cut(after, "\n")
		}
		return found
	})
	return rest
}

// number is like line for a line that ends with a number.
func (p *process) number(prefix string) int {
	p.t.Helper()
	n, err := strconv.Atoi(strings.TrimSpace(p.line(prefix)))
	require.NoError(p.t, err)
	return n
}

// holdUntilEOF is a command that prints its token, and ends when its input is closed.
var holdUntilEOF = []string{"--", "sh", "-c", `echo "token $TROUPE_FENCING_TOKEN"; cat`}

func lockArgs(command []string, flags ...string) []string {
	return append(append([]string{"lock", lockPath}, flags...), command...)
}

// stateOf returns a process's state letter, or "" if the process is gone or a zombie.
func stateOf(pid int) string {
	stat, _ := proc.Stat(pid) // empty if the process is gone
	return strings.TrimPrefix(stat.State, "Z")
}

// childrenOf returns the ids of a process's children.
func childrenOf(t *testing.T, parent int) (pids []int) {
	procs, err := procfs.AllProcs()
	require.NoError(t, err)
	for _, p := range procs {
		if stat, err := p.Stat(); err == nil && stat.PPID == parent {
			pids = append(pids, p.PID)
		}
	}
	return pids
}

// observer is a test's own client.
type observer struct {
	t *testing.T
	*recipe.Client
}

func observe(t *testing.T, servers string) observer {
	t.Helper()
	c, err := recipe.Connect(wait.Context(t), servers)
	require.NoError(t, err)
	t.Cleanup(func() {
		ended, cancel := context.WithCancel(context.Background())
		cancel()
		_ = c.Close(ended) // the test may have stopped the server
	})
	return observer{t, c}
}

func (o observer) conn() *client.Conn {
	o.t.Helper()
	conn, err := o.Conn(wait.Context(o.t))
	require.NoError(o.t, err)
	return conn
}

// awaitContenders waits until the lock has n contenders.
func (o observer) awaitContenders(n int) (all []recipe.Contender) {
	o.t.Helper()
	wait.Until(o.t, "the lock has "+strconv.Itoa(n)+" contenders", func() bool {
		var err error
		all, err = o.Contenders(wait.Context(o.t), lockPath)
		require.NoError(o.t, err)
		return len(all) == n
	})
	return all
}

func awaitFile(t *testing.T, path, want string) {
	t.Helper()
	wait.Succeeds(t, "the file is current", func() error {
		got, err := os.ReadFile(path)
		if err == nil && string(got) != want {
			err = errors.New("it has " + strconv.Quote(string(got)) + ", want " + strconv.Quote(want))
		}
		return err
	})
}
