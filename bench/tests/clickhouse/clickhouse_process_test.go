//go:build integration

package clickhouse

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/tests/servertest"
)

const engineVersion = servertest.ClickHouseVersion

// installed returns the directory with the Python package of ClickHouse's engine.
var installed = sync.OnceValues(func() (string, error) {
	kept, err := servertest.PythonPackage("chdb-core", engineVersion)
	if err != nil {
		return "", err
	}
	if out, err := python(kept, "-c", "import chdb.session").CombinedOutput(); err != nil {
		return "", fmt.Errorf("the ClickHouse engine does not run on this machine: %w: %s", err, out)
	}
	return kept, nil
})

func python(packages string, args ...string) *exec.Cmd {
	cmd := exec.Command("python3", args...)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+packages)
	return cmd
}

// needEngine skips the test unless ClickHouse's engine is available.
func needEngine(t *testing.T) {
	t.Helper()
	servertest.SkipUnlessLong(t)
	t.Parallel()
	if _, err := installed(); err != nil {
		t.Skipf("chdb-core %s can't be had, so only its recorded session is played: %v", engineVersion, err)
	}
}

// program is a client process that answers each input line with a line of JSON.
type program struct {
	t       *testing.T
	in, out *os.File
	answers *bufio.Scanner
	child   *subprocess.Child
	log     *strings.Builder // the process's standard error; read it only after the process has exited
}

func run(t *testing.T, cmd *exec.Cmd) *program {
	t.Helper()
	stdin, in, err := os.Pipe()
	require.NoError(t, err)
	out, stdout, err := os.Pipe()
	require.NoError(t, err)
	var log strings.Builder
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, &log
	child, err := subprocess.Spawn(cmd)
	require.NoError(t, errors.Join(err, stdin.Close(), stdout.Close()))
	t.Cleanup(func() {
		if err := errors.Join(child.Kill(), in.Close(), out.Close()); err != nil {
			t.Error(err)
		} else if t.Failed() {
			t.Logf("%v has printed:\n%s", cmd.Args, &log)
		}
	})
	return &program{t, in, out, bufio.NewScanner(out), child, &log}
}

// ask sends a line to the program, and returns its answer or the error that it reports.
func (p *program) ask(line string) (string, error) {
	p.t.Helper()
	p.send(line)
	return p.answer()
}

func (p *program) send(line string) {
	p.t.Helper()
	_, err := fmt.Fprintln(p.in, line)
	require.NoError(p.t, err)
}

func (p *program) answer() (string, error) {
	p.t.Helper()
	require.NoError(p.t, p.out.SetReadDeadline(time.Now().Add(waitTimeout)))
	if !p.answers.Scan() {
		p.t.Fatalf("the client process did not answer: %v", p.answers.Err())
	}
	var a struct{ Result, Error string }
	require.NoError(p.t, json.Unmarshal(p.answers.Bytes(), &a))
	if a.Error != "" {
		return "", errors.New(a.Error)
	}
	return a.Result, nil
}

// play runs SQL statements, one per line. A statement's expected result follows " => ", with spaces in place of tabs
// and newlines. A result after " ~> " is polled for, since ClickHouse learns of the change through a watch.
func (p *program) play(script string) {
	p.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(script)) {
		if statement, want, later := strings.Cut(strings.TrimSpace(line), " ~> "); later {
			wait.Succeeds(p.t, "the answer comes", func() error { return p.expect(statement, want) })
			continue
		}
		statement, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		require.NoError(p.t, p.expect(statement, want))
	}
}

func (p *program) expect(statement, want string) error {
	got, err := p.ask(statement)
	got = strings.Join(strings.Fields(got), " ")
	if err != nil || got != want {
		return fmt.Errorf("%s\n got %q, %v\nwant %q", statement, got, err, want)
	}
	return nil
}

const engineConfig = `<clickhouse>
  <zookeeper>%s<session_timeout_ms>40000</session_timeout_ms><operation_timeout_ms>40000</operation_timeout_ms></zookeeper>
  <send_crash_reports><enabled>false</enabled></send_crash_reports>
  <keeper_map_path_prefix>/maps</keeper_map_path_prefix>
  <workload_zookeeper_path>/clickhouse/workloads</workload_zookeeper_path>
  <named_collections_storage><type>zookeeper</type><path>/clickhouse/collections</path></named_collections_storage>
  <allow_experimental_transactions>1</allow_experimental_transactions>
  <transaction_log><zookeeper_path>/clickhouse/transactions</zookeeper_path></transaction_log>
</clickhouse>`

// startEngine starts ClickHouse with the given connection options. Two engines on the same tree would end each other's
// sessions, since they have the same id.
func startEngine(t *testing.T, addrs string, options ...string) *program {
	t.Helper()
	return startEngineIn(t, t.TempDir(), addrs, options...)
}

// startEngineIn is like startEngine, with a directory that may have the tables of an earlier engine.
func startEngineIn(t *testing.T, dir, addrs string, options ...string) *program {
	t.Helper()
	connection := ""
	for addr := range strings.SplitSeq(addrs, ",") {
		host, port, err := net.SplitHostPort(addr)
		require.NoError(t, err)
		connection += fmt.Sprintf("<node><host>%s</host><port>%s</port></node>", host, port)
	}
	for _, name := range options {
		connection += fmt.Sprintf("<%s>true</%[1]s>", name)
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.xml"), fmt.Appendf(nil, engineConfig, connection), 0o644))
	packages, err := installed()
	require.NoError(t, err)
	return run(t, python(packages, "testdata/engine.py", dir))
}
