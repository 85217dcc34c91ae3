//go:build integration

package clickhouse

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/wire"
)

var record = flag.Bool("record", false, "record the engine's session again")

// recording is the file with the frames of a real ClickHouse session that ran all test statements: each request, and
// the reply that ClickHouse accepted. The handshake comes first. Pings and watch events are left out.
const recording = "testdata/session.gz"

// exchange is a request and its reply, as frames without their lengths.
type exchange struct{ request, reply []byte }

func readFrame(r io.Reader) ([]byte, error) {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	frame := make([]byte, length)
	_, err := io.ReadFull(r, frame)
	return frame, err
}

func writeFrame(w io.Writer, frame []byte) error {
	_, err := w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...))
	return err
}

// isPingOrEvent reports whether a frame after the handshake is a ping or a watch event.
func isPingOrEvent(frame []byte) bool { return int32(binary.BigEndian.Uint32(frame)) < 0 }

// recorder proxies connections to a server, and records their frames. The engine replaces its first session, which it
// opens before it has loaded its UUID.
type recorder struct {
	addr        string
	lock        sync.Mutex
	connections []*recordedConn
}

type recordedConn struct {
	frames [2][][]byte // requests and replies
	failed error
}

func newRecorder(t *testing.T, server string) *recorder {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	r := &recorder{addr: l.Addr().String()}
	go func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return // the test has ended
			}
			to, err := net.Dial("tcp", server)
			if err != nil {
				from.Close() // close the connection, so that ClickHouse sees the failure
				return
			}
			c := new(recordedConn)
			r.lock.Lock()
			r.connections = append(r.connections, c)
			r.lock.Unlock()
			go r.pass(c, from, to, 0)
			go r.pass(c, to, from, 1)
		}
	}()
	return r
}

func (r *recorder) pass(c *recordedConn, from, to net.Conn, direction int) {
	defer to.Close()
	for first := true; ; first = false {
		frame, err := readFrame(from)
		r.lock.Lock()
		if err == nil && (first || !isPingOrEvent(frame)) {
			c.frames[direction] = append(c.frames[direction], frame)
		}
		r.lock.Unlock()
		if err == nil {
			err = writeFrame(to, frame)
		}
		if err != nil {
			r.lock.Lock()
			c.failed = err
			r.lock.Unlock()
			return
		}
	}
}

// exchanges returns the recorded requests that have their reply. An empty exchange separates two connections. There must
// be at most two, and the last must still be open.
func (r *recorder) exchanges(t *testing.T) (all []exchange) {
	t.Helper()
	r.lock.Lock()
	defer r.lock.Unlock()
	if n := len(r.connections); n != 1 && n != 2 {
		t.Fatalf("ClickHouse has opened %d connections, want 1 or 2", n)
	}
	require.NoError(t, r.connections[len(r.connections)-1].failed)
	for n, c := range r.connections {
		if n > 0 {
			all = append(all, exchange{})
		}
		for i, reply := range c.frames[1] {
			all = append(all, exchange{c.frames[0][i], reply})
		}
	}
	return all
}

