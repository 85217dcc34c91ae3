//go:build integration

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

	"troupe/actors/actortest/require"
	"troupe/bench/zktest"
	"troupe/cmd/troupe/internal/cmdutil/output"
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
	for i, data := range []string{"a=1\n\n", "no newline", "\ufeffa=\"1\"\r\n", "null", "-v %s", string(everyByte), strings.Repeat("x", 1e6)} {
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

func TestPut_StoresAnyArgumentButNoEmptyInput(t *testing.T) {
	server := zktest.Start(t).Addr()
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("app.conf", []byte("a=1"), 0o600))
	null, err := os.Open(os.DevNull)
	require.NoError(t, err)
	defer null.Close()
	emptyFile, err := os.Create("generated.conf")
	require.NoError(t, err)
	defer emptyFile.Close()
	for _, c := range []struct {
		args          []string
		in            io.Reader
		refusal, want string
	}{
		{args: []string{"/a", "app.conf"}, want: "app.conf"},
		{args: []string{"/new"}, in: emptyFile, refusal: "--allow-empty", want: "app.conf"},
		{args: []string{"/new"}, in: null, refusal: "--allow-empty", want: "app.conf"},
		{args: []string{"/a"}, in: strings.NewReader(""), refusal: "--allow-empty", want: "app.conf"},
		{args: []string{"--allow-empty=no", "/a"}, in: null, refusal: "Unrecognized option", want: "app.conf"},
		{args: []string{"--allow-empty", "/a"}, in: null},
		{args: []string{"/a", "--allow-empty"}, in: strings.NewReader("piped"), want: "piped"},
		{args: []string{"/a", "-"}, in: strings.NewReader("piped"), want: "-"},
		{args: []string{"/a", ""}},
	} {
		_, errs, err := runOnce(t.Context(), server, c.in, append([]string{"put"}, c.args...)...)
		if (err == nil) != (c.refusal == "") || !strings.Contains(errs, c.refusal) {
			t.Errorf("put %q printed %q, error %v; want the refusal %q", c.args, errs, err, c.refusal)
		}
		expectData(t, server, "/a", c.want)
	}
}

func TestPutAndCreate_MakeNothingMoreOpenThanItsParent(t *testing.T) {
	const ann, clearText = "addauth digest ann:pw\n", "sent in clear text"
	cases := []scriptCase{{script: "put /open/a 1\ngetAcl /open/a", stdout: "'world,'anyone\n: cdrwa\n"}}
	for _, perms := range []string{"cdrwa", "cdr"} { // the ACL is visible, and masked
		root := "/" + perms
		script := fmt.Sprintf("create %[1]s x auth::%[2]s\nput %[1]s/a/b 1\nput %[1]s/a/b 2\ncreate -p %[1]s/c/d\ncat %[1]s/a/b", root, perms)
		cases = append(cases, scriptCase{script: ann + script, stdout: "Created " + root + "\nCreated " + root + "/c/d\n2", stderr: clearText})
		for _, znode := range []string{"/a", "/a/b", "/c", "/c/d"} {
			cases = append(cases, scriptCase{script: "cat " + root + znode, stderr: "Insufficient permission", fails: true})
		}
	}
	checkScripts(t, zktest.Start(t).Addr(), append(cases, []scriptCase{
		{script: "create /drop x world:anyone:c\nput /drop/a 1", stdout: "Created /drop\n", stderr: "put --acl", fails: true},
		{script: ann + "create /drop/a 1", stderr: "may not read /drop", fails: true},
		{script: ann + "create /shared x auth::cdrwa,world:anyone:cr\ncreate /shared/old", stdout: "Created /shared\nCreated /shared/old\n", stderr: clearText},
		{script: "create -s /shared/ 1", stderr: "are masked", fails: true},
		{script: "create -p /shared/old"},
		{script: "create -p /shared/a/b 1 world:anyone:cr", stdout: "Created /shared/a/b\n"},
		{script: "put --acl world:anyone:r /drop/a 1\ncat /drop/a", stdout: "1"},
		{script: "put --acl world:anyone:cr /drop/b/c 1\ncat /drop/b/c", stdout: "1"},
		{script: "put --acl world:anyone /open/a 2", stderr: "want scheme:id:permissions", fails: true},
		{script: ann + "put --acl auth::rw /open/a secret\nput --acl auth::rw /open/a again\ncat /open/a", stdout: "again", stderr: clearText},
		{script: "cat /open/a", stderr: "Insufficient permission", fails: true},
		{script: ann + "setAcl /zookeeper/quota auth::cdrwa,world:anyone:r\nsetquota -n 9 /open", stderr: clearText},
		{script: "set /zookeeper/quota/open/zookeeper_limits count=1", stderr: "Insufficient permission", fails: true},
	}...))
}

func TestSetACL_ReachesTheWholeSubtreeWhetherItTakesOrGivesAccess(t *testing.T) {
	checkScripts(t, zktest.Start(t).Addr(), []scriptCase{
		{script: "put /a/b/c/d 1\nsetAcl /a/b world:anyone:a\nsetAcl -R /a world:anyone:ra\ngetAcl /a/b/c/d", stdout: "'world,'anyone\n: ra\n"},
		{script: "setAcl -R /a ip:192.0.2.1:r"},
		{script: "cat /a/b/c/d", stderr: "Insufficient permission", fails: true},
	})
}

func TestCreate_KeepsZooKeepersDefaultInZkCli(t *testing.T) {
	server := zktest.Start(t).Addr()
	script := strings.NewReader("addauth digest ann:pw\ncreate /app x auth::cdrwa\ncreate /app/a open\n")
	require.NoError(t, run(t.Context(), shellOptions{server: server, timeout: 30 * time.Second, asZkCli: true}, nil, script, io.Discard, io.Discard))
	expectData(t, server, "/app/a", "open")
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
		{"put /app two words", nil, "put [-v version] [--acl acl] [--allow-empty] path [data]"},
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
