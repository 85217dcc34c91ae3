package cmdtest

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
	Child *subprocess.Child
	lines chan string // lines of the command's output
	Base  int
	Dir   string
	Pids  [3]int
}

func StartLocal(t *testing.T) *localEnsemble {
	t.Helper()
	return StartLocalIn(t, t.TempDir())
}

func StartLocalIn(t *testing.T, dir string) *localEnsemble {
	t.Helper()
	e := &localEnsemble{t: t, Base: FreeBase(t), Dir: dir, lines: make(chan string, 1000)}
	cmd := exec.Command(Binary(t), "ensemble", "--dir", e.Dir, "--base-port", strconv.Itoa(e.Base))
	cmd.Env = append(os.Environ(), "JVMFLAGS=-Dzookeeper."+LongPeerTimeout)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stdout, cmd.Stderr = w, w
	e.Child, err = subprocess.Spawn(cmd)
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
		if err := e.Child.Kill(); err != nil {
			t.Error(err)
		}
	})
	for i := range e.Pids {
		m := e.Wait(fmt.Sprintf(`^server\.%d  process (\d+): clients 127\.0\.0\.1:%d, servers port %d, `, i+1, e.Base+i, e.Base+100+i))
		e.Pids[i], err = strconv.Atoi(m[1])
		if err != nil {
			t.Fatal(err)
		}
	}
	return e
}

// Wait waits for a line of output that matches a pattern, and returns the match.
func (e *localEnsemble) Wait(pattern string) []string {
	e.t.Helper()
	want := regexp.MustCompile(pattern)
	var said []string
	for late := time.After(Timeout); ; {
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
