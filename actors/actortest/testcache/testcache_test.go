//go:build integration

package testcache

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

const testOfProgram = `package main_test

import (
	"os/exec"
	"testing"

	"example.org/app/testcache"
)

func TestProgram(t *testing.T) {
	if %t {
		if err := testcache.Disable(); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("go", "run", "../program").CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
}
`

// The real go command is the oracle, because Disable relies on how it caches.
func TestDisable_BrokenProgramFailsATestThatHasPassed(t *testing.T) {
	require.NoError(t, Disable())
	module := t.TempDir()
	write := func(name, text string) {
		path := filepath.Join(module, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
	goTest := func() string {
		cmd := exec.CommandContext(t.Context(), "go", "test", "./disabled", "./control")
		cmd.Dir = module
		cmd.Env = append(os.Environ(), "GOWORK=off", "GOFLAGS="+strings.ReplaceAll(os.Getenv("GOFLAGS"), "-count=1", ""))
		out, _ := cmd.CombinedOutput() // the output has each package's result
		return strings.Join(strings.Fields(string(out)), " ")
	}
	source, err := os.ReadFile("testcache.go")
	require.NoError(t, err)
	write("go.mod", "module example.org/app\n\ngo 1.27\n")
	write("testcache/testcache.go", string(source))
	write("disabled/program_test.go", fmt.Sprintf(testOfProgram, true))
	write("control/program_test.go", fmt.Sprintf(testOfProgram, false))
	write("program/main.go", "package main\n\nfunc main() {}\n")
	if out := goTest(); strings.Count(out, "ok example.org/app/") != 2 {
		t.Fatalf("with a correct program: %s; want both packages to pass", out)
	}

	write("program/main.go", "package main\n\nfunc main() { panic(\"broken\") }\n")
	out := goTest()
	if !strings.Contains(out, "FAIL example.org/app/disabled") {
		t.Errorf("with a broken program: %s; want the package that calls Disable to fail", out)
	}
	if !strings.Contains(out, "ok example.org/app/control (cached)") {
		t.Errorf("with a broken program: %s; want the other package to pass from the cache, or this test proves nothing", out)
	}
}
