package servertest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

// shared holds the temporary directory and the build results that all tests of a package share.
var shared struct {
	sync.Mutex
	dir   string // temporary directory, removed after the last test
	built map[string]func() (string, error)
}

// sharedBuildDir returns a directory shared by all packages of one "go test" run: its temporary build directory. A test binary
// that was started directly gets its own.
func sharedBuildDir() string {
	program, err := os.Executable()
	if work := filepath.Dir(filepath.Dir(program)); err == nil && strings.HasPrefix(filepath.Base(work), "go-build") {
		return work
	}
	return shared.dir
}

// once runs build in a new directory when the first test needs the result, and reuses it afterwards.
func once(t testing.TB, name string, build func(ctx context.Context, dir string) (string, error)) string {
	t.Helper()
	shared.Lock()
	get := shared.built[name]
	if get == nil {
		get = sync.OnceValues(func() (string, error) { return buildOncePerRun(filepath.Join(sharedBuildDir(), "troupe-"+name), build) })
		shared.built[name] = get
	}
	shared.Unlock()
	made, err := get()
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// buildOncePerRun calls the build function in dir, unless the tests of another package have already done so, and returns the
// result. A file next to dir stores that result, and serves as the lock.
func buildOncePerRun(dir string, build func(ctx context.Context, dir string) (string, error)) (made string, err error) {
	list, err := os.OpenFile(dir+".path", os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, list.Close()) }() // closing the file releases the lock
	if err := unix.Flock(int(list.Fd()), unix.LOCK_EX); err != nil {
		return "", fmt.Errorf("lock %s: %w", list.Name(), err)
	}
	if b, err := os.ReadFile(list.Name()); err != nil || len(b) > 0 {
		return string(b), err
	}
	if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	made, err = build(context.Background(), dir) // use a background context, because other tests wait for this build too
	if err == nil {
		_, err = list.WriteString(made)
	}
	return made, err
}
