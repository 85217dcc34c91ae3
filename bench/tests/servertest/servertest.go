// Package servertest supports tests with real processes. It builds the binary and those of earlier releases once per
// "go test" run, resolves Apache ZooKeeper's jars, and skips or fails tests whose dependencies are missing. Only tests
// import it.
package servertest

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"troupe/actors/actortest/testcache"
	"troupe/bench/servers/alarms"
)

// Run runs a package's tests from TestMain, then calls the given cleanup functions, and returns the exit status.
// It fails if a server process has raised an alarm that its test has not declared with ExpectAlarms. The result is never
// cached, because the go command cannot see what the tests' processes are built from.
func Run(m *testing.M, cleanups ...func(status int) error) (status int) {
	dir, err := os.MkdirTemp("", "troupe-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	shared.dir, shared.built = dir, make(map[string]func() (string, error))
	alarms.Tests = new(alarms.Tracker)
	status = m.Run()
	err = errors.Join(alarms.Tests.Unexpected(), testcache.Disable())
	for _, end := range cleanups {
		err = errors.Join(err, end(status))
	}
	if err = errors.Join(err, os.RemoveAll(dir)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return status
}

// SetParallelism sets how many of a package's tests run at once, regardless of the number of CPUs. Call it from TestMain.
func SetParallelism(tests int) {
	flag.Parse()
	if err := flag.Set("test.parallel", strconv.Itoa(tests)); err != nil {
		panic(err)
	}
}

// SharedDir returns a directory that all tests of a package share. It is removed after the last test.
func SharedDir() string { return shared.dir }

// TroupeBinary returns the path of the troupe binary, which it builds on first use.
func TroupeBinary(t testing.TB) string {
	t.Helper()
	return once(t, "program", func(ctx context.Context, dir string) (string, error) { return build(ctx, dir, "") })
}

// FaultInjectionBinary returns the path of a troupe binary built with fault injection.
func FaultInjectionBinary(t testing.TB) string {
	t.Helper()
	return once(t, "faults", func(ctx context.Context, dir string) (string, error) { return build(ctx, dir, "faults") })
}

// ChaosTool returns the path of bench/cmd/chaos, which it builds on first use.
func ChaosTool(t testing.TB) string {
	t.Helper()
	return once(t, "chaos", func(ctx context.Context, dir string) (string, error) {
		return compile(ctx, "", "troupe/bench/cmd/chaos", filepath.Join(dir, "chaos"), "-tags=")
	})
}

// build compiles the troupe binary from the current module.
func build(ctx context.Context, dir, tags string) (string, error) {
	return compile(ctx, "", "troupe/cmd/troupe", filepath.Join(dir, "troupe"), "-tags="+tags)
}

// LongTestsEnabled reports whether TROUPE_LONG is set. Otherwise long tests are skipped, and others run only their most
// effective variants.
func LongTestsEnabled() bool { return os.Getenv("TROUPE_LONG") != "" }

// Rounds returns how often a test repeats its work: the second number with TROUPE_LONG=1, and otherwise the first.
func Rounds(short, long int) int {
	if LongTestsEnabled() {
		return long
	}
	return short
}

// SkipUnlessLong skips a test unless TROUPE_LONG is set. It is for CPU-heavy tests whose subject is also covered by cheaper ones.
func SkipUnlessLong(t testing.TB) {
	t.Helper()
	if !LongTestsEnabled() {
		t.Skip("takes long: set TROUPE_LONG=1")
	}
}

// RequireDependency skips a test because of a missing dependency, or fails it if TROUPE_LONG is set.
func RequireDependency(t testing.TB, missing error) {
	t.Helper()
	switch {
	case missing == nil:
	case LongTestsEnabled():
		t.Fatal(missing)
	default:
		t.Skip(missing)
	}
}
