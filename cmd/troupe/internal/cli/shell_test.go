//go:build integration

package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/client"
)

// The test runs the shell with --json against Apache ZooKeeper's recorded replies, which are to the requests of zkCli.sh.
func TestShell_JSONMatchesGoldenFiles(t *testing.T) {
	for _, script := range scripts(t) {
		t.Run(filepath.Base(script), func(t *testing.T) {
			in, err := os.Open(script)
			if err != nil {
				t.Fatal(err)
			}
			defer in.Close()
			var out, errs bytes.Buffer
			s := shellOptions{server: replay(t, transcriptOf(script)), timeout: 30 * time.Second, json: true, version: "3.9.6-test", asZkCli: true}
			if err := run(t.Context(), s, nil, in, &out, &errs); err != nil && !errors.Is(err, output.ErrFailed) && !errors.Is(err, ErrUnknownCommand) {
				t.Fatal(err)
			}
			// The server's address differs from run to run.
			got := strings.ReplaceAll(out.String(), s.server, "SERVER")
			name := strings.TrimSuffix(script, ".zk") + ".json"
			if *update {
				if err := os.WriteFile(name, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if got != string(want) {
				t.Errorf("the output differs from the golden file:\n%s", diff(string(want), got))
			}
			checkObjects(t, got)
		})
	}
}

func checkObjects(t *testing.T, lines string) {
	t.Helper()
	for line := range strings.Lines(lines) {
		var o map[string]any
		if err := json.Unmarshal([]byte(line), &o); err != nil {
			t.Fatalf("output line %s is not JSON: %v", line, err)
		}
		_, failed := o["error"]
		if _, event := o["event"]; !event && (o["command"] == "" || o["ok"] != !failed) {
			t.Errorf("output line %s is neither an event nor a command's result", line)
		}
	}
}

func TestShell_SeparatesStdoutStderrAndStatus(t *testing.T) {
	for _, c := range []struct{ args, out, errs string }{
		{"create /x", "Created /x\n", ""},
		{"version", "ZooKeeper CLI version: 1\n", ""},
		{"nonsense", "", "Command not found: nonsense\n"},
		{"gett", "", "Command not found: gett; did you mean get?\n"},
		{"GETACL /", "", "Command not found: GETACL; did you mean getAcl?\n"},
		{"grep / db1", "", "Command not found: grep; use find PATH -data TEXT\n"},
		{"rmr /x", "", "Command not found: rmr; use deleteall\n"},
		{"127.0.0.1:2181", "", "Command not found: 127.0.0.1:2181; to name a server, use --server 127.0.0.1:2181, or connect 127.0.0.1:2181 in the shell\n"},
		{"set -b /x !!", "", "The data is not in base64: illegal base64 data at input byte 0\n"},
		{"get x", "", "Path must start with / character\n"},
		{"set /x", "", "set path data [-s] [-v version] [-b]" + setOptions + "\n"},
	} {
		var out, errs bytes.Buffer
		s := shellOptions{server: startSmallServer(t).Addr().String(), timeout: 30 * time.Second, version: "1"}
		err := run(t.Context(), s, strings.Fields(c.args), strings.NewReader(""), &out, &errs)
		if out.String() != c.out || errs.String() != c.errs || (err != nil) != (c.errs != "") {
			t.Errorf("%s: got stdout %q, stderr %q, error %v; want stdout %q, stderr %q", c.args, out.String(), errs.String(), err, c.out, c.errs)
		}
	}
}

func TestShell_FailureToCloseTheSessionIsOnlyAWarning(t *testing.T) {
	server := startSmallServer(t)
	server.dropsClose.Store(true)
	var out, errs bytes.Buffer
	err := run(t.Context(), shellOptions{server: server.Addr().String(), timeout: 30 * time.Second}, []string{"create", "/x"},
		strings.NewReader(""), &out, &errs)
	if err != nil || out.String() != "Created /x\n" || !strings.HasPrefix(errs.String(), "warning: cannot close the session") {
		t.Errorf("got stdout %q, stderr %q, error %v; want the result, a warning and no error", out.String(), errs.String(), err)
	}
}

// runWithoutServer runs a shell that cannot connect, and returns its output. It doubles the timeout until the error
// contains the given text, which shows that a connection attempt has finished in time.
func runWithoutServer(t *testing.T, server, text, input string, args ...string) (printed, complaints string) {
	t.Helper()
	for timeout := 50 * time.Millisecond; ; timeout *= 3 {
		var out, errs bytes.Buffer
		if err := run(t.Context(), shellOptions{server: server, timeout: timeout}, args, strings.NewReader(input), &out, &errs); !errors.Is(err, output.ErrFailed) {
			t.Fatalf("got stdout %q, stderr %q, error %v; want output.ErrFailed", out.String(), errs.String(), err)
		}
		if strings.Contains(errs.String(), text) {
			return out.String(), errs.String()
		}
		if timeout > 10*time.Second {
			t.Fatalf("printed %q, want %q", errs.String(), text)
		}
	}
}

func TestShell_ReportsAnUnreachableServer(t *testing.T) {
	l := startSmallServer(t)
	l.Close()
	if out, errs := runWithoutServer(t, l.Addr().String(), "no connection to a server: connect to 127.0.0.1", "ls /\nversion\n"); out != "" {
		t.Errorf("printed %q and errors %q, want no output", out, errs)
	}
}

// The test also checks that the shell gives no TLS hint if the port answers four-letter words.
func TestShell_SuggestsTLSIfThePortClosesSilently(t *testing.T) {
	for result, asks := range map[string]bool{"": true, "\x15\x03\x01": true, "This ZooKeeper instance is not currently serving requests\n": false} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		go func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				asked := make([]byte, 4)
				if _, err := io.ReadFull(c, asked); err == nil && string(asked) == "srvr" {
					_, _ = io.WriteString(c, result) // a failed write shows in the shell's output
				}
				c.Close()
			}
		}()
		_, errs := runWithoutServer(t, l.Addr().String(), "connect to "+l.Addr().String(), "", "ls", "/")
		if strings.Contains(errs, "does port "+l.Addr().String()+" require TLS?") != asks {
			t.Errorf("a port that answers %q: stderr is %q, want a TLS hint: %t", result, errs, asks)
		}
	}
}

