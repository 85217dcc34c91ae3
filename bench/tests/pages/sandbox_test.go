//go:build integration

package pages

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"troupe/bench/tests/servertest"
)

func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == loadCommand {
		os.Exit(runLoad(os.Args[1:]))
	}
	servertest.SetParallelism(4) // the tests mostly wait for servers
	os.Exit(servertest.Run(m))
}

// setup prepares the sandbox, then runs the file "commands". $1 is a directory with a copy of /etc, and with programs to overlay on
// /usr/bin. The user troupe is an alias of root, because an unprivileged user namespace has only one user.
const setup = `set -e
ip link set lo up
mount --bind "$1/etc" /etc
mount -t overlay overlay -o "lowerdir=$1/bin:/usr/bin" /usr/bin
mount -t tmpfs none /var/lib
mount -t tmpfs none /var/backups
echo 'troupe:x:0:0::/var/lib/troupe:/bin/sh' >> /etc/passwd
echo 'troupe:x:0:' >> /etc/group
echo 'troupe:*:19000::::::' >> /etc/shadow
mkdir -p /etc/troupe /var/lib/troupe
cd /etc/troupe
exec sh -ex "$1/commands"
`

// carryOut runs shell commands in a sandbox with its own files, processes and network, and fails the test if one of them fails. It
// returns their output, in which a line that begins with + echoes each command. programs are installed in /usr/bin.
//
// The shell writes an echo word by word, so that of a new background job mixes with whatever follows it. Check such output in a file.
func carryOut(t *testing.T, commands string, programs map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"bin", "etc"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Link(servertest.TroupeBinary(t), filepath.Join(dir, "bin", "troupe")); err != nil {
		t.Fatal(err)
	}
	for name, text := range programs {
		write(filepath.Join("bin", name), text)
	}
	_ = exec.Command("cp", "-a", "/etc/.", filepath.Join(dir, "etc")).Run() // cp fails for unreadable files, which the commands don't need
	write("setup", setup)
	write("commands", commands)

	namespaces := []string{"--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"}
	if os.Geteuid() != 0 {
		namespaces = append(namespaces, "--map-root-user")
	}
	if out, err := exec.Command("unshare", append(namespaces, "ip", "link")...).CombinedOutput(); err != nil {
		servertest.RequireDependency(t, fmt.Errorf("namespaces, and the program ip: %w: %s", err, out))
	}
	cmd := exec.CommandContext(t.Context(), "unshare", append(namespaces, "sh", filepath.Join(dir, "setup"), dir)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread() // Pdeathsig comes when this thread ends, and other tests end the threads that have entered a namespace
	defer runtime.UnlockOSThread()
	cmd.Env = []string{"HOME=/root", "PATH=/usr/bin:/bin:/usr/sbin:/sbin", "LANG=C.UTF-8"}
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Run(); err != nil {
		t.Fatalf("%v; %s", err, endFirst(out.String()))
	}
	return out.String()
}

// endFirst puts the end of a script's output first: it has the failed command, and a CI system may truncate a long message.
func endFirst(out string) string {
	lines := strings.SplitAfter(out, "\n")
	end := max(0, len(lines)-100)
	return fmt.Sprintf("the output ends with:\n%s\nearlier output:\n%s", strings.Join(lines[end:], ""), strings.Join(lines[:end], ""))
}

// sectionOf returns the text of a page under a heading. An absolute path names another release's page.
func sectionOf(t *testing.T, page, heading string) string {
	t.Helper()
	if !filepath.IsAbs(page) {
		page = filepath.Join("..", "..", "..", "cmd", "troupe", "manual", page)
	}
	text, err := os.ReadFile(page + ".md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut("\n"+string(text), "\n"+heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", page, heading)
	}
	rest, _, _ = strings.Cut(rest, "\n## ")
	return rest
}

// shellBlock matches a block of commands, with its indentation in a numbered list.
var shellBlock = regexp.MustCompile("(?ms)^( *)```sh\n(.*?)^ *```$")

// commandsOf returns the commands that a page prints under some headings, in this order.
func commandsOf(t *testing.T, page string, headings ...string) string {
	t.Helper()
	var b strings.Builder
	for _, heading := range headings {
		commands := blocksIn(sectionOf(t, page, heading), shellBlock)
		if commands == "" {
			t.Fatalf("%s has no commands under %q", page, heading)
		}
		b.WriteString(commands)
	}
	return b.String()
}

// blocksIn returns the content of a text's code blocks of one kind, without their indentation.
func blocksIn(text string, kind *regexp.Regexp) string {
	var b strings.Builder
	for _, block := range kind.FindAllStringSubmatch(text, -1) {
		for line := range strings.Lines(block[2]) {
			b.WriteString(strings.TrimPrefix(line, block[1]))
		}
	}
	return b.String()
}

var stepNumber = regexp.MustCompile(`(?m)^\d+\. `)

// stepsOf returns the commands of a procedure in the manual, by step number. It fails the test unless the number of
// steps equals want, so that no new step goes untested.
func stepsOf(t *testing.T, page, heading string, want int) []string {
	t.Helper()
	steps := stepNumber.Split(sectionOf(t, page, heading), -1)
	if len(steps)-1 != want {
		t.Fatalf("%s has %d steps under %q, want %d", page, len(steps)-1, heading, want)
	}
	for i, text := range steps {
		steps[i] = blocksIn(text, shellBlock)
	}
	return steps
}

// cutAfter splits commands behind the line that ends with the given text.
func cutAfter(t *testing.T, commands, end string) (first, rest string) {
	t.Helper()
	first, rest, found := strings.Cut(commands, end+"\n")
	if !found {
		t.Fatalf("no line ends with %q in:\n%s", end, commands)
	}
	return first + end + "\n", rest
}

// substitute replaces an example's text in commands, as a reader would. It fails the test if the text is missing.
func substitute(t *testing.T, commands, example, actual string) string {
	t.Helper()
	if !strings.Contains(commands, example) {
		t.Fatalf("there is no %q in:\n%s", example, commands)
	}
	return strings.ReplaceAll(commands, example, actual)
}
