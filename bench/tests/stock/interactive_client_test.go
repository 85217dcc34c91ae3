//go:build integration

package stock_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"troupe/actors/sys/subprocess"
)

// outputFormat classifies the output lines of one client program.
type outputFormat struct {
	// event converts a line that shows a watch event to "Type path".
	event func(line string) (event string, ok bool)
	// noise reports whether to ignore a line of output. Blank lines are always ignored.
	noise func(line string) bool
	// log matches the start of a log line, which another client thread may print in the middle of any other line. It is
	// nil if the client does not log.
	log *regexp.Regexp
}

// console drives an interactive client process. Clients print watch events from another thread, so events and other
// output are matched separately, by expectEvent and expect.
type console struct {
	t               *testing.T
	child           *subprocess.Child
	in              *os.File
	lines           chan string
	events          chan string
	bound           map[string]string // values bound to the placeholders of patterns
	transcriptLines []string          // transcript of input and output, for failure messages
	at              string            // position in the test or script, for failure messages
	deployment      deployment        // standalone or ensemble, for conditional script lines
}

// consoleBacklog is the buffer size for output lines. No script makes a client print more between two expectations.
const consoleBacklog = 4096

// open starts an interactive client.
func open(t *testing.T, cmd *exec.Cmd, d outputFormat) *console {
	t.Helper()
	input, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer input.Close() // the child process has its own copy of the descriptor
	output, out := io.Pipe()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = input, out, out
	c := &console{
		t: t, in: in, bound: make(map[string]string),
		lines: make(chan string, consoleBacklog), events: make(chan string, consoleBacklog),
	}
	go c.routeOutput(output, d)
	c.child, err = subprocess.Spawn(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.child.Kill(); err != nil {
			t.Error(err)
		}
		out.Close() // closing the pipe ends the goroutine that reads the client's output
		in.Close()
	})
	return c
}

// routeOutput routes each output line to the channel for watch events or to the channel for other lines.
func (c *console) routeOutput(output io.Reader, d outputFormat) {
	begun := "" // first part of a line that a log line has interrupted
	for s := bufio.NewScanner(output); s.Scan(); {
		line := begun + s.Text()
		begun = ""
		if d.log != nil {
			if at := d.log.FindStringIndex(line); at != nil {
				begun = line[:at[0]]
				continue
			}
		}
		line = strings.TrimRight(line, " \t\r")
		if line == "" || d.noise(line) {
			continue
		}
		if event, ok := d.event(line); ok {
			c.events <- event
		} else {
			c.lines <- line
		}
	}
}

// say sends a command.
func (c *console) say(format string, args ...any) {
	c.t.Helper()
	command := c.fill(fmt.Sprintf(format, args...))
	c.transcriptLines = append(c.transcriptLines, "> "+command)
	if _, err := fmt.Fprintln(c.in, command); err != nil {
		c.t.Fatal(err)
	}
}

// expect waits for the next line of output, which must match the pattern.
func (c *console) expect(pattern string) {
	c.t.Helper()
	c.await(c.lines, "", pattern)
}

// expectEvent waits for the next watch event, "Type path", which must match the pattern.
func (c *console) expectEvent(pattern string) {
	c.t.Helper()
	c.await(c.events, "! ", pattern)
}

func (c *console) await(from <-chan string, mark, pattern string) {
	c.t.Helper()
	if err := c.match(pattern, c.next(from, mark, pattern)); err != nil {
		c.t.Fatalf("%s%v\nuntil then:\n%s", c.at, err, c.transcript())
	}
}

// expectLines and expectEvents wait for exactly these lines or events, in any order.
func (c *console) expectLines(want ...string)  { c.t.Helper(); c.awaitAll(c.lines, "", want) }
func (c *console) expectEvents(want ...string) { c.t.Helper(); c.awaitAll(c.events, "! ", want) }

// expectWatchEvents is like expectEvents, but ignores connection state events.
func (c *console) expectWatchEvents(want ...string) {
	c.t.Helper()
	var got []string
	for len(got) < len(want) {
		if event := c.next(c.events, "! ", strings.Join(want, ", ")); strings.Contains(event, " ") {
			got = append(got, event)
		}
	}
	c.compare(got, want)
}

func (c *console) awaitAll(from <-chan string, mark string, want []string) {
	c.t.Helper()
	var got []string
	for _, one := range want {
		got = append(got, c.next(from, mark, one))
	}
	c.compare(got, want)
}

func (c *console) compare(got, want []string) {
	c.t.Helper()
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		c.t.Fatalf("%sgot %q, want %q\nuntil then:\n%s", c.at, got, want, c.transcript())
	}
}

// next waits for a line or an event.
func (c *console) next(from <-chan string, mark, want string) string {
	c.t.Helper()
	select {
	case line := <-from:
		c.transcriptLines = append(c.transcriptLines, mark+line)
		return line
	case <-time.After(waitTimeout):
		c.t.Fatalf("%sno answer, want %q\nuntil then:\n%s", c.at, mark+want, c.transcript())
		return ""
	}
}

