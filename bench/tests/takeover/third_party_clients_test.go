package takeover

import (
	"bufio"
	"bytes"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"troupe/bench/servers/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// thirdPartyClient is a client that uses a third-party ZooKeeper library. It keeps writing until the znode that tells
// it to stop exists, and one more write is acknowledged.
type thirdPartyClient struct {
	name string
	said <-chan string // the client's output lines; the last one reports its acknowledged writes
}

// next waits for the client's next line of output.
func (f thirdPartyClient) next(t *testing.T, what string) string {
	t.Helper()
	select {
	case line := <-f.said:
		return line
	case <-time.After(waitTimeout):
		t.Fatalf("timed out after %v waiting for: %s %s", waitTimeout, f.name, what)
		return ""
	}
}

// startExternalClient starts a client as a separate process, and waits until it writes.
func startExternalClient(t *testing.T, name string, cmd *exec.Cmd) thirdPartyClient {
	t.Helper()
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var errs bytes.Buffer
	cmd.Stderr = &errs
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // the client has already exited, unless the test has failed
		if err := cmd.Wait(); t.Failed() {
			t.Logf("%s (%v):\n%s", name, err, errs.Bytes()[max(0, errs.Len()-4<<10):])
		}
	})
	said := make(chan string, 2) // the client prints two lines
	go func() {
		defer close(said)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			said <- lines.Text()
		}
	}()
	f := thirdPartyClient{name, said}
	if line := f.next(t, "begins"); line != "ready" {
		t.Fatalf("%s printed %q, want ready", name, line)
	}
	return f
}

// startGoClient starts a go-zookeeper client in this process.
func startGoClient(t *testing.T, servers []string) thirdPartyClient {
	t.Helper()
	conn, _, err := zk.Connect(servers, timeoutOfLoad, zk.WithLogInfo(false), zk.WithLogger(quiet{}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	open := zk.WorldACL(zk.PermAll)
	if _, err := conn.Create("/foreign/go", []byte("0"), 0, open); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Create("/foreign/go-own", nil, zk.FlagEphemeral, open); err != nil {
		t.Fatal(err)
	}
	session, said := conn.SessionID(), make(chan string, 1)
	_, _, rings, err := conn.GetW("/bell")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for n, rung := 1, false; t.Context().Err() == nil; n++ {
			select {
			case e := <-rings:
				rung, rings = e.Type == zk.EventNodeDataChanged, nil
			default:
			}
			if _, err := conn.Set("/foreign/go", []byte(strconv.Itoa(n)), -1); err == nil && rung {
				said <- fmt.Sprintf("counted %d session %d %d", n, session, conn.SessionID())
				return
			}
		}
	}()
	return thirdPartyClient{"go", said}
}

type quiet struct{}

func (quiet) Printf(string, ...any) {}

// startThirdPartyClients starts one client of each kind.
func startThirdPartyClients(t *testing.T, o *oldEnsemble, servers []string) (all []thirdPartyClient) {
	t.Helper()
	if out, err := exec.Command("/usr/bin/python3", "-c", "import kazoo").CombinedOutput(); err != nil {
		servertest.RequireDependency(t, fmt.Errorf("Debian's package python3-kazoo is needed: %w: %s", err, out))
	}
	c := dialAny(t, servers)
	for _, path := range []string{"/foreign", "/bell"} {
		if _, err := c.Create(t.Context(), path, nil, wire.OpenACL, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
	}
	list := strings.Join(servers, ",")
	all = append(all, startExternalClient(t, "kazoo", exec.Command("/usr/bin/python3", "-B", "testdata/count.py", list, "kazoo")),
		startExternalClient(t, "java", exec.Command("java", "-XX:TieredStopAtLevel=1", "-cp", o.classes, "testdata/Count.java", list, "java")))
	return append(all, startGoClient(t, servers))
}

func dialAny(t *testing.T, servers []string) *client.Conn {
	t.Helper()
	return dial(t, client.Options{Servers: servers})
}

// checkThirdPartyClients stops the clients, and checks that all their acknowledged writes exist.
func checkThirdPartyClients(t *testing.T, all []thirdPartyClient, servers []string) {
	t.Helper()
	c := dialAny(t, servers)
	if _, err := c.Set(t.Context(), "/bell", []byte("again"), -1); err != nil {
		t.Fatal(err)
	}
	for _, f := range all {
		said := f.next(t, "hears the bell and writes")
		var counted, before, after int64
		if _, err := fmt.Sscanf(said, "counted %d session %d %d", &counted, &before, &after); err != nil {
			t.Errorf("%s: got %q: %v, want no error", f.name, said, err)
			continue
		}
		if err := c.Sync(t.Context(), "/"); err != nil {
			t.Fatal(err)
		}
		data, _, err := c.Get(t.Context(), "/foreign/"+f.name, false)
		if err != nil {
			t.Fatal(err)
		}
		own, err := c.Exists(t.Context(), "/foreign/"+f.name+"-own", false)
		if string(data) != fmt.Sprint(counted) || before != after || err != nil || int64(own.EphemeralOwner) != before {
			t.Errorf("%s reports %q; the servers have the value %s and the ephemeral owner %v (error %v); want both to match",
				f.name, said, data, own.EphemeralOwner, err)
		}
	}
}
