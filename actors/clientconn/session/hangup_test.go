package session

import (
	"io"
	"net"
	"testing"
)

func TestHasHungUp_IsTrueOnlyAtEOF(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	defer ln.Close()
	client, err := net.Dial("tcp", ln.Addr().String())
	must(err)
	defer client.Close()
	server, err := ln.Accept()
	must(err)
	defer server.Close()
	raw, err := server.(*net.TCPConn).SyscallConn()
	must(err)
	if hasHungUp(raw) || hasHungUp(nil) {
		t.Error("hasHungUp = true for a client that waits, want false")
	}
	_, err = client.Write([]byte("ab"))
	must(err)
	must(client.Close())
	_, err = io.ReadFull(server, make([]byte, 1))
	must(err)
	if hasHungUp(raw) {
		t.Error("hasHungUp = true with unread data, want false")
	}
	if rest, err := io.ReadAll(server); string(rest) != "b" || err != nil || !hasHungUp(raw) {
		t.Errorf("read %q, %v, then hasHungUp = %v; want b, nil, true", rest, err, hasHungUp(raw))
	}
}
