//go:build integration

package testserver

import (
	"bufio"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
)

// TestRun_PrintsPortsAndAnswersCommands acts like a test in another language: it reads the ports, sends commands, and
// closes the input.
func TestRun_PrintsPortsAndAnswersCommands(t *testing.T) {
	in, hold := io.Pipe()
	lines, out := io.Pipe()
	ended := make(chan error, 1)
	go func() { ended <- Run(Options{Servers: 3, Config: []string{"maxClientCnxns=10"}}, in, out, io.Discard) }()
	answers := bufio.NewScanner(lines)
	read := func() string {
		t.Helper()
		if !answers.Scan() {
			t.Fatalf("no answer: %v", answers.Err())
		}
		return answers.Text()
	}
	ask := func(line, want string) {
		t.Helper()
		if _, err := io.WriteString(hold, line+"\n"); err != nil {
			t.Fatal(err)
		}
		if got := read(); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", line, got, want)
		}
	}
	ports := strings.Fields(read())
	if len(ports) != 3 {
		t.Fatalf("got ports %v, want 3", ports)
	}
	connect := func(port string) *zk.Conn {
		conn, _, err := zk.Connect([]string{"127.0.0.1:" + port}, 10*time.Second, zk.WithLogInfo(false))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(conn.Close)
		return conn
	}
	if _, err := connect(ports[0]).Create("/e", nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	ask("advance 1h", "ok")
	if there, _, err := connect(ports[1]).Exists("/e"); there || err != nil {
		t.Errorf("the session still exists after end-session: %v, %v", there, err)
	}
	for line, want := range map[string]string{
		"leader": "ok ", "kill 4": "error there is no server 4: the server ids are 1 to 3", "kill": "error kill wants a server id",
		"advance soon": "error time: invalid duration", "end-session 0x1": "error zktest: there is no session 0x1",
		"end-session x": "error x is not a session id", "dance": "error there is no command dance",
	} {
		ask(line, want)
	}
	for _, line := range []string{"kill 2", "restore 2", "cut-off 3", "restore 3", "pause 1", "restore 1"} {
		ask(line, "ok")
	}
	hold.Close()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if c, err := net.Dial("tcp", "127.0.0.1:"+ports[0]); err == nil {
		c.Close()
		t.Error("a server still runs after the input was closed")
	}
}

func TestRun_ReportsStartFailure(t *testing.T) {
	for want, o := range map[string]Options{"tickTime=x": {Servers: 1, Config: []string{"tickTime=x"}}, "an ensemble of 0 servers": {}} {
		if err := Run(o, strings.NewReader(""), io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}

func TestParseSession_AcceptsHexAndDecimal(t *testing.T) {
	for text, want := range map[string]int64{"0x10a": 0x10a, "266": 266, "-2": -2, "0xfffffffffffffffe": -2} {
		if got, err := parseSession(text); got != want || err != nil {
			t.Errorf("parseSession(%s) = %d, %v; want %d", text, got, err, want)
		}
	}
}