// An interrupt ends a shell that is waiting for the next line of a script, and the shell reports failure.
func TestShell_InterruptWhileWaitingForInputExitsWithFailure(t *testing.T) {
	in, feed := io.Pipe()
	defer feed.Close()
	printed, out := io.Pipe()
	ctx, interrupt := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	var errs bytes.Buffer
	s := shellOptions{server: startSmallServer(t).Addr().String(), timeout: 30 * time.Second, version: "1"}
	go func() { ended <- run(ctx, s, nil, in, out, &errs) }()
	if _, err := io.WriteString(feed, "version\n"); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(printed).ReadString('\n'); err != nil || !strings.HasSuffix(line, "version: 1\n") {
		t.Fatalf("output = %q, %v, want the version", line, err)
	}
	interrupt()
	select {
	case err := <-ended:
		if !errors.Is(err, output.ErrFailed) || errs.String() != "Interrupted\n" {
			t.Errorf("got stderr %q, error %v; want Interrupted and output.ErrFailed", errs.String(), err)
		}
	case <-time.After(10 * time.Second):
		t.Fatal("the shell still waits for input")
	}
}

func TestNew_FlagsAfterShellCommandArePassedToIt(t *testing.T) {
	var out bytes.Buffer
	cmd := New()
	cmd.SetOut(&out)
	cmd.SetArgs([]string{"--server", startSmallServer(t).Addr().String(), "create", "-s", "-e", "/x"})
	if err := cmd.Execute(); err != nil || out.String() != "Created /x\n" {
		t.Fatalf("got stdout %q, error %v; want Created /x", out.String(), err)
	}
	for _, args := range [][]string{{"--timeout", "0", "ls", "/"}, {"--server", "//", "ls", "/"}, {"--nonsense"}} {
		cmd := New()
		cmd.SetArgs(args)
		if err := cmd.Execute(); err == nil || errors.Is(err, output.ErrFailed) {
			t.Errorf("%q returned %v, want a usage error", args, err)
		}
	}
}

func TestSplitWords_HonorsQuotes(t *testing.T) {
	for line, want := range map[string]string{
		"get /a": "get|/a", "  get\t/a  ": "get|/a", "": "", " ": "", `set /a "x y"`: "set|/a|x y",
		`set /a 'x "y"'`: `set|/a|x "y"`, `a"b c"`: `a"b|c"`, `"a"b`: "a|b", `''`: "", `x '' y`: "x||y", "set /a it's": "set|/a|it's",
	} {
		if got, err := splitWords(line); strings.Join(got, "|") != want || err != nil {
			t.Errorf("%q is %q, %v, want %q", line, got, err, want)
		}
	}
	for _, line := range []string{`"`, `"a b`, `set /a 'x`, `set /a "x y" "`, `set /a "it's`} {
		if got, err := splitWords(line); err == nil {
			t.Errorf("splitWords(%q) = %q, want an error", line, got)
		}
	}
}

