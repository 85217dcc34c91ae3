// Package testserver implements "troupe test-server", which runs servers for tests that are not written in Go. Such a
// test controls the servers by writing commands, which mirror the functions of package zktest, to standard input. The
// servers stop when standard input is closed.
package testserver

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/bench/zktest"
)

// Options are the options of Run.
type Options struct {
	Servers int
	Config  []string // lines of a zoo.cfg
	Log     bool     // write the servers' logs to the standard error
}

// Run starts the servers, prints their ports to out, and executes the commands from in until EOF.
func Run(o Options, in io.Reader, out, errs io.Writer) (err error) {
	t := &standaloneTB{errs: errs}
	defer func() { err = errors.Join(err, t.runCleanups()) }()
	options := []zktest.Option{zktest.Config(o.Config...)}
	if o.Log {
		options = append(options, zktest.Log(errs))
	}
	var c *zktest.Cluster
	if err := t.catchFatal(func() { c = zktest.Ensemble(t, o.Servers, options...) }); err != nil {
		return err
	}
	var ports []string
	for _, s := range c.Servers {
		ports = append(ports, strconv.Itoa(s.Port()))
	}
	if _, err := fmt.Fprintln(out, strings.Join(ports, " ")); err != nil {
		return fmt.Errorf("cannot print the servers' client ports to standard output: %w", err)
	}
	for lines := bufio.NewScanner(in); lines.Scan(); {
		words := strings.Fields(lines.Text())
		if len(words) == 0 {
			continue
		}
		if _, err := fmt.Fprintln(out, replyTo(t, c, words)); err != nil {
			return fmt.Errorf("cannot print a command's reply to standard output: %w", err)
		}
	}
	return nil // a read error also means that the test has exited
}

// replyTo executes a command and returns its reply line.
func replyTo(t *standaloneTB, c *zktest.Cluster, words []string) string {
	said := "ok"
	err := t.catchFatal(func() {
		if more := runControlCommand(t, c, words[0], words[1:]); more != "" {
			said += " " + more
		}
	})
	if err != nil {
		return "error " + strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	return said
}

// runControlCommand executes one control command, and returns the text that follows "ok" in the reply.
func runControlCommand(t *standaloneTB, c *zktest.Cluster, name string, args []string) (more string) {
	servers := map[string]func(*zktest.Server){"kill": (*zktest.Server).Kill, "pause": (*zktest.Server).Pause,
		"cut-off": (*zktest.Server).CutOff, "restore": (*zktest.Server).Restore}
	one := func(what string) string {
		if len(args) != 1 {
			t.Fatalf("%s wants %s", name, what)
		}
		return args[0]
	}
	switch do := servers[name]; {
	case do != nil:
		n, err := strconv.Atoi(one("a server id"))
		if err != nil || n < 1 || n > len(c.Servers) {
			t.Fatalf("there is no server %s: the server ids are 1 to %d", args[0], len(c.Servers))
		}
		do(c.Servers[n-1])
	case name == "advance":
		by, err := time.ParseDuration(one("a duration, such as 90s or 1h"))
		if err != nil {
			t.Fatalf("%v", err)
		}
		c.Advance(by)
	case name == "end-session":
		id, err := parseSession(one("the id of a session"))
		if err != nil {
			t.Fatalf("%s is not a session id", args[0])
		}
		c.EndSession(id)
	case name == "leader":
		return strconv.Itoa(slices.Index(c.Servers, c.Leader()) + 1)
	default:
		t.Fatalf("there is no command %s", name)
	}
	return ""
}

// parseSession reads an id as clients show it: 0x and hexadecimal, or a decimal number, which
// may be negative.
func parseSession(s string) (int64, error) {
	if id, err := strconv.ParseInt(s, 0, 64); err == nil {
		return id, nil
	}
	id, err := strconv.ParseUint(s, 0, 64)
	return int64(id), err
}

// standaloneTB implements zktest.TB, which zktest needs in place of a *testing.T.
type standaloneTB struct {
	errs     io.Writer
	cleanups []func()
}

// fatalPanic is the value with which Fatalf panics.
type fatalPanic struct{ error }

// catchFatal calls f, and returns the error if f calls Fatalf.
func (*standaloneTB) catchFatal(f func()) (err error) {
	defer func() {
		if p := recover(); p != nil {
			why, ok := p.(fatalPanic)
			if !ok {
				panic(p)
			}
			err = why.error
		}
	}()
	f()
	return nil
}

// runCleanups calls the functions given to Cleanup.
func (t *standaloneTB) runCleanups() error {
	var all []error
	for _, f := range slices.Backward(t.cleanups) {
		all = append(all, t.catchFatal(f))
	}
	return errors.Join(all...)
}

// Helper implements zktest.TB.
func (*standaloneTB) Helper() {}

// Cleanup implements zktest.TB.
func (t *standaloneTB) Cleanup(f func()) { t.cleanups = append(t.cleanups, f) }

// Logf implements zktest.TB.
func (t *standaloneTB) Logf(format string, args ...any) { fmt.Fprintf(t.errs, format+"\n", args...) }

// Fatalf implements zktest.TB.
func (t *standaloneTB) Fatalf(format string, args ...any) {
	panic(fatalPanic{fmt.Errorf(format, args...)})
}