// expectNothing fails the test if the client has printed an unexpected line.
func (c *console) expectNothing() {
	c.t.Helper()
	select {
	case line := <-c.lines:
		c.t.Fatalf("unexpected output %q\nafter:\n%s", line, c.transcript())
	case event := <-c.events:
		c.t.Fatalf("unexpected event %q\nafter:\n%s", event, c.transcript())
	default:
	}
}

// transcript returns the last lines of input and output.
func (c *console) transcript() string {
	return strings.Join(c.transcriptLines[max(0, len(c.transcriptLines)-15):], "\n")
}

// end closes the client's stdin and waits for it to exit.
func (c *console) end() {
	c.t.Helper()
	if err := c.in.Close(); err != nil {
		c.t.Fatal(err)
	}
	select {
	case <-c.child.Exited():
	case <-time.After(waitTimeout):
		c.t.Fatalf("the client did not exit\nuntil then:\n%s", c.transcript())
	}
}

var placeholder = regexp.MustCompile(`<[a-z]+[0-9]*>`)

// match compares a line with a pattern, which is literal except for placeholders. <any> matches any text. <z1>, <z2>
// and so on match zxids, which must increase with the index. Any other placeholder must match the same text wherever it
// occurs.
func (c *console) match(pattern, line string) error {
	var names []string
	expr, rest := "^", pattern
	for _, at := range placeholder.FindAllStringIndex(pattern, -1) {
		from := len(pattern) - len(rest)
		expr += regexp.QuoteMeta(pattern[from:at[0]]) + "(.*?)"
		names = append(names, pattern[at[0]+1:at[1]-1])
		rest = pattern[at[1]:]
	}
	groups := regexp.MustCompile(expr + regexp.QuoteMeta(rest) + "$").FindStringSubmatch(line)
	if groups == nil {
		return fmt.Errorf("got %q, want %q", line, pattern)
	}
	for i, name := range names {
		if err := c.bind(name, groups[i+1]); err != nil {
			return fmt.Errorf("got %q, want %q: %w", line, pattern, err)
		}
	}
	return nil
}

func (c *console) bind(name, text string) error {
	if name == "any" {
		return nil
	}
	if old, ok := c.bound[name]; ok {
		if text != old {
			return fmt.Errorf("<%s> was %s", name, old)
		}
		return nil
	}
	if name[0] == 'z' && len(name) > 1 {
		if err := c.ordered(name, text); err != nil {
			return err
		}
	}
	c.bound[name] = text
	return nil
}

// ordered checks that a newly bound zxid placeholder is in order with those bound earlier.
func (c *console) ordered(name, text string) error {
	zxid, err := strconv.ParseUint(text, 16, 64)
	if err != nil {
		return err
	}
	index, err := strconv.Atoi(name[1:])
	if err != nil {
		return nil // the placeholder begins with z, but is not a zxid
	}
	for other, known := range c.bound {
		i, err := strconv.Atoi(other[1:])
		if other[0] != 'z' || err != nil {
			continue
		}
		value, err := strconv.ParseUint(known, 16, 64)
		if err != nil {
			return err
		}
		if (i < index) != (value < zxid) {
			return fmt.Errorf("<%s> is %x, but <%s> %x", name, zxid, other, value)
		}
	}
	return nil
}

// fill replaces the placeholders in a command with their bound values.
func (c *console) fill(command string) string {
	return placeholder.ReplaceAllStringFunc(command, func(p string) string {
		if text, ok := c.bound[p[1:len(p)-1]]; ok {
			return text
		}
		return p
	})
}

// runScript plays a script: "> command" is sent, "! Type path" is the next watch event, and any other
// line is the next line of output. Lines that begin with "~ ", and events that begin with "!~ ", come in
// whatever order. What begins with "standalone: " or "ensemble: " is for such servers only. "#" begins a comment.
func (c *console) runScript(script string) {
	c.t.Helper()
	text, err := os.ReadFile(script)
	if err != nil {
		c.t.Fatal(err)
	}
	var unordered []string
	lines := strings.Split(string(text), "\n")
	for i, line := range lines {
		if only, rest, ok := strings.Cut(line, ": "); ok && (only == string(standalone) || only == string(ensemble)) {
			line = rest
			if only != string(c.deployment) {
				continue
			}
		}
		c.at = fmt.Sprintf("%s:%d: ", filepath.Base(script), i+1)
		switch {
		case line == "" || line[0] == '#':
		case strings.HasPrefix(line, "> "):
			c.say("%s", line[2:])
		case strings.HasPrefix(line, "! "):
			c.expectEvent(line[2:])
		case strings.HasPrefix(line, "~ "):
			unordered = append(unordered, line[2:])
			if !strings.HasPrefix(lines[i+1], "~ ") {
				c.expectLines(unordered...)
				unordered = nil
			}
		case strings.HasPrefix(line, "!~ "):
			unordered = append(unordered, line[3:])
			if !strings.HasPrefix(lines[i+1], "!~ ") {
				c.expectEvents(unordered...)
				unordered = nil
			}
		default:
			c.expect(line)
		}
	}
	c.expectNothing()
}
