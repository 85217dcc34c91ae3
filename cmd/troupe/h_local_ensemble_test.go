package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"troupe/actors/sys/subprocess"
)

// localEnsemble is a running "troupe ensemble".
type localEnsemble struct {
	t     *testing.T
	child *subprocess.Child
	lines chan string // lines of the command's output
	base  int
	dir   string
	pids  [3]int
}

func startLocal(t *testing.T) *localEnsemble {
	t.Helper()
	return startLocalIn(t, t.TempDir())
}

func startLocalIn(t *testing.T, dir string) *localEnsemble {
	t.Helper()
	e := &localEnsemble{t: t, base: freeBase(t), dir: dir, lines: make(chan string, 1000)}
	cmd := exec.Command(binary(t), "ensemble", "--dir", e.dir, "--base-port", strconv.Itoa(e.base))
	cmd.Env = append(os.Environ(), "JVMFLAGS=-Dzookeeper."+longPeerTimeout)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stdout, cmd.Stderr = w, w
	e.child, err = subprocess.Spawn(cmd)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(e.lines)
		defer r.Close()
		for s := bufio.NewScanner(r); s.Scan(); {
			e.lines <- s.Text()
		}
	}()
	t.Cleanup(func() {
		if err := e.child.Kill(); err != nil {
			t.Error(err)
		}
	})
	for i := range e.pids {
		m := e.wait(fmt.Sprintf(`^server\.%d  process (\d+): clients 127\.0\.0\.1:%d, servers port %d, `, i+1, e.base+i, e.base+100+i))
		e.pids[i], err = strconv.Atoi(m[1])
		if err != nil {
			t.Fatal(err)
		}
	}
	return e
}

// wait waits for a line of output that matches a pattern, and returns the match.
func (e *localEnsemble) wait(pattern string) []string {
	e.t.Helper()
	want := regexp.MustCompile(pattern)
	var said []string
	for late := time.After(testTimeout); ; {
		select {
		case line, more := <-e.lines:
			if m := want.FindStringSubmatch(line); m != nil {
				return m
			}
			said = append(said, line)
			if more {
				continue
			}
		case <-late:
		}
		e.t.Fatalf("no line matches %s:\n%s", pattern, strings.Join(said, "\n"))
	}
}
