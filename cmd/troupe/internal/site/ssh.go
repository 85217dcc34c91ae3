package site

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"troupe/actors/sys/shellword"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

//go:embed server.sh
var serverFunctions string

// asRoot runs the standard input as a script. Every login shell passes single quotes on unchanged.
const asRoot = `sh -c 'if [ "$(id -u)" = 0 ]; then exec sh; else exec sudo -n sh; fi'`

// call returns a line that calls a function of server.sh.
func call(function string, args ...string) string {
	for _, arg := range args {
		function += " " + shellword.Quote(arg)
	}
	return function + "\n"
}

// report has the lines that server.sh has printed, by their first word.
type report map[string][]string

func (r report) has(word string) bool { return len(r[word]) > 0 }

func (r report) value(word string) string { return strings.Join(r[word], "") }

// run runs calls of server.sh on a host.
func (s *Site) run(ctx context.Context, host, calls string) (report, error) {
	args := []string{"-T", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=15"}
	if s.records.SSHUser != "" {
		args = append(args, "-l", s.records.SSHUser)
	}
	ssh := exec.CommandContext(ctx, "ssh", append(args, "--", host, asRoot)...)
	ssh.Stdin = strings.NewReader(serverFunctions + "main() {\n" + calls + "echo troupe:done\n}\nmain </dev/null\n")
	var stdout, stderr bytes.Buffer
	ssh.Stdout = &stdout
	ssh.Stderr = &stderr
	ssh.WaitDelay = time.Second // a ControlMaster that stays in the background may keep the pipes open
	err := ssh.Run()
	if errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	}
	r := report{}
	for line := range strings.Lines(stdout.String()) {
		if fact, isFact := strings.CutPrefix(strings.TrimRight(line, "\r\n"), "troupe:"); isFact {
			word, rest, _ := strings.Cut(fact, " ")
			r[word] = append(r[word], rest)
		}
	}
	if err == nil && r.has("done") {
		return r, nil
	}
	var why []string
	for line := range strings.Lines(strings.TrimSpace(stderr.String())) {
		why = append(why, output.EscapeForTerminal(strings.TrimRight(line, "\r\n")))
	}
	if len(why) == 0 {
		return nil, fmt.Errorf("ssh: %w", cmp.Or(err, errors.New("the login ended without running the command")))
	}
	return nil, errors.New(strings.Join(why, "\n  "))
}
