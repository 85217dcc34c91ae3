//go:build integration

package ceiling

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/wire"
	"troupe/wire/client"
)

func dial(t *testing.T, valueSize int) (c *client.Conn, dir string) {
	t.Helper()
	dir = t.TempDir()
	s, err := Open(dir, journalSize, valueSize)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(l) }()
	t.Cleanup(func() {
		l.Close()
		if err := <-ended; !errors.Is(err, net.ErrClosed) {
			t.Error(err)
		}
	})
	c, err = client.Dial(t.Context(), client.Options{Servers: []string{l.Addr().String()}, SessionTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Abandon)
	return c, dir
}

// TestServer_NoOpRepliesHaveRealisticSizes: the baseline's replies are as large as a real server's, and a write is in
// the journal by the time it is answered.
func TestServer_NoOpRepliesHaveRealisticSizes(t *testing.T) {
	t.Parallel()
	c, dir := dial(t, 1000)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if made, err := c.Create(ctx, "/a", make([]byte, 1000), wire.OpenACL, wire.ModePersistent); err != nil || made != "/a" {
		t.Fatalf("got %q, %v; want /a", made, err)
	}
	if data, stat, err := c.Get(ctx, "/a", false); err != nil || len(data) != 1000 || stat.DataLength != 1000 {
		t.Fatalf("got %d bytes, %+v, %v; want 1000 bytes", len(data), stat, err)
	}
	if _, err := c.Set(ctx, "/a", make([]byte, 1000), 0); err != nil {
		t.Fatal(err)
	}
	if err := c.Delete(ctx, "/a", 0); err != nil {
		t.Fatal(err)
	}
	if err := c.Close(ctx); err != nil {
		t.Fatal(err)
	}
	left := content(t, dir)
	for range 2 { // the journal has two frames: the create and the setData
		n := 4 + int(binary.BigEndian.Uint32(left))
		if n < 1000 {
			t.Fatalf("the journal has a frame of %d bytes, want at least 1000", n)
		}
		left = left[n:]
	}
}

// TestServer_WatchesFireOnce: a write fires the watches on its own path once, and no others.
func TestServer_WatchesFireOnce(t *testing.T) {
	t.Parallel()
	s, err := Open(t.TempDir(), journalSize, 10)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go s.Serve(l)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	events := make(chan int, 100)
	var all []*client.Conn
	for i := range 3 {
		c, err := client.Dial(ctx, client.Options{Servers: []string{l.Addr().String()}, SessionTimeout: time.Minute, OnEvent: func(e wire.WatchEvent) {
			if e.Path != "/a" || e.Type != wire.EventNodeDataChanged {
				t.Errorf("got %+v; want a NodeDataChanged event for /a", e)
			}
			events <- i
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Abandon()
		all = append(all, c)
	}
	for i, watched := range []string{"/a", "/b", "/a"} {
		if _, _, err := all[i].Get(ctx, watched, true); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		if _, err := all[0].Set(ctx, "/a", nil, -1); err != nil {
			t.Fatal(err)
		}
	}
	if sum := <-events + <-events; sum != 2 {
		t.Errorf("events went to connections whose numbers add up to %d, want 0 and 2", sum)
	}
	if err := all[2].Close(ctx); err != nil {
		t.Fatal(err)
	}
	if len(events) != 0 {
		t.Error("a watch fired twice")
	}
}

// content returns the whole journal file: all writes, followed by the preallocated zeros.
func content(t *testing.T, dir string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, journalName))
	if err != nil || len(b) != journalSize {
		t.Fatalf("the journal has %d bytes (error %v), want journalSize", len(b), err)
	}
	return b
}

// TestServer_PipelinedRepliesComeInOrder reads the raw replies: a read must not overtake a write that waits for the journal.
func TestServer_PipelinedRepliesComeInOrder(t *testing.T) {
	t.Parallel()
	c, _ := dial(t, 10)
	socket, err := net.Dial("tcp", c.Server())
	require.NoError(t, err)
	defer socket.Close()
	require.NoError(t, socket.SetDeadline(time.Now().Add(time.Minute)))
	nextFrame := func() []byte {
		var size uint32
		require.NoError(t, binary.Read(socket, binary.BigEndian, &size))
		frame := make([]byte, size)
		_, err := io.ReadFull(socket, frame)
		require.NoError(t, err)
		return frame
	}
	var e wire.Encoder
	e.ConnectRequestFrame(&wire.ConnectRequest{Timeout: 60_000, Password: make([]byte, wire.PasswordSize)})
	_, err = socket.Write(e.Bytes())
	require.NoError(t, err)
	nextFrame()

	const calls = 2000
	e.Reset()
	for xid := wire.Xid(1); xid <= calls; xid++ {
		var req wire.Request = &wire.GetData{Path: "/a"}
		if xid%3 == 1 {
			req = &wire.SetData{Path: "/a", Data: []byte("x"), Version: -1}
		}
		e.RequestFrame(xid, req)
	}
	sent := make(chan error, 1)
	go func() {
		_, err := socket.Write(e.Bytes())
		sent <- err
	}()
	for want := wire.Xid(1); want <= calls; want++ {
		if h := wire.NewDecoder(nextFrame()).ReplyHeader(); h.Xid != want || h.Err != wire.OK {
			t.Fatalf("reply = %+v, want a successful one with xid %d", h, want)
		}
	}
	require.NoError(t, <-sent)
}

func TestJournal_ContainsEveryCommittedWrite(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	j, err := openJournal(dir, journalSize)
	if err != nil {
		t.Fatal(err)
	}
	const writers, each = 8, 50
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			for range each {
				if err := j.commit([]byte("12345")); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	if got := bytes.TrimRight(content(t, dir), "\x00"); !bytes.Equal(got, bytes.Repeat([]byte("12345"), writers*each)) {
		t.Fatalf("the journal has %d bytes that end in %q, want all committed writes", len(got), got[max(0, len(got)-20):])
	}
	j.nextOffset = journalSize - 3
	if err := j.commit([]byte("again")); err != nil || !bytes.HasPrefix(content(t, dir), []byte("again12345")) {
		t.Fatalf("a write to a full journal did not wrap around to its start (error %v)", err)
	}
	if err := j.file.Close(); err != nil {
		t.Fatal(err)
	}
	if err := j.commit([]byte("1")); err == nil {
		t.Fatal("a write to a closed file was acknowledged")
	}
}
