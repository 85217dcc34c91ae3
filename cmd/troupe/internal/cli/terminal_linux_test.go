//go:build integration

package cli

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/actortest/wait"
	"troupe/wire"
)

// pty is a pseudo terminal.
type pty struct {
	t            *testing.T
	user, device *os.File // the pty's master side, where the test types, and its slave side, which the shell uses

	mu   sync.Mutex
	seen string
}

func openPty(t *testing.T) *pty {
	t.Helper()
	user, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no pseudo terminals here: %v", err)
	}
	if err := unix.IoctlSetPointerInt(int(user.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	n, err := unix.IoctlGetInt(int(user.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	device, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.IoctlSetWinsize(int(device.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 40, Col: 120}); err != nil {
		t.Fatal(err)
	}
	p := &pty{t: t, user: user, device: device}
	var wg sync.WaitGroup
	wg.Go(p.watch)
	t.Cleanup(func() {
		_, _ = user.WriteString("\x03\x04") // ends a shell that still runs; fails if the terminal is closed
		device.Close()
		wg.Wait()
		user.Close()
	})
	return p
}

func (p *pty) watch() {
	buf := make([]byte, 4096)
	for {
		n, err := p.user.Read(buf)
		if err != nil {
			return
		}
		p.mu.Lock()
		p.seen += string(buf[:n])
		p.mu.Unlock()
	}
}

func (p *pty) typed(keys string) {
	p.t.Helper()
	if _, err := p.user.WriteString(keys); err != nil {
		p.t.Fatal(err)
	}
}

// expect waits until text was printed. The next call looks only at output after it.
func (p *pty) expect(text string) {
	p.t.Helper()
	wait.NoError(p.t, func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		_, after, found := strings.Cut(p.seen, text)
		if !found {
			return fmt.Errorf("the screen has %q, want %q", p.seen, text)
		}
		p.seen = after
		return nil
	})
}

// modes returns the settings of the terminal.
func (p *pty) modes() unix.Termios {
	p.t.Helper()
	modes, err := unix.IoctlGetTermios(int(p.device.Fd()), unix.TCGETS)
	if err != nil {
		p.t.Fatal(err)
	}
	return *modes
}

// smallServer is a fake ZooKeeper server with a few znodes below the root. Every request succeeds.
type smallServer struct {
	net.Listener
	mu   sync.Mutex
	conn net.Conn

	dropsClose atomic.Bool // close the connection instead of answering closeSession
}

func startSmallServer(t *testing.T) *smallServer {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &smallServer{Listener: l}
	var wg sync.WaitGroup
	wg.Go(func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		s.mu.Lock()
		s.conn = conn
		s.mu.Unlock()
		for s.serve(conn) == nil {
		}
	})
	t.Cleanup(func() {
		l.Close()
		s.mu.Lock()
		if s.conn != nil {
			s.conn.Close()
		}
		s.mu.Unlock()
		wg.Wait()
	})
	return s
}

func (s *smallServer) serve(conn net.Conn) error {
	frame, err := readFrame(conn)
	if err != nil {
		return err
	}
	var e wire.Encoder
	d := wire.NewDecoder(frame[4:])
	xid, op := wire.Xid(d.Int32()), wire.OpCode(d.Int32())
	if op == wire.OpCloseSession && s.dropsClose.Load() {
		return net.ErrClosed
	}
	if xid == 0 { // a connect request, which begins with the protocol version 0
		e.ConnectResponseFrame(&wire.ConnectResponse{Timeout: 30000, Session: 1, Password: make([]byte, 16), HasReadOnly: true})
	} else {
		req, err := wire.DecodeRequest(op, d.Rest())
		if err != nil {
			return err
		}
		e.ReplyFrame(smallReply(xid, req))
	}
	_, err = conn.Write(e.Bytes())
	return err
}

func smallReply(xid wire.Xid, req wire.Request) *wire.Reply {
	r := &wire.Reply{Xid: xid, Zxid: 1}
	switch q := req.(type) {
	case *wire.Create:
		r.Body = &wire.PathReply{Path: q.Path}
	case *wire.Sync:
		r.Body = &wire.PathReply{Path: q.Path}
	case *wire.GetACL:
		r.Body = &wire.ACLReply{ACL: wire.OpenACL}
	case *wire.GetData:
		r.Body = &wire.DataReply{Data: []byte("evil \x1b[31m data")}
	case *wire.GetChildren:
		names := []string{"beta", "alpha", "alphabet"}
		if q.Path != "/" {
			names = nil
		}
		r.Body = &wire.NamesStatReply{Names: names}
	}
	return r
}

func (s *smallServer) event(t *testing.T, path string) {
	t.Helper()
	var e wire.Encoder
	e.ReplyFrame(&wire.Reply{Xid: wire.XidWatchEvent, Zxid: 7,
		Body: &wire.WatchEvent{Type: wire.EventNodeDataChanged, State: wire.StateSyncConnected, Path: path}})
	if _, err := s.conn.Write(e.Bytes()); err != nil {
		t.Fatal(err)
	}
}

func TestTerminal_SupportsLineEditingTabCompletionAndHistory(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	server, p := startSmallServer(t), openPty(t)
	before := p.modes()
	ended := make(chan error, 1)
	go func() {
		ended <- run(t.Context(), shellOptions{server: server.Addr().String(), timeout: 30 * time.Second}, nil, p.device, p.device, p.device)
	}()
	p.expect("(CONNECTED) 0] ")

	p.typed("cr\t")
	p.expect("create ")
	p.typed("/x 'two words'\r")
	p.expect("Created /x")
	p.expect("(CONNECTED) 1] ")

	p.typed("get -w /al\t")
	p.expect("pha") // the common part of alpha and alphabet
	p.typed("\t")
	p.expect("alpha  alphabet")
	p.expect("get -w /alpha")
	p.typed("\r")
	p.expect(`evil \x1b[31m data`)
	p.expect("(CONNECTED) 2] ")

	p.typed("half a line")
	p.expect("half a line")
	server.event(t, "/alpha")
	p.expect("type:NodeDataChanged path:/alpha zxid: 7\r\n")
	p.expect("(CONNECTED) 2] half a line") // the line is drawn again
	p.typed("\x03")
	p.expect("^C\r\n")
	p.expect("(CONNECTED) 2] ")

	p.typed("\x1b[A\x1b[A\r") // up, up: the first line again
	p.expect("create /x 'two words'")
	p.expect("Created /x")
	p.expect("(CONNECTED) 3] ")
	p.typed("nonsense\r")
	p.expect("Command not found: nonsense")
	p.expect("(CONNECTED) 4] ") // wait for the prompt: before it, the tty driver handles Ctrl-R
	p.typed("draft\x12alp")     // Ctrl-R
	p.expect("(search 'alp') get -w /alpha")
	p.typed("\x12")
	p.expect("(no line has 'alp') get -w /alpha")
	p.typed("\x07") // Ctrl-G
	p.expect("(CONNECTED) 4] draft")
	p.typed("\x15\x12two\r") // Ctrl-U, Ctrl-R
	p.expect("Created /x")
	p.expect("(CONNECTED) 5] ")
	p.typed("addauth digest me:secret\r")
	p.expect("(CONNECTED) 6] ")
	p.typed("\x04")
	if err := <-ended; err != nil {
		t.Fatal(err)
	}

	if p.modes() != before {
		t.Error("the shell did not restore the terminal's modes")
	}
	kept, err := os.ReadFile(filepath.Join(home, historyName))
	if err != nil {
		t.Fatal(err)
	}
	if want := "create /x 'two words'\nget -w /alpha\ncreate /x 'two words'\nnonsense\ncreate /x 'two words'\n"; string(kept) != want {
		t.Errorf("history is %q, want %q", kept, want)
	}
}

func TestTerminal_KeepsAPastedTabAndCompletesATypedOne(t *testing.T) {
	for name, c := range map[string]struct {
		keys string
		want []string
	}{
		"a paste of two lines": {"\x1b[200~a\tb\rc\t\x1b[201~\r", []string{"a\tb", "c\t"}},
		"an unmarked paste":    {"set /a 'b\tc'\r", []string{"set /a 'b\tc'"}},
		"from the history":     {"\x1b[200~a\tb\x1b[201~\r\x1b[A\r", []string{"a\tb", "a\tb"}},
		"typed after a paste":  {"\x1b[200~a\x1b[201~\t\r", []string{"completed"}},
		"typed after Ctrl-C":   {"\x1b[200~a\x03\t\r", []string{"completed"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := openPty(t)
			editor := &terminal{in: p.device, out: p.device, history: new(historyFile), pendingKeys: []byte(c.keys),
				complete: func(line) line { return line{before: "completed"} }}
			for _, want := range c.want {
				if got, err := editor.readLine(func() string { return "> " }); got != want || err != nil {
					t.Errorf("read %q (error %v), want %q", got, err, want)
				}
				p.expect("\x1b[?2004h")
				p.expect("\x1b[?2004l")
			}
		})
	}
}
