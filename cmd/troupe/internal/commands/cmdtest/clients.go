package cmdtest

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/wait"
	"troupe/wire"
	"troupe/wire/client"
)

func Create(t *testing.T, c *client.Conn, path string, mode wire.CreateMode) {
	t.Helper()
	if _, err := c.Create(wait.WithTimeout(t, Timeout), path, []byte("of "+path), wire.OpenACL, mode); err != nil {
		t.Fatalf("create %s: %v", path, err)
	}
}

func Dial(t *testing.T, o client.Options) *client.Conn {
	t.Helper()
	o.SessionTimeout, o.ConnectTimeout = LongSession, Timeout
	return clienttest.Dial(t, o)
}

// ReconnectWithZxid connects as a client that has seen a zxid, retrying until it succeeds.
func ReconnectWithZxid(t *testing.T, servers []string, seen wire.Zxid) *client.Conn {
	t.Helper()
	o := OptionsOf(servers...)
	o.LastZxidSeen = seen
	var c *client.Conn
	wait.NoError(t, func() (err error) {
		c, err = client.Dial(t.Context(), o)
		return err
	})
	t.Cleanup(c.Abandon)
	return c
}

// ClosingPort returns the address of a listener that replies to srvr with the given answer, and silently closes all
// other connections.
func ClosingPort(t *testing.T, answer string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			asked := make([]byte, 4)
			if _, err := io.ReadFull(c, asked); err == nil && string(asked) == "srvr" {
				_, _ = io.WriteString(c, answer) // a failed write shows in the command's output
			}
			c.Close()
		}
	}()
	return l.Addr().String()
}

// Ask sends an HTTP request to a server's admin port, and returns the status and the answer.
func Ask(t *testing.T, port, method, command, auth, body string) (status int, answer string) {
	t.Helper()
	q, err := http.NewRequestWithContext(wait.WithTimeout(t, Timeout), method,
		"http://127.0.0.1:"+strings.TrimPrefix(port, "admin.serverPort=")+"/commands/"+command, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	q.Header.Set("Authorization", auth)
	r, err := http.DefaultClient.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r.StatusCode, string(b)
}

// Readiness returns what a server answers at /readyz.
func Readiness(t *testing.T, admin string) string {
	t.Helper()
	r, err := http.Get("http://127.0.0.1:" + strings.TrimPrefix(admin, "admin.serverPort=") + "/readyz")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
