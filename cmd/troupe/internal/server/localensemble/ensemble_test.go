//go:build integration

package localensemble

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/bench/servers"
)

const waitTimeout = 20 * time.Second

// TestMain lets the test binary also act as the fake servers that the tests start.
func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == "server" {
		if err := serve(os.Args[2]); err != nil {
			fmt.Println(err)
			os.Exit(3)
		}
		return
	}
	os.Exit(m.Run())
}

// serve runs a fake server that only answers srvr; server 2 reports that it is the leader. On SIGTERM it appends its id
// to the file ../ended, which records the shutdown order. If a file "fail" lies beside its zoo.cfg, it fails to start.
func serve(path string) error {
	dir := filepath.Dir(path)
	if _, err := os.Stat(filepath.Join(dir, "fail")); err == nil {
		return errors.New("the file fail is there")
	}
	cfg, _, err := config.Load(path)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", net.JoinHostPort(cfg.ClientAddress, strconv.Itoa(cfg.ClientPort)))
	if err != nil {
		return err
	}
	mode := "follower"
	switch {
	case cfg.Observer():
		mode = "observer"
	case cfg.MyID == 2:
		mode = "leader"
	}
	fmt.Println(`{"level":"info","message":"all is well"}`)
	fmt.Println(`{"level":"warn","disk":"full","message":"look here"}`)
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			if _, err := io.ReadFull(conn, make([]byte, 4)); err == nil {
				fmt.Fprintf(conn, "Mode: %s\n", mode)
			}
			conn.Close()
		}
	}()
	<-term
	f, err := os.OpenFile(filepath.Join(dir, "..", "ended"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(f, cfg.MyID); err != nil {
		return err
	}
	return f.Close()
}

// basePort returns a free base port for the given number of servers, below the ephemeral port range.
func basePort(t *testing.T, servers int) int {
	t.Helper()
	for base := 11000 + os.Getpid()%5000; base < 32000; base += 7 {
		all, err := (Plan{Voters: servers, BasePort: base}).members()
		if err != nil {
			t.Fatal(err)
		}
		if claimed(t, all) {
			return base
		}
	}
	t.Fatal("found no free range of ports")
	return 0
}

// claimed reserves all ports of the given servers until the test ends, and reports success. If one port is taken, it
// reserves none.
func claimed(t *testing.T, all []member) bool {
	var ports []int
	for _, m := range all {
		for _, port := range []int{m.client, m.quorum} {
			if servers.ReservePort(port) != nil {
				servers.ReleasePorts(ports...)
				return false
			}
			ports = append(ports, port)
		}
	}
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	return true
}

// running is an ensemble that a test has started.
type running struct {
	out, errs *syncWriter
	o, e      *bytes.Buffer
	cancel    context.CancelFunc
	done      chan error
}

func run(t *testing.T, plan Plan) *running {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	r := &running{o: &bytes.Buffer{}, e: &bytes.Buffer{}, cancel: cancel, done: make(chan error, 1)}
	r.out, r.errs = &syncWriter{w: r.o}, &syncWriter{w: r.e}
	command := func(zooCfg string) *exec.Cmd { return exec.Command(os.Args[0], "server", zooCfg) }
	go func() {
		r.done <- Run(ctx, Options{Plan: plan, Command: command, Stdout: r.out, Stderr: r.errs, NoColor: true})
		close(r.done)
	}()
	t.Cleanup(func() { cancel(); <-r.done })
	return r
}

func (r *running) said() (out, errs string) {
	r.out.mu.Lock()
	defer r.out.mu.Unlock()
	r.errs.mu.Lock()
	defer r.errs.mu.Unlock()
	return r.o.String(), r.e.String()
}

// wait waits until the output matches a pattern.
func (r *running) wait(t *testing.T, pattern string) {
	t.Helper()
	wait.NoError(t, func() error {
		out, errs := r.said()
		if regexp.MustCompile(pattern).MatchString(out + errs) {
			return nil
		}
		return fmt.Errorf("%s is not said:\n%s\n%s", pattern, out, errs)
	})
}

func (r *running) stop(t *testing.T) {
	t.Helper()
	r.cancel()
	select {
	case err := <-r.done:
		if err != nil {
			t.Fatal(err)
		}
	case <-time.After(waitTimeout):
		t.Fatal("timed out waiting for the ensemble to stop")
	}
}

func TestRun_ReportsRolesAndStopsLeaderLast(t *testing.T) {
	plan := Plan{Dir: filepath.Join(t.TempDir(), "new"), Voters: 3, Observers: 1, BasePort: basePort(t, 4)}
	r := run(t, plan)
	r.wait(t, "All serve: troupe cli --server ")
	r.wait(t, `(?m)WRN server\.4: look here disk=full$`)
	out, errs := r.said()
	for i, role := range []string{"follower", "leader", "follower", "observer"} {
		addr := fmt.Sprintf("127.0.0.1:%d", plan.BasePort+i)
		if !regexp.MustCompile(fmt.Sprintf(`(?m)^server\.%d  process \d+: clients %s, servers port %d, log /.*server\.log$`,
			i+1, addr, plan.BasePort+100+i)).MatchString(out) ||
			!strings.Contains(out, fmt.Sprintf("server.%d  %s  %s\n", i+1, addr, role)) {
			t.Errorf("the output does not list server.%d as %s:\n%s", i+1, role, out)
		}
	}
	if strings.Contains(errs, "all is well") {
		t.Errorf("stderr shows a log line that is not a warning:\n%s", errs)
	}
	r.stop(t)
	ended, err := os.ReadFile(filepath.Join(plan.Dir, "ended"))
	if err != nil {
		t.Fatal(err)
	}
	if order := strings.Fields(string(ended)); len(order) != 4 || order[3] != "2" {
		t.Errorf("the servers stopped in the order %v, want all 4 with the leader, 2, last", order)
	}
	log, err := os.ReadFile(filepath.Join(plan.Dir, "server.1", "server.log"))
	if err != nil || !strings.Contains(string(log), "all is well") || !strings.Contains(string(log), "look here") {
		t.Errorf("got log %q, error %v; want both of the server's lines", log, err)
	}
}

func TestRun_ReportsServerExit(t *testing.T) {
	plan := Plan{Dir: t.TempDir(), Voters: 3, BasePort: basePort(t, 3)}
	r := run(t, plan)
	r.wait(t, "All serve")
	out, _ := r.said()
	pid, err := strconv.Atoi(regexp.MustCompile(`server\.2  process (\d+)`).FindStringSubmatch(out)[1])
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	r.wait(t, `(?m)^server\.2 was killed by SIGKILL\. To start it again: troupe start /.*/server\.2/zoo\.cfg$`)
	r.stop(t)
}

func TestRun_FailsWhenAllServersExit(t *testing.T) {
	plan := Plan{Dir: t.TempDir(), Voters: 2, BasePort: basePort(t, 2)}
	for _, dir := range []string{"server.1", "server.2"} {
		if err := os.MkdirAll(filepath.Join(plan.Dir, dir), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(plan.Dir, dir, "fail"), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	r := run(t, plan)
	select {
	case err := <-r.done:
		if err == nil || !strings.HasPrefix(err.Error(), "no server is left") {
			t.Fatalf("error = %v, want \"no server is left\"", err)
		}
	case <-time.After(waitTimeout):
		t.Fatal("Run did not return after all servers had exited")
	}
	if _, errs := r.said(); strings.Count(errs, "with status 3") != 2 || !strings.Contains(errs, "\n  the file fail is there\n") {
		t.Errorf("stderr = %v, want two exits with status 3, and the end of a server's log", errs)
	}
}

func TestRun_KeepsExistingFiles(t *testing.T) {
	plan := Plan{Dir: t.TempDir(), Voters: 2, Observers: 1, BasePort: basePort(t, 3)}
	all, err := plan.members()
	if err != nil {
		t.Fatal(err)
	}
	read := func() string {
		var b strings.Builder
		for _, path := range []string{filepath.Join(plan.Dir, secretName), all[2].config(), all[2].myIDFile()} {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			b.Write(text)
		}
		return b.String()
	}
	if err := writeMissingFiles(all); err != nil {
		t.Fatal(err)
	}
	cfg, warnings, err := config.Load(all[2].config())
	if err != nil || len(warnings) > 0 || !cfg.Observer() || cfg.QuorumUnauthenticated() || len(cfg.QuorumSecret) != 64 {
		t.Fatalf("Load = %+v, %v, %v; want an observer with a 64-byte quorum secret, and no warnings", cfg, warnings, err)
	}
	if info, err := os.Stat(filepath.Join(plan.Dir, secretName)); err != nil || info.Mode() != 0o600 {
		t.Fatalf("the secret file has mode %v, error %v; want 0600", info.Mode(), err)
	}
	f, err := os.OpenFile(all[2].config(), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString("snapCount=10\n"); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	before := read()
	if err := writeMissingFiles(all); err != nil || read() != before {
		t.Fatalf("a second prepare returned %v or changed the files; before\n%s\nafter\n%s", err, before, read())
	}
	for name, other := range map[string]Plan{
		"ports":     {Dir: plan.Dir, Voters: 2, Observers: 1, BasePort: plan.BasePort + 1},
		"servers":   {Dir: plan.Dir, Voters: 3, Observers: 1, BasePort: plan.BasePort},
		"observers": {Dir: plan.Dir, Voters: 3, BasePort: plan.BasePort},
	} {
		list, err := other.members()
		if err != nil {
			t.Fatal(err)
		}
		if err := writeMissingFiles(list); err == nil || !strings.Contains(err.Error(), "belongs to a different ensemble") {
			t.Errorf("plan with other %s: got %v, want an error about a different ensemble", name, err)
		}
	}
	if err := os.WriteFile(all[1].myIDFile(), []byte("1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := writeMissingFiles(all); err == nil {
		t.Error("prepare accepted an existing myid with another id, want an error")
	}
}

func TestRun_RejectsBadPlansAndBusyPorts(t *testing.T) {
	first, second := basePort(t, 1), basePort(t, 1) // reserve all ports, because the expected error must name only the two that the test binds
	for _, port := range []int{first, second + portStep} {
		busy, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if err != nil {
			t.Fatal(err)
		}
		defer busy.Close()
	}
	dir := filepath.Join(t.TempDir(), "new")
	for want, plan := range map[string]Plan{
		"--servers must be at least 1":                                        {Dir: dir, Voters: 0, BasePort: 2181},
		"--observers at least 0; got 3 and -1":                                {Dir: dir, Voters: 3, Observers: -1, BasePort: 2181},
		"101 servers are too many":                                            {Dir: dir, Voters: 100, Observers: 1, BasePort: 2181},
		"want one from 1 to 65135":                                            {Dir: dir, Voters: 1, BasePort: 65236},
		fmt.Sprintf("taken on %s: %d; choose", host, first):                   {Dir: dir, Voters: 1, BasePort: first},
		fmt.Sprintf("taken on %s: %d; choose another", host, second+portStep): {Dir: dir, Voters: 1, BasePort: second},
	} {
		if err := Run(t.Context(), Options{Plan: plan, Stdout: io.Discard, Stderr: io.Discard}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", plan, err, want)
		}
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("%s was created (Stat: %v), want no directory", dir, err)
	}
}

// TestTail_ReadsOnlyEndOfLargeLog: a server may have logged for months, and only the end of its log is read.
func TestTail_ReadsOnlyEndOfLargeLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	const size = 64 << 20
	if err := errors.Join(os.WriteFile(path, nil, 0o644), os.Truncate(path, size)); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString("\nfirst\n" + `{"level":"error","error":"disk full","message":"last"}` + "\n"); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	got := lastLogLines(path)
	runtime.ReadMemStats(&after)
	if got != "  first\n  error: last: disk full" || after.TotalAlloc-before.TotalAlloc > size/10 {
		t.Errorf("tail allocated %d bytes and returned %d that end with %q; want the last lines without reading the whole file",
			after.TotalAlloc-before.TotalAlloc, len(got), got[max(0, len(got)-50):])
	}
}
