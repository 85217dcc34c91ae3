//go:build integration

package recipes

import (
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
)

// corpusProgram is a program that must behave alike when run directly, under flock(1), and under lock and register.
type corpusProgram struct {
	name   string
	needs  string // an executable
	script string // the file ./job; bash runs it, unless command is set
	// command replaces "bash job".
	command []string
	// launcher is a bash script that ends with exec "$@", and sets up what the program inherits.
	launcher string
	// signals are sent one by one: each after the program has printed "step N", counted from 0. It has also printed "main PID".
	signals []syscall.Signal
	// want is in the output or in a file of every run, so that equal failures do not pass.
	want string
	// leavesDaemon names a daemon, whose id the program prints as "daemon PID". Only the wrappers stop it.
	leavesDaemon string
	// differsDirectly is set if flock itself changes the outcome.
	differsDirectly bool
}

// recordingFamily has a master, a worker and a daemon, which all log their signals. The master stops the others in order.
const recordingFamily = `
import os, signal, sys
watched = {signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2, signal.SIGALRM,
           signal.SIGABRT, signal.SIGWINCH, signal.SIGTTIN, signal.SIGRTMIN + 3}
signal.pthread_sigmask(signal.SIG_BLOCK, watched)
done, finish = os.pipe()
for name in "worker", "daemon":
    if os.fork() == 0:
        if name == "daemon":
            os.setsid()
        os.close(finish)
        os.read(done, 1)
        open(name + ".signals", "w").write(name + " got " + str(sorted(map(int, signal.sigpending()))))
        os._exit(0)
print("main", os.getpid())
step = 0
while True:
    print("step", step, flush=True)
    got = signal.sigwait(watched)
    print("got", int(got))
    step += 1
    if got == signal.SIGTERM:
        break
os.close(finish)
os.wait(), os.wait()
sys.exit(3)
`

// nginxJob logs the signals of the master and its workers. It prints "step 0" once both workers run.
const nginxJob = `
echo "daemon off; pid nginx.pid; worker_processes 2; error_log $PWD/../nginx.log notice; events {}" > ../nginx.conf
echo "main $$"
(
	until [ "$(grep -sc 'start worker process [0-9]' ../nginx.log)" = 2 ]; do sleep 0.05; done
	echo "step 0"
	while [ -e nginx.pid ]; do sleep 0.05; done
	grep -o 'signal [0-9]* (SIG\(QUIT\|TERM\))\|gracefully shutting down' ../nginx.log | sort > signals
) &
exec nginx -e stderr -p "$PWD" -c "$PWD/../nginx.conf"`

