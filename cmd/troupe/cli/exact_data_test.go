package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"troupe/bench/zktest"
	"troupe/cmd/troupe/cmdutil/output"
)

// runOnce runs a command, or a script if there is no argument.
func runOnce(ctx context.Context, server string, in io.Reader, args ...string) (out, errs string, err error) {
	var o, e bytes.Buffer
	err = run(ctx, shellOptions{server: server, timeout: 30 * time.Second}, args, in, &o, &e)
	return o.String(), e.String(), err
}

func expectData(t *testing.T, server, path, want string) {
	t.Helper()
	if out, errs, err := runOnce(t.Context(), server, nil, "cat", path); out != want || err != nil {
		t.Errorf("cat %s printed %.60q and %q, error %v; want %.60q", path, out, errs, err, want)
	}
}

func TestPutAndCat_KeepEveryByte(t *testing.T) {
	server := zktest.Start(t).Addr()
	everyByte := make([]byte, 256)
	for i := range everyByte {
		everyByte[i] = byte(i)
	}
	for i, data := range []string{"", "a=1\n\n", "no newline", "\ufeffa=\"1\"\r\n", "null", "-v %s", string(everyByte), strings.Repeat("x", 1e6)} {
		for _, path := range []string{fmt.Sprintf("/new/%d/app", i), "/updated"} {
			if out, errs, err := runOnce(t.Context(), server, strings.NewReader(data), "put", path); out+errs != "" || err != nil {
				t.Fatalf("put %s printed %q and %q, error %v", path, out, errs, err)
			}
			expectData(t, server, path, data)
		}
		if out, errs, err := runOnce(t.Context(), server, strings.NewReader("unread"), "put", "--", "/argument", data); out+errs != "" || err != nil {
			t.Fatalf("put with an argument printed %q and %q, error %v", out, errs, err)
		}
		expectData(t, server, "/argument", data)
	}
	expectData(t, server, "/new", "")
}

func TestPut_WarnsOfLikelyMistakesAndStoresTheValue(t *testing.T) {
	server := zktest.Start(t).Addr()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("app.conf", []byte("a=1"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ value, warning string }{
		{"", ""},
		{"app.conf", `warning: stored the name of the file "app.conf"`},
		{"", "warning: the data is empty, and has replaced the 8-byte value"},
		{"", ""},
		{"app.conf\n", `warning: stored the name of the file "app.conf"`},
		{"other.conf", ""},
		{".", ""},
	} {
		for _, args := range [][]string{{"put", "/input"}, {"put", "/argument", c.value}} {
			out, errs, err := runOnce(t.Context(), server, strings.NewReader(c.value), args...)
			if out != "" || err != nil || !strings.HasPrefix(errs, c.warning) || (errs == "") != (c.warning == "") {
				t.Errorf("%q with %q printed %q and %q, error %v; want the warning %q", args, c.value, out, errs, err, c.warning)
			}
			expectData(t, server, args[1], c.value)
		}
	}
}

func TestPut_EmptiesAZnodeThatItMayNotRead(t *testing.T) {
	script := strings.NewReader("create /app secret world:anyone:w\nput /app \"\"\n")
	if _, errs, err := runOnce(t.Context(), zktest.Start(t).Addr(), script); err != nil {
		t.Error(err, errs)
	}
}

func TestPut_ChangesNothingWhenItFails(t *testing.T) {
	server := zktest.Start(t).Addr()
	if _, errs, err := runOnce(t.Context(), server, strings.NewReader("put /app old\nput -v 0 /app kept\n")); err != nil {
		t.Fatal(err, errs)
	}
	for _, c := range []struct {
		command string
		in      io.Reader
		want    string
	}{
		{"put -v 0 /app new", nil, "version No is not valid : /app"},
		{"put -v 0 /missing/app new", nil, "Node does not exist: /missing/app"},
		{"put /app two words", nil, "put [-v version] path [data]"},
		{"put app", nil, "Path must start with /"},
		{"put /app", io.MultiReader(strings.NewReader("half"), iotest.ErrReader(errors.New("bad disk"))), "bad disk"},
		{"put /missing/app", bytes.NewReader(make([]byte, 2<<20)), "jute.maxbuffer"},
		{"", strings.NewReader("put /app\nls /\n"), "put needs the data as an argument"},
		{"cat /missing", nil, "Node does not exist: /missing"},
	} {
		if _, errs, err := runOnce(t.Context(), server, c.in, strings.Fields(c.command)...); !errors.Is(err, output.ErrFailed) || !strings.Contains(errs, c.want) {
			t.Errorf("%q printed %q, error %v; want a failure with %q", c.command, errs, err, c.want)
		}
		expectData(t, server, "/app", "kept")
	}
}

func TestPut_InterruptEndsTheWaitForInput(t *testing.T) {
	server := zktest.Start(t).Addr()
	ctx, interrupt := context.WithCancel(t.Context())
	in, w := io.Pipe()
	defer w.Close()
	go func() {
		_, _ = io.WriteString(w, "half") // returns once put has read it
		interrupt()
	}()
	if _, errs, err := runOnce(ctx, server, in, "put", "/app"); !errors.Is(err, output.ErrFailed) || !strings.HasPrefix(errs, "Interrupted\n") {
		t.Errorf("put printed %q, error %v; want an interruption", errs, err)
	}
	if out, _, err := runOnce(t.Context(), server, nil, "cat", "/app"); err == nil {
		t.Errorf("the interrupted put has stored %q", out)
	}
}

func TestPut_ConcurrentCreatorsAllSucceed(t *testing.T) {
	server := zktest.Start(t).Addr()
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			if _, errs, err := runOnce(t.Context(), server, nil, "put", "/a/b/c/d", "value"); err != nil {
				t.Error(err, errs)
			}
		})
	}
	all.Wait()
	expectData(t, server, "/a/b/c/d", "value")
}
