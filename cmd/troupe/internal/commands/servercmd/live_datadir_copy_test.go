//go:build integration

package servercmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// A file-by-file copy of a running server's data either starts with a state that once existed, or is refused with a
// pointer to 'troupe backup'.
func TestFileCopy_OfLiveDataDirStartsConsistentOrIsRefused(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const rounds = 2
	// with large writes, the server creates and deletes files during a copy
	for name, size := range map[string]int{"small writes": 1, "large writes": 200_000} {
		t.Run(name, func(t *testing.T) { tryCopies(t, rounds, size) })
	}
}

// tryCopies repeatedly copies a server's files while a client writes values of the given size, and starts a server on
// each copy.
func tryCopies(t *testing.T, rounds, size int) {
	servertest.ExpectAlarms(t, "disk_damaged", "disk_repair") // a copy may lack a table whose writes are still in its log
	program := cmdtest.Binary(t)
	s := cmdtest.Foreground(t, "admin.enableServer=false", "snapCount=500")
	ctx, stop := context.WithCancel(t.Context())
	c, err := client.Dial(ctx, cmdtest.OptionsOf(s.Addr))
	if err != nil {
		t.Fatal(err)
	}
	value := func(i int) []byte { return fmt.Appendf(nil, "%*d", size, i) }
	for _, path := range []string{"/a", "/b"} {
		if _, err := c.Create(ctx, path, value(0), wire.OpenACL, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
	}
	written := make(chan error, 1)
	go func() { // the client writes a counter to znode a and then to b, so b equals a or is one behind
		for i := 1; ; i++ {
			for _, path := range []string{"/a", "/b"} {
				if _, err := c.Set(ctx, path, value(i), -1); err != nil {
					written <- err
					return
				}
			}
		}
	}()
	refused := 0
	for range rounds {
		if !tryCopy(t, program, filepath.Join(s.Dir, "data")) {
			refused++
		}
	}
	t.Logf("%d of %d copies were refused", refused, rounds)
	stop()
	if err := <-written; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// tryCopy starts a server on a copy of another one's data, and reports whether it served. The copy is removed, since it may be large.
func tryCopy(t *testing.T, program, data string) (served bool) {
	dir := t.TempDir()
	defer func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	}()
	cmdtest.CopyFiles(t, data, filepath.Join(dir, "data"))
	copied, err := servers.Start(wait.WithTimeout(t, cmdtest.Timeout),
		servers.ServerSpec{Kind: servers.Troupe, Binary: program, Dir: dir, Config: []string{"admin.enableServer=false"}})
	if err != nil {
		if !strings.Contains(err.Error(), "troupe backup") {
			t.Errorf("the refusal does not say what to do: %v", err)
		}
		return false
	}
	if a, b := number(t, cmdtest.OptionsOf(copied.Addr), "/a"), number(t, cmdtest.OptionsOf(copied.Addr), "/b"); a != b && a != b+1 {
		t.Errorf("a state that was never true: a is %d, b is %d", a, b)
	}
	if err := copied.Kill(); err != nil {
		t.Error(err)
	}
	return true
}

func number(t *testing.T, o client.Options, path string) int {
	t.Helper()
	c, err := client.Dial(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Abandon()
	data, _, err := c.Get(t.Context(), path, false)
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(data)))
	if err != nil {
		t.Fatal(err)
	}
	return n
}