var corpus = []corpusProgram{
	{name: "pipeline", script: `seq 100000 | sort -r | head -2; echo "${PIPESTATUS[@]}"; echo failed >&2; exit 7`, want: "0 141 0"},
	{name: "process substitution", needs: "gzip", script: `seq 200000 > >(gzip -9n | gzip -d > out)`, want: "\n200000\n"},
	{name: "redirected output", script: `exec > >(sleep 0.3; tee log); seq 1000`, want: "\n1000\n"},
	{name: "background job", script: `(sleep 0.5; echo late > out) & exit 4`, want: "late"},
	{name: "detached job", script: `setsid sh -c 'sleep 0.5; echo late > out' &`, want: "late"},
	{name: "make -j", needs: "make", command: []string{"make", "-j4", "-f", "job"}, want: "a\nb\nc\nd\n",
		script: "all: a b c d\n\t@cat $^ > $@\na b c d:\n\t@sleep 0.1; echo $@ > $@\n"},
	{name: "ssh-agent", needs: "ssh-agent", leavesDaemon: "ssh-agent", want: "no identities",
		script: `eval "$(ssh-agent -s)" > /dev/null; echo "daemon $SSH_AGENT_PID"; ssh-add -l; true`},
	{name: "nginx", needs: "nginx", script: nginxJob, signals: []syscall.Signal{syscall.SIGQUIT},
		want: "gracefully shutting down\ngracefully shutting down\nsignal 3 (SIGQUIT)\n"},
	{name: "master and workers", needs: "python3", command: []string{"python3", "job"}, script: recordingFamily, want: "worker got []",
		signals: []syscall.Signal{syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGALRM, syscall.SIGABRT, syscall.SIGWINCH,
			syscall.SIGTTIN, 37, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM}},
	{name: "nohup", needs: "python3", command: []string{"python3", "job"}, script: recordingFamily, launcher: `exec nohup "$@"`,
		signals: []syscall.Signal{syscall.SIGHUP, syscall.SIGTERM}, want: "got 1\n"},
	{name: "killed shell", script: `echo "main $$"; (echo step 0; sleep 1; echo finished > out); true`,
		signals: []syscall.Signal{syscall.SIGTERM}, want: "finished"},
	{name: "ignored signals", command: []string{"grep", "^SigIgn", "/proc/self/status"},
		launcher: `trap "" PIPE INT QUIT USR1 TSTP TTOU; exec "$@"`, want: "281206"},
	{name: "ignored SIGPIPE", script: `yes | head -1 > /dev/null; echo "status ${PIPESTATUS[0]}"`, launcher: `trap "" PIPE; exec "$@"`, want: "status 1\n"},
	{name: "default signals", command: []string{"grep", `^Sig\(Ign\|Blk\)`, "/proc/self/status"}, want: "SigBlk"},
	{name: "blocked signals", needs: "python3", command: []string{"grep", "^SigBlk", "/proc/self/status"}, want: "0200",
		launcher: `exec python3 -c 'import os, signal, sys; signal.pthread_sigmask(0, {10}); os.execvp(sys.argv[1], sys.argv[1:])' "$@"`},
	{name: "script without an interpreter", script: `echo "${0##*/} has $1"`, command: []string{"./job", "an argument"}, want: "job has an argument"},
	{name: "argument that is not UTF-8", command: []string{"echo", "caf\xe9"}, want: "caf\xe9\n"},
	{name: "setsid", command: []string{"setsid", "sh", "-c", "echo waited for; exit 6"}, want: "6", differsDirectly: true},
	{name: "no PATH", command: []string{"echo", "found"}, launcher: `exec env -u PATH "$@"`, want: "found"},
	{name: "closed stdin", script: `echo written > out; cat out`, launcher: `exec "$@" <&-`, want: "written"},
	{name: "reading a closed stdin", command: []string{"wc", "-c"}, launcher: `exec "$@" <&-`, want: "0\n", differsDirectly: true},
	{name: "unread stdin", script: `read first; echo "$first"`, launcher: `printf 'a\nb\n' | { "$@"; cat; }`, want: "a\nb\n"},
	{name: "inherited descriptors", script: `cat <&3 >&4; echo nine >&9`, launcher: `exec "$@" 3< <(echo three) 4> four 9> nine`, want: "three"},
	{name: "limits and environment", script: `ulimit -Sn; ulimit -Sc; umask; echo "$SETTING"; nice`, want: "200\n0\n0027\na b\n",
		launcher: `ulimit -Sn 200 -c 0; umask 027; SETTING="a b" exec nice -n 3 "$@"`},
}

// outcome is what a run has left behind. Its keys are "status", "output" and the names of files.
type outcome map[string]string

// processIDLine matches the lines that differ in every run, and the wrappers' announcement that they stop a daemon.
var processIDLine = regexp.MustCompile(`(?m)^((main|daemon) \d+|troupe \w+: the grace period .*)\n`)

// writeScript has a child write an executable file, because a descriptor that another test's fork has inherited would make
// the file busy.
func writeScript(t *testing.T, path, content string) {
	require.NoError(t, exec.Command("sh", "-c", `printf %s "$1" > "$0" && chmod +x "$0"`, path, content).Run())
}

