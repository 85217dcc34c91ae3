package local

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
)

// The server learns the client's uid, and the client verifies that the listener runs as the data directory's owner.
// This also works if the client reaches the directory through a symbolic link.
func TestDial_AuthenticatesBothSidesByUID(t *testing.T) {
	dir := t.TempDir()
	link := filepath.Join(t.TempDir(), "link")
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "troupe"), 0o750), os.Symlink(dir, link)); err != nil {
		t.Fatal(err)
	}
	if _, err := Dial(t.Context(), dir); err == nil {
		t.Error("Dial succeeded although no server listens")
	}
	ln, err := Listen(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Listen(link); err == nil {
		t.Error("a second Listen for the same directory succeeded, want an error")
	}
	go func() {
		_ = http.Serve(ln, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			p := r.Context().Value(http.LocalAddrContextKey).(*Peer)
			p.AnswerChallenge(w, r)
			_, _ = fmt.Fprint(w, r.RemoteAddr, " ", int(p.UID) == os.Getuid(), " ", p.IsServerOwner(r))
		})) // Serve returns when the listener closes
	}()
	ask := func(transport http.RoundTripper) string {
		a, err := (&http.Client{Transport: transport}).Get("http://localhost/")
		if err != nil {
			t.Fatal(err)
		}
		defer a.Body.Close()
		text, err := io.ReadAll(a.Body)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	with, err := NewTransport(t.Context(), link, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	if got := ask(with); got != "127.0.0.1:0 true true" {
		t.Errorf("client with the key: server saw %q, want \"127.0.0.1:0 true true\"", got)
	}
	// A process in another container may have the same uid without access to the files.
	without := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return Dial(ctx, link) }}
	if got := ask(without); got != "127.0.0.1:0 true false" {
		t.Errorf("client without the key: server saw %q, want \"127.0.0.1:0 true false\"", got)
	}
	if err := os.WriteFile(keyPath(dir), []byte("other"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := NewTransport(t.Context(), dir, time.Minute); err == nil {
		t.Error("NewTransport accepted a server that does not know the key")
	}
	if err := ln.Close(); err != nil {
		t.Error(err)
	}
}

// TestDial_RefusesListenerOfAnotherUser: a client refuses a listener that is not the directory's owner, unless both run as the same
// user. A server does not take another user for its own.
func TestDial_RefusesListenerOfAnotherUser(t *testing.T) {
	const variable = "LISTEN_FOR"
	if dir := os.Getenv(variable); dir != "" { // this branch runs in the child process, as the other user
		ln, err := Listen(dir)
		require.NoError(t, err)
		defer ln.Close()
		for _, dir := range []string{dir, filepath.Join(dir, "of-root")} {
			c, err := Dial(t.Context(), dir)
			require.NoError(t, err)
			defer c.Close()
		}
		if !acceptPeer(t, ln).sameUser {
			t.Fatal("the server does not recognize its own user")
		}
		_, _ = os.Stdout.WriteString("listens\n")
		_, _ = os.Stdin.Read(make([]byte, 1)) // block until the parent test closes stdin
		return
	}
	if os.Getuid() != 0 {
		t.Skip("only root can start a program as somebody else")
	}
	dir := t.TempDir()
	program := filepath.Join(t.TempDir(), "test")
	data, err := os.ReadFile(os.Args[0])
	if err := errors.Join(err, os.Chmod(filepath.Dir(dir), 0o755), os.WriteFile(program, data, 0o755)); err != nil {
		t.Fatal(err)
	}
	other := exec.Command(program, "-test.run", t.Name())
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "troupe"), 0o777), os.Chmod(filepath.Join(dir, "troupe"), 0o777)); err != nil {
		t.Fatal(err)
	}
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "of-root", "troupe"), 0o755))
	ofRoot, err := Listen(filepath.Join(dir, "of-root"))
	require.NoError(t, err)
	defer ofRoot.Close()
	other.Dir, other.Env = "/", append(os.Environ(), variable+"="+dir)
	other.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 12345, Gid: 12345}}
	in, err := other.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := other.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = errors.Join(in.Close(), other.Wait()) }()
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil || line != "listens\n" {
		t.Fatalf("helper process printed %q, %v; want \"listens\"", line, err)
	}
	if _, err := Dial(t.Context(), dir); err == nil || !strings.Contains(err.Error(), "belongs to user 12345") {
		t.Errorf("Dial = %v, want an error saying that the socket belongs to user 12345", err)
	}
	if p := acceptPeer(t, ofRoot); p.UID != 12345 || p.sameUser {
		t.Errorf("root's server sees %v, as its own user: %t; want uid 12345 and false", p, p.sameUser)
	}
	require.NoError(t, os.Chown(dir, 12345, 12345))
	c, err := Dial(t.Context(), dir)
	require.NoError(t, err)
	require.NoError(t, c.Close())
}

func acceptPeer(t *testing.T, ln net.Listener) *Peer {
	c, err := ln.Accept()
	require.NoError(t, err)
	defer c.Close()
	return c.LocalAddr().(*Peer)
}

func TestIsServerOwner_NeedsBothTheUserAndTheKey(t *testing.T) {
	secret := key("secret")
	for name, c := range map[string]struct {
		peer  Peer
		proof string
		want  bool
	}{
		"both":                       {peer: Peer{sameUser: true, key: secret}, proof: secret.proof("owner"), want: true},
		"another user":               {peer: Peer{key: secret}, proof: secret.proof("owner")},
		"another key":                {peer: Peer{sameUser: true, key: secret}, proof: key("guess").proof("owner")},
		"the key could not be saved": {peer: Peer{sameUser: true}, proof: key(nil).proof("owner")},
	} {
		if got := c.peer.IsServerOwner(&http.Request{Header: http.Header{ownerHeader: {c.proof}}}); got != c.want {
			t.Errorf("%s: is the owner: %v, want %v", name, got, c.want)
		}
	}
}
