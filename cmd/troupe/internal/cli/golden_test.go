//go:build integration

package cli

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// update is the flag that re-records testdata: zkCli's output, and the traffic between this shell and Apache ZooKeeper.
var update = flag.Bool("update", false, "record testdata from zkCli and Apache ZooKeeper")

func TestMain(m *testing.M) {
	time.Local = time.UTC // so that times print as they were recorded
	flag.Parse()
	os.Exit(servertest.Run(m))
}

// printed holds a shell's output, split into parts that are compared separately. Watch events are separate because
// zkCli prints them from another thread, in varying order. The output of create is separate because zkCli prints it to
// stderr, and this shell to stdout.
type printed struct{ stdout, stderr, events, created string }

var (
	eventPart  = regexp.MustCompile(`\n(WATCHER::|WatchedEvent .*)\n`)
	preamble   = regexp.MustCompile(`(?m)^(Connecting to .*|Welcome to ZooKeeper!|JLine support is disabled)\n`)
	stateEvent = regexp.MustCompile(`(?m)^WatchedEvent .* type:None .*\n`)
	javaNoise  = regexp.MustCompile(`(?m)^SLF4J.*\n`)
	created    = regexp.MustCompile(`(?m)^Created /.*\n`)
	times      = regexp.MustCompile(`(?m)^([cm]time = ).*$`)
)

func sortOut(stdout, stderr string) printed {
	var p printed
	stdout = preamble.ReplaceAllString(stdout, "")
	p.stdout = eventPart.ReplaceAllStringFunc(stdout, func(s string) string {
		s = strings.TrimPrefix(s, "\n")
		if s != "WATCHER::\n" {
			p.events += s
		}
		return ""
	})
	p.stdout = times.ReplaceAllString(p.stdout, "${1}...")
	p.events = stateEvent.ReplaceAllString(p.events, "")
	p.stderr = javaNoise.ReplaceAllString(stderr, "")
	p.created = strings.Join(created.FindAllString(p.stdout+p.stderr, -1), "")
	p.stdout = created.ReplaceAllString(p.stdout, "")
	p.stderr = created.ReplaceAllString(p.stderr, "")
	return p
}

// TestSortOut_SeparatesEventsWithinLines: zkCli prints a list piece by piece, so its event thread can print either half
// of an event within a line.
func TestSortOut_SeparatesEventsWithinLines(t *testing.T) {
	const (
		output = "[a, b]\n\n[]\n"
		event  = "WatchedEvent state:SyncConnected type:NodeCreated path:/a zxid: 2\n"
	)
	want := printed{stdout: output, events: event}
	for second := range len(output) + 1 {
		for first := range second + 1 {
			interleaved := output[:first] + "\nWATCHER::\n" + output[first:second] + "\n" + event + output[second:]
			if got := sortOut(interleaved, ""); got != want {
				t.Fatalf("sortOut(%q) = %q, want %q", interleaved, got, want)
			}
		}
	}
}

// reworded lists the intended differences from zkCli on stderr, each with its reason.
var reworded = []struct {
	why  string
	from *regexp.Regexp
	to   string
}{
	{"no names of Java classes", regexp.MustCompile(`(?m)^org\.apache\.commons\.cli\.\w+: `), ""},
	{"printed once, not twice", regexp.MustCompile(`(?m)^KeeperErrorCode = InvalidACL.*\n`), ""},
	{"the path instead of null", regexp.MustCompile(`(?m)^Acl is not valid : .*$`), "Acl is not valid : ..."},
	{"our shell has -b and -p here, too", regexp.MustCompile(`(?m)^(create .*) \[-b\] \[-p\] path`), "$1 path"},
	{"a password without TLS gets a warning", regexp.MustCompile(`(?m)^warning: the password is sent in clear text.*\n`), ""},
	{"the missing parent is named", regexp.MustCompile(`(?m)^(Node does not exist: .*); create its parent .*$`), "$1"},
	{"no list of all commands", regexp.MustCompile(`(?m)^ZooKeeper -server .*\n(\t.*\n)*(Command not found: )Command not found `), "$2"},
}

func (p printed) reworded() printed {
	for _, r := range reworded {
		p.stderr = r.from.ReplaceAllString(p.stderr, r.to)
	}
	return p
}

func scripts(t *testing.T) []string {
	t.Helper()
	all, err := filepath.Glob("testdata/*.zk")
	if err != nil || len(all) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	return all
}

func runOurs(t *testing.T, server, script string) printed {
	t.Helper()
	in, err := os.Open(script)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	var out, errs bytes.Buffer
	s := shellOptions{server: server, timeout: 30 * time.Second, version: "3.9.6-test", asZkCli: true}
	if err := run(t.Context(), s, nil, in, &out, &errs); err != nil && !errors.Is(err, output.ErrFailed) && !errors.Is(err, ErrUnknownCommand) {
		t.Fatal(err)
	}
	return sortOut(out.String(), errs.String())
}