func (c corpusProgram) run(t *testing.T, wrapper string, prefix []string) outcome {
	dir := filepath.Join(t.TempDir(), "work")
	require.NoError(t, os.Mkdir(dir, 0o755))
	writeScript(t, filepath.Join(dir, "job"), c.script)
	command := c.command
	if command == nil {
		command = []string{"bash", "job"}
	}
	launcher := c.launcher
	if launcher == "" {
		launcher = `exec "$@"`
	}
	cmd := exec.Command("bash", append(append([]string{"-c", launcher, "bash"}, prefix...), command...)...)
	cmd.Dir = dir
	p := start(t, cmd)
	for step, sig := range c.signals {
		p.line("step " + strconv.Itoa(step))
		target := cmd.Process.Pid
		if wrapper == "flock" { // flock forwards nothing
			target = p.number("main")
		}
		require.NoError(t, syscall.Kill(target, sig))
	}
	status := p.status()
	if ended := cmd.ProcessState.Sys().(syscall.WaitStatus); ended.Signaled() {
		status = 128 + int(ended.Signal())
	}
	if c.leavesDaemon != "" {
		daemon := p.number("daemon")
		if wrapper == "directly" || wrapper == "flock" {
			require.NoError(t, syscall.Kill(daemon, syscall.SIGTERM))
		} else {
			expectDead(t, []int{daemon})
			p.expectExit(status, `"`+c.leavesDaemon+`" (pid `+strconv.Itoa(daemon))
			p.expectExit(status, "--keep-daemons")
		}
	} else if p.printed("the grace period") {
		t.Errorf("%s has stopped a process", wrapper)
	}
	got := outcome{"status": strconv.Itoa(status), "output": processIDLine.ReplaceAllString(p.output.String(), "")}
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name == "job" {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		got[name] = string(content)
		return err
	}))
	return got
}

func (o outcome) contains(text string) bool {
	for content := range maps.Values(o) {
		if strings.Contains(content, text) {
			return true
		}
	}
	return false
}

func requireProgram(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	servertest.RequireDependency(t, err)
	return path
}

func TestDifferential_ProgramsBehaveAsWithoutTheWrapper(t *testing.T) {
	t.Parallel()
	flock := requireProgram(t, "flock")
	server := inmemory.Start(t).Addr()
	for i, c := range corpus {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if c.needs != "" {
				requireProgram(t, c.needs)
			}
			grace := "50s"
			if c.leavesDaemon != "" {
				grace = "0.1"
			}
			wrap := func(args ...string) []string {
				return append(append([]string{servertest.TroupeBinary(t)}, args...), "-s", server, "--grace", grace, "/corpus/"+strconv.Itoa(i), "--")
			}
			want := c.run(t, "flock", []string{flock, filepath.Join(t.TempDir(), "lock")})
			if !want.contains(c.want) {
				t.Fatalf("under flock the outcome is %.500q, want it to contain %q", want, c.want)
			}
			prefixes := map[string][]string{"directly": nil, "lock": wrap("lock"), "register": wrap("register", "--drain", "0")}
			if c.differsDirectly {
				delete(prefixes, "directly")
			}
			for wrapper, prefix := range prefixes {
				if got := c.run(t, wrapper, prefix); !maps.Equal(got, want) {
					t.Errorf("%s: %.500q\nunder flock: %.500q", wrapper, got, want)
				}
			}
		})
	}
}

func TestDifferential_CtrlCReachesEveryProcessOfTheJob(t *testing.T) {
	t.Parallel()
	requireProgram(t, "flock")
	const job = ` bash -c 'trap "echo parent:\$((1+1)) >&2" INT; sh -c "trap \"echo child:\$((1+1)) >&2; exit\" INT; echo rea\"\"dy >&2; while :; do sleep 0.05; done"; true'`
	term := openTerminal(t, "bash", "--norc", "-i")
	for _, prefix := range []string{"", "flock " + filepath.Join(t.TempDir(), "lock"), "troupe lock /job --", "troupe register --drain 0 /web --"} {
		for _, redirection := range []string{"", " < /dev/null", " | cat"} {
			term.press(prefix+job+redirection+"\n", "ready")
			term.press(ctrlC, "child:2")
			term.press("", "parent:2")
			term.press("echo id''le\n", "idle")
		}
	}
}
