//go:build integration

package diagnosecmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/telemetry/requesttrace"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// runningTrace is a process of 'troupe trace'.
type runningTrace struct {
	t          *testing.T
	cmd        *exec.Cmd
	out, notes logtest.Buffer
}

func startTrace(t *testing.T, args ...string) *runningTrace {
	t.Helper()
	r := &runningTrace{t: t, cmd: exec.CommandContext(t.Context(), cmdtest.Binary(t), append([]string{"trace"}, args...)...)}
	r.cmd.Stdout, r.cmd.Stderr = &r.out, &r.notes
	require.NoError(t, r.cmd.Start())
	t.Cleanup(func() {
		_ = r.cmd.Wait() // it was killed, or has been waited for
		if t.Failed() {
			t.Logf("trace %q:\n%.3000s\n%s", args, r.out.String(), r.notes.String())
		}
	})
	r.await(`note: tracing \d of`)
	return r
}

func (r *runningTrace) await(pattern string) {
	r.t.Helper()
	want := regexp.MustCompile(pattern)
	wait.Until(r.t, "the trace prints "+pattern, func() bool { return want.MatchString(r.notes.String() + r.out.String()) })
}

func (r *runningTrace) interrupt() {
	r.t.Helper()
	require.NoError(r.t, r.cmd.Process.Signal(syscall.SIGINT))
	require.NoError(r.t, r.cmd.Wait())
}

func readMissing(t *testing.T, c *client.Conn, path string) {
	if _, _, err := c.Get(t.Context(), path, false); !errors.Is(err, wire.NoNode) {
		t.Errorf("get %q: %v, want NoNode", path, err)
	}
}

func TestTrace_GoesOnWhenTheSelectedLeaderIsKilled(t *testing.T) {
	t.Parallel()
	e, _ := startWithOneAdminPort(t)
	leader, err := e.Leader(wait.Context(t))
	require.NoError(t, err)
	trace := startTrace(t, cmdtest.ConfigOf(e.Servers[leader]))
	hearsAll := func(path string) {
		for i, s := range e.Servers {
			if s.Running() {
				c := cmdtest.ReconnectWithZxid(t, []string{s.Addr}, 0)
				readMissing(t, c, path)
				trace.await(fmt.Sprintf(`Z +%d +%v +127.0.0.1:\d+ +getData +%s +NoNode +[\d.]+ms`, i+1, c.SessionID(), path))
			}
		}
	}
	hearsAll("/before")
	require.NoError(t, e.Servers[leader].Kill())
	trace.await(fmt.Sprint("cannot hear server ", leader+1))
	cmdtest.Settled(t, e)
	hearsAll("/during")
	cmdtest.RestartEnded(t, e)
	trace.await(fmt.Sprintf("(?s)lines of server %d are missing.*tracing server %[1]d from now on", leader+1))
	hearsAll("/after")
	trace.interrupt()
}

func TestTrace_OnOneServer(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t, port, "admin.enableServer=true", cmdtest.SuperDigest, "audit.enable=true", cmdtest.RootACLDecides)
	cfg, c := cmdtest.ConfigOf(s), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))

	t.Run("names stay text, and the chroot applies", func(t *testing.T) {
		text, objects := startTrace(t, "-s", s.Addr+"/app"), startTrace(t, "-s", s.Addr+"/app", "--path", "/a", "--json")
		const name = "x y\n\x1b[2J\u202e\u009b"
		named := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
		require.NoError(t, named.AddAuth(t.Context(), "digest", []byte(name+":SECRET")))
		readMissing(t, named, "/a")
		readMissing(t, named, "/app/a/x y\u202e")
		for trace, lines := range map[*runningTrace]int{text: 2, objects: 1} {
			trace.await("NoNode")
			trace.interrupt()
			if out := trace.out.String(); strings.Count(out, "\n") != lines || strings.ContainsAny(out, "\x1b\u202e\u009b") || strings.Contains(out, "SECRET") {
				t.Errorf("the trace prints %q, want %d lines without control characters and the password", out, lines)
			}
		}
		var l requesttrace.Line
		require.NoError(t, json.Unmarshal([]byte(objects.out.String()), &l))
		if l.Path != "/app/a/x y\u202e" || l.Users[0] != "digest:"+name {
			t.Errorf("the object is %+v, want the names as they were sent", l)
		}
	})
	t.Run("a paused reader blocks nothing, and learns what it has missed", func(t *testing.T) {
		const workers, each = 40, 200
		trace := startTrace(t, cfg, "--path", "/flood")
		require.NoError(t, trace.cmd.Process.Signal(syscall.SIGSTOP))
		var reading sync.WaitGroup
		for range workers {
			reading.Go(func() {
				for range each {
					readMissing(t, c, "/flood")
				}
			})
		}
		reading.Wait()
		require.NoError(t, trace.cmd.Process.Signal(syscall.SIGCONT))
		trace.await("dropped|are missing") // the latter if this machine is so slow that the server has ended the trace
		trace.interrupt()
		total := strings.Count(trace.out.String(), "/flood")
		for _, note := range regexp.MustCompile(`dropped (\d+)`).FindAllStringSubmatch(trace.notes.String(), -1) {
			dropped, _ := strconv.Atoi(note[1]) // digits
			total += dropped
		}
		if total != workers*each && !strings.Contains(trace.notes.String(), "are missing") {
			t.Errorf("%d lines are printed or reported as dropped, want %d", total, workers*each)
		}
	})
	t.Run("failures are counted", func(t *testing.T) {
		wait.Until(t, "top shows errors", func() bool {
			readMissing(t, c, "/a")
			return cmdtest.CommandJSON[topResult](t, 0, "top", cfg, "--sort", "errors").Clients[0].Errors > 0
		})
		r, err := http.Get("http://127.0.0.1:" + strings.TrimPrefix(port, "admin.serverPort=") + "/metrics")
		require.NoError(t, err)
		defer r.Body.Close()
		const want = `request_errors_total{code="NoNode",op="getData"}`
		if body, err := io.ReadAll(r.Body); err != nil || !strings.Contains(string(body), want) {
			t.Errorf("the metrics lack %s; error %v", want, err)
		}
	})
	t.Run("usage", func(t *testing.T) {
		for _, flag := range []string{"--path=a", "--client=10.0.0.1:4000", "--session=", "--slower-than=-1s", "--for=0"} {
			cmdtest.Expect(t, 2, "; want", "trace", cfg, flag)
		}
	})
	t.Run("rights and audit", func(t *testing.T) {
		anonymous := startTrace(t, "-s", s.Addr, "--auth", "digest:eve:x") // without credentials, it would be the server's user
		cmdtest.Expect(t, 0, "", "cli", "-s", s.Addr, "create", "/private", "x", "ip:192.0.2.1:r")
		anonymous.await("cannot trace any server: Not authorized")
		cmdtest.Expect(t, 1, "Not authorized", "trace", "-s", s.Addr, "--auth", "digest:eve:x")
		cmdtest.Expect(t, 0, "", "trace", "-s", s.Addr, "--auth", "digest:super:test", "--for", "1ms")
		want := regexp.MustCompile(`(?s)operation=trace\s+result=failure.*super[^\n]*operation=trace\s+result=success`)
		wait.Until(t, "both attempts are audited", func() bool {
			log, err := os.ReadFile(filepath.Join(s.Dir, "data", "zookeeper_audit.log"))
			require.NoError(t, err)
			return want.Match(log)
		})
	})
}