func runZkCli(t *testing.T, classPath, server, script string) printed {
	t.Helper()
	in, err := os.Open(script)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "java", "-Xmx128m", "-Dfile.encoding=UTF-8", "-Dstdout.encoding=UTF-8",
		"--sun-misc-unsafe-memory-access=allow", // or the JVM warns of Netty on the standard error
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", classPath, "org.apache.zookeeper.ZooKeeperMain", "-server", server)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, &out, &errs
	cmd.Env = append(os.Environ(), "TZ=UTC", "LC_ALL=C.UTF-8")
	if err := cmd.Run(); err != nil {
		if _, ok := errors.AsType[*exec.ExitError](err); !ok {
			t.Fatal(err)
		}
	}
	return sortOut(out.String(), errs.String())
}

// TestShell_MatchesZkCli runs the same scripts with zkCli and with our shell, each with an
// Apache ZooKeeper of its own, and compares the output.
func TestShell_MatchesZkCli(t *testing.T) {
	if testing.Short() {
		t.Skip("starts several JVMs")
	}
	if !*update && !servertest.LongTestsEnabled() {
		t.Skip("starts several JVMs; TestShell_MatchesRecordedZkCliOutput uses their recorded output")
	}
	classPath := servertest.ClassPath(t)
	var pair [2]*servers.Server
	for i := range pair {
		s, err := servers.Start(t.Context(), servers.ServerSpec{Kind: servers.Apache, Dir: t.TempDir(), JVMHeap: "128m", ClassPath: classPath,
			Args: []string{"-Dzookeeper.extendedTypesEnabled=true"}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { s.Kill() })
		pair[i] = s
	}
	for _, script := range scripts(t) {
		t.Run(filepath.Base(script), func(t *testing.T) {
			theirs := runZkCli(t, classPath, pair[0].Addr, script)
			address := pair[1].Addr
			var transcript *recorder
			if *update {
				transcript = record(t, address)
				address = transcript.addr()
			}
			ours := runOurs(t, address, script)
			if *update {
				transcript.save(t, transcriptOf(script))
				save(t, script, theirs)
			}
			compare(t, ours, theirs)
		})
	}
}

// TestShell_MatchesRecordedZkCliOutput replays Apache ZooKeeper's recorded replies to this shell.
func TestShell_MatchesRecordedZkCliOutput(t *testing.T) {
	for _, script := range scripts(t) {
		t.Run(filepath.Base(script), func(t *testing.T) {
			compare(t, runOurs(t, replay(t, transcriptOf(script)), script), load(t, script))
		})
	}
}

func compare(t *testing.T, ours, theirs printed) {
	t.Helper()
	theirs = theirs.reworded()
	ours = ours.reworded()
	for _, part := range []struct{ name, ours, theirs string }{
		{"standard output", ours.stdout, theirs.stdout},
		{"standard error", ours.stderr, theirs.stderr},
		{"events", ours.events, theirs.events},
		{"output of create", ours.created, theirs.created},
	} {
		if part.ours != part.theirs {
			t.Errorf("%s differs:\n%s", part.name, diff(part.theirs, part.ours))
		}
	}
}

// diff returns some lines of a (-) and b (+) from the first difference on.
func diff(a, b string) string {
	x, y := strings.Split(a, "\n"), strings.Split(b, "\n")
	for len(x) > 0 && len(y) > 0 && x[0] == y[0] {
		x, y = x[1:], y[1:]
	}
	const shown = 12
	return "-" + strings.Join(x[:min(shown, len(x))], "\n-") + "\n+" + strings.Join(y[:min(shown, len(y))], "\n+")
}

func transcriptOf(script string) string { return strings.TrimSuffix(script, ".zk") + ".tape" }

const (
	stderrMark = "==== standard error\n"
	eventsMark = "==== events\n"
	createMark = "==== created\n"
)

func save(t *testing.T, script string, p printed) {
	t.Helper()
	text := p.stdout + stderrMark + p.stderr + eventsMark + p.events + createMark + p.created
	if err := os.WriteFile(strings.TrimSuffix(script, ".zk")+".golden", []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func load(t *testing.T, script string) (p printed) {
	t.Helper()
	b, err := os.ReadFile(strings.TrimSuffix(script, ".zk") + ".golden")
	if err != nil {
		t.Fatal(err)
	}
	p.stdout, p.stderr, _ = strings.Cut(string(b), stderrMark)
	p.stderr, p.events, _ = strings.Cut(p.stderr, eventsMark)
	p.events, p.created, _ = strings.Cut(p.events, createMark)
	return p
}