func TestCheckPath_AcceptsSamePathsAsWireValidPath(t *testing.T) {
	for _, path := range []string{"", "/", "/a", "a", "/a/", "//", "/a//b", "/.", "/..", "/a/.", "/a/..", "/a/./b", "/.../x",
		"/a/.b", "/a/..b", "/\x00", "/a\x1f", "/\u007f", "/\u009f", "/\u00a0", "/\ue000", "/\uf8ff", "/\uf900", "/\uffef",
		"/\ufff0", "/\U0001f600", "/ünï", "/.a/b."} {
		if err := checkPath(path); (err == nil) != wire.ValidPath(path) {
			t.Errorf("checkPath(%q) = %v, want the same verdict as wire.ValidPath", path, err)
		} else if err != nil && strings.HasSuffix(err.Error(), "\"") {
			t.Errorf("%q: the error %q gives no reason", path, err)
		}
	}
	if err := checkPath("/ü/\U0001f600//"); err.Error() != "Path must not end with / character" {
		t.Error(err)
	}
	if err := checkPath("/ü//x"); err.Error() != `Invalid path string "/ü//x" caused by empty node name specified @3` {
		t.Error(err)
	}
}

func TestExplain_UsesZkCliMessages(t *testing.T) {
	for err, want := range map[error]string{
		wire.NoNode:              "Node does not exist: /x",
		wire.NoAuth:              "Insufficient permission : /x",
		wire.NoWatcher:           "KeeperErrorCode = No such watcher for /x",
		client.ErrConnectionLost: "KeeperErrorCode = ConnectionLoss for /x (connection lost); the request may still have been applied",
		client.ErrNotSent:        "KeeperErrorCode = ConnectionLoss for /x (not sent: no connection)",
		client.ErrSessionExpired: "KeeperErrorCode = Session expired for /x",
	} {
		if got := zkCliError(err, "/x"); got.Error() != want {
			t.Errorf("%v: %v, want %s", err, got, want)
		}
	}
}

func TestClientConfig_ListsClientAddresses(t *testing.T) {
	text := "server.1=h1:2888:3888:participant;0.0.0.0:2181\nserver.2=h2:2888:3888:participant;2182\nserver.3=h3:1:2\nversion=100000000\n"
	if got := clientConfig(text); got != "100000000 0.0.0.0:2181,0.0.0.0:2182" {
		t.Errorf("clientConfig = %q, want the version and two client addresses", got)
	}
}

func TestHistory_FileIsBoundedAndPrivate(t *testing.T) {
	name := filepath.Join(t.TempDir(), "history")
	h, err := openHistoryAt(name)
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"a", "a", "", " ", "addauth digest u:p", "b"} {
		h.Add(line)
	}
	if h.Len() != 3 || h.At(0) != "b" || h.At(2) != "a" {
		t.Errorf("the history has %d lines, want 3 from a to b: %q", h.Len(), h.lines)
	}
	for i := range 3 * maxHistoryLines {
		h.Add(strings.Repeat("x", i%7+1))
	}
	if h.Len() != maxHistoryLines {
		t.Errorf("the history has %d lines in memory, want %d", h.Len(), maxHistoryLines)
	}
	again, err := openHistoryAt(name)
	if err != nil {
		t.Fatal(err)
	}
	if again.Len() != maxHistoryLines || again.At(0) != h.At(0) {
		t.Errorf("the reopened history has %d lines and ends with %q, want %d and %q", again.Len(), again.At(0), maxHistoryLines, h.At(0))
	}
	info, err := os.Stat(name)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the history file has mode %v, error %v; want 0600", info.Mode(), err)
	}
	text, err := os.ReadFile(name)
	if err != nil || strings.Contains(string(text), "addauth") || strings.Count(string(text), "\n") != maxHistoryLines {
		t.Errorf("the history file has %d lines (error %v), want %d and no addauth", strings.Count(string(text), "\n"), err, maxHistoryLines)
	}
}
