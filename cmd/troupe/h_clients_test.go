package main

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

func create(t *testing.T, c *client.Conn, path string, mode wire.CreateMode) {
	t.Helper()
	if _, err := c.Create(wait.WithTimeout(t, testTimeout), path, []byte("of "+path), wire.OpenACL, mode); err != nil {
		t.Fatalf("create %s: %v", path, err)
	}
}

func dial(t *testing.T, o client.Options) *client.Conn {
	t.Helper()
	o.SessionTimeout, o.ConnectTimeout = longSession, testTimeout
	return clienttest.Dial(t, o)
}

// reconnectWithZxid connects as a client that has seen a zxid, retrying until it succeeds.
func reconnectWithZxid(t *testing.T, servers []string, seen wire.Zxid) *client.Conn {
	t.Helper()
	o := optionsOf(servers...)
	o.LastZxidSeen = seen
	var c *client.Conn
	wait.NoError(t, func() (err error) {
		c, err = client.Dial(t.Context(), o)
		return err
	})
	t.Cleanup(c.Abandon)
	return c
}

// closingPort returns the address of a listener that replies to srvr with the given answer, and silently closes all
// other connections.
func closingPort(t *testing.T, answer string) string {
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

// ask sends an HTTP request to a server's admin port, and returns the status and the answer.
func ask(t *testing.T, port, method, command, auth, body string) (status int, answer string) {
	t.Helper()
	q, err := http.NewRequestWithContext(wait.WithTimeout(t, testTimeout), method,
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

// readiness returns what a server answers at /readyz.
func readiness(t *testing.T, admin string) string {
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