// TestClickHouse_WorksWithDefaultOptions: all test statements work with the default connection options. With -record, the
// session is saved as the recording.
func TestClickHouse_WorksWithDefaultOptions(t *testing.T) {
	needEngine(t)
	s := startStandalone(t)
	r := newRecorder(t, s.Addr)
	startEngine(t, r.addr).play(allFeaturesSQL + `
		create table d.last (a UInt64) engine=ReplicatedMergeTree('/clickhouse/last', 'r1') order by a
		drop table d.last sync`)
	all := r.exchanges(t)
	checkStoredZnodes(t, s.Addr)
	if !*record || t.Failed() {
		return
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	for _, x := range all {
		require.NoError(t, errors.Join(writeFrame(w, x.request), writeFrame(w, x.reply)))
	}
	require.NoError(t, w.Close())
	require.NoError(t, os.WriteFile(recording, packed.Bytes(), 0o644))
}

// TestRecording_RepliesMatchRecordedSession: a new server gives the recorded requests the recorded replies.
func TestRecording_RepliesMatchRecordedSession(t *testing.T) {
	t.Parallel()
	packed, err := os.ReadFile(recording)
	require.NoError(t, err)
	frames, err := gzip.NewReader(bytes.NewReader(packed))
	require.NoError(t, err)
	s := startStandalone(t)
	dial := func() net.Conn {
		c, err := net.Dial("tcp", s.Addr)
		require.NoError(t, err)
		t.Cleanup(func() { c.Close() })
		require.NoError(t, c.SetDeadline(time.Now().Add(waitTimeout)))
		return c
	}
	c := dial()
	seen := map[wire.OpCode]bool{}
	for i := 0; ; i++ {
		request, err := readFrame(frames)
		if err == io.EOF {
			break
		}
		want, err2 := readFrame(frames)
		require.NoError(t, errors.Join(err, err2))
		if len(request) == 0 {
			c, i = dial(), -1
			continue
		}
		require.NoError(t, writeFrame(c, request))
		got, err := readFrame(c)
		for err == nil && i > 0 && isPingOrEvent(got) {
			got, err = readFrame(c)
		}
		require.NoError(t, err)
		if i == 0 { // compare only the version and the timeout, which precede the session id and password
			if len(got) != len(want) || !bytes.Equal(got[:8], want[:8]) {
				t.Fatalf("the handshake is answered with %x, want %x", got, want)
			}
			continue
		}
		op := wire.OpCode(binary.BigEndian.Uint32(request[4:]))
		if got, want := normalizedReply(t, op, got), normalizedReply(t, op, want); got != want {
			t.Fatalf("request %d, %v %q:\n got %s\nwant %s", i, op, request[8:], got, want)
		}
		for _, part := range operations(t, op, request[8:]) {
			seen[part] = true
		}
	}
	for _, op := range []wire.OpCode{wire.OpMulti, wire.OpMultiRead, wire.OpCreateIfNotExists, wire.OpRemoveRecursive, wire.OpListWithData} {
		if !seen[op] {
			t.Errorf("the recording has no %v", op)
		}
	}
	checkStoredZnodes(t, s.Addr)
}

// operations returns the opcode of a request and, for a multi, those of its operations.
func operations(t *testing.T, op wire.OpCode, body []byte) []wire.OpCode {
	req, err := wire.DecodeRequest(op, body)
	require.NoError(t, err)
	var parts []wire.Request
	switch q := req.(type) {
	case *wire.Multi:
		parts = q.Ops
	case *wire.MultiRead:
		parts = q.Ops
	}
	all := []wire.OpCode{op}
	for _, part := range parts {
		all = append(all, part.Op())
	}
	return all
}

// normalizedReply returns a reply without the fields that differ from run to run: zxids, times, sessions, and the order of
// children. The reply's length distinguishes the two encodings of a failed operation.
func normalizedReply(t *testing.T, op wire.OpCode, frame []byte) string {
	d := wire.NewDecoder(frame)
	h := d.ReplyHeader()
	var body wire.Body
	if h.Err == wire.OK {
		var err error
		body, err = wire.DecodeReply(op, d)
		require.NoError(t, err)
	}
	return fmt.Sprintf("xid %d, %d bytes: %s", h.Xid, len(frame), formatReply(h.Err, body))
}

// formatReply formats a reply as text.
func formatReply(code wire.ErrorCode, body wire.Body) string {
	if code != wire.OK {
		return code.Error()
	}
	stat := func(s wire.Stat) string {
		return fmt.Sprintf("(version %d, %d bytes, %d children, ephemeral %v)", s.Version, s.DataLength, s.NumChildren, s.EphemeralOwner != 0)
	}
	sorted := func(list []string) string { return fmt.Sprint(slices.Sorted(slices.Values(list))) }
	switch b := body.(type) {
	case *wire.PathReply:
		return b.Path
	case *wire.PathStatReply:
		return b.Path + stat(b.Stat)
	case *wire.StatReply:
		return stat(b.Stat)
	case *wire.DataReply:
		return fmt.Sprintf("%q%s", b.Data, stat(b.Stat))
	case *wire.NamesReply:
		return sorted(b.Names)
	case *wire.NamesStatReply:
		return sorted(b.Names) + stat(b.Stat)
	case *wire.ChildrenReply:
		children := slices.Clone(b.Names)
		for i, s := range b.Stats {
			children[i] += stat(s)
		}
		for i, data := range b.Data {
			children[i] += fmt.Sprintf("%q", data)
		}
		return sorted(children) + stat(b.Stat)
	case *wire.MultiReply:
		var parts []string
		for _, r := range b.Results {
			parts = append(parts, fmt.Sprint(r.Op, " ", formatReply(r.Err, r.Body)))
		}
		return strings.Join(parts, "; ")
	}
	return fmt.Sprint(body)
}
