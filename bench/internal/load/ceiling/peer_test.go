//go:build integration

package ceiling

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// journalSize is the size of the tests' journals, in bytes.
const journalSize = 64 << 10

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// TestJournal_IsReplicatedToAMajority: a committed write is in the journals of a majority, and soon in all.
func TestJournal_IsReplicatedToAMajority(t *testing.T) {
	t.Parallel()
	dirs, addrs, ended := []string{t.TempDir()}, []string(nil), make(chan error, 2)
	var listeners []net.Listener
	for range 2 {
		dir, l := t.TempDir(), listen(t)
		go func() { ended <- ServePeer(dir, journalSize, l) }()
		dirs, addrs, listeners = append(dirs, dir), append(addrs, l.Addr().String()), append(listeners, l)
	}
	s, err := Open(dirs[0], journalSize, 10, addrs...)
	if err != nil {
		t.Fatal(err)
	}
	var want []byte
	for i := range 10 {
		entry := bytes.Repeat([]byte{byte(i)}, 1+i*500)
		if err := s.journal.commit(entry); err != nil {
			t.Fatal(err)
		}
		want = append(want, entry...)
		if n := holders(t, dirs, want); n < 2 {
			t.Fatalf("entry %d is on %d of 3 servers, want a majority", i, n)
		}
	}
	deadline := time.Now().Add(time.Minute)
	for tick := time.NewTicker(time.Millisecond); holders(t, dirs, want) < 3; <-tick.C {
		if time.Now().After(deadline) {
			t.Fatal("a peer lacks the last writes")
		}
	}
	if err := s.journal.peers.close(); err != nil {
		t.Fatal(err)
	}
	for _, l := range listeners {
		l.Close()
	}
	for range listeners {
		if err := <-ended; !errors.Is(err, net.ErrClosed) {
			t.Error(err)
		}
	}
	if err := s.journal.commit([]byte("x")); err == nil {
		t.Error("a write was acknowledged with no peer connected")
	}
}

// holders returns how many journals begin with these bytes.
func holders(t *testing.T, dirs []string, want []byte) (n int) {
	t.Helper()
	for _, dir := range dirs {
		b, err := os.ReadFile(filepath.Join(dir, journalName))
		if err != nil {
			t.Fatal(err)
		}
		if bytes.HasPrefix(b, want) {
			n++
		}
	}
	return n
}

// TestServer_AcknowledgesWritesOnceReplicated: a write is answered only once a peer has it; reads do not wait.
func TestServer_AcknowledgesWritesOnceReplicated(t *testing.T) {
	t.Parallel()
	silent, peer := listen(t), listen(t)
	s, err := Open(t.TempDir(), journalSize, 10, silent.Addr().String(), peer.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	l := listen(t)
	go func() { _ = s.Serve(l) }() // Serve returns when the listener is closed
	var conns [2]*client.Conn
	for i := range conns {
		conns[i], err = client.Dial(t.Context(), client.Options{Servers: []string{l.Addr().String()}, SessionTimeout: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(conns[i].Abandon)
	}
	socket, err := peer.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	answered := make(chan error, 1)
	if err := conns[0].Go(&wire.SetData{Path: "/a", Version: -1}, func(r client.Reply) { answered <- r.Err() }); err != nil {
		t.Fatal(err)
	}
	if _, err := readBatch(bufio.NewReader(socket), nil); err != nil {
		t.Fatal(err)
	}
	for range 100 {
		if _, _, err := conns[1].Get(t.Context(), "/a", false); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case err := <-answered:
		t.Fatalf("the write was answered (%v), want it to wait for a majority", err)
	default:
	}
	if _, err := socket.Write(binary.BigEndian.AppendUint64(nil, 1)); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-answered:
		if err != nil {
			t.Fatal(err)
		}
	case <-time.After(time.Minute):
		t.Fatal("the write was not answered, although a majority has synced it")
	}
}
