//go:build integration

package stock_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/sys/subprocess"
)

// suiteTime bounds a client's whole suite.
const suiteTime = 5 * time.Minute

// runSuite runs a test suite written in a client's own language, and reports its cases as subtests. The suite prints
// one line per case, "ok NAME" or "not ok NAME: WHY" with newlines escaped as \n, and finally "cases N". Its other
// output is shown on a failure. TROUPE_STOCK_MODE passes it the mode that its servers report.
func runSuite(t *testing.T, f deployment, cmd *exec.Cmd) {
	t.Helper()
	mode := map[deployment]string{standalone: "standalone", ensemble: "follower"}[f]
	cmd.Env = append(cmd.Environ(), "TROUPE_STOCK_MODE="+mode)
	var out, log bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &log
	child, err := subprocess.Spawn(cmd)
	if err != nil {
		t.Fatal(err)
	}
	hung := false
	select {
	case <-child.Exited():
	case <-time.After(suiteTime):
		hung = true
		if err := child.Kill(); err != nil {
			t.Error(err)
		}
	}
	cases, announced := 0, ""
	for line := range strings.Lines(out.String()) {
		line = strings.TrimSuffix(line, "\n")
		if name, ok := strings.CutPrefix(line, "ok "); ok {
			cases++
			t.Run(name, func(*testing.T) {})
		} else if rest, ok := strings.CutPrefix(line, "not ok "); ok {
			cases++
			name, why, _ := strings.Cut(rest, ": ")
			t.Run(name, func(t *testing.T) { t.Error(strings.ReplaceAll(why, `\n`, "\n")) })
		} else if n, ok := strings.CutPrefix(line, "cases "); ok {
			announced = n
		} else {
			fmt.Fprintln(&log, line)
		}
	}
	switch {
	case hung:
		t.Errorf("still running after %s, %d cases done", suiteTime, cases)
	case child.ExitCode() != 0:
		t.Errorf("exit status = %d, want 0", child.ExitCode())
	case cases == 0 || announced != fmt.Sprint(cases):
		t.Errorf("the suite reported %d cases, want the %q that it announced", cases, announced)
	}
	if t.Failed() {
		t.Logf("also printed:\n%s", log.String())
	}
}

// testdata returns the absolute path of a file in the testdata directory.
func testdata(t *testing.T, name string) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "testdata", name)
}
