package swarm

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"troupe/wire"
)

const (
	maxBackoff      = time.Second // maximum delay before a reconnect, as in the Java client
	setWatchesBytes = 128 << 10   // bytes of paths per setWatches request, as in the Java client
	readBuffer      = 2 << 10     // buffer size; large enough for any frame that a session receives
)

var errExpired = errors.New("the session has expired")

// encoders are shared, so that an idle session holds no write buffer.
var encoders = sync.Pool{New: func() any { return new(wire.Encoder) }}

// session is one client session. Its goroutine does all reading and writing.
type session struct {
	*sharedState
	number         int
	parentPath     []byte // the parent path of the session's watched znodes
	fired          []bool // which of the session's watches have fired; nil until the first event
	connectRequest wire.ConnectRequest

	conn                       net.Conn
	in                         *bufio.Reader
	lastSentAt, lastReceivedAt time.Time
}

func newSession(f *sharedState, number int) *session {
	return &session{sharedState: f, number: number, parentPath: []byte(WatchGroupPath(number % max(f.WatchGroups, 1))),
		in:             bufio.NewReaderSize(nil, readBuffer),
		connectRequest: wire.ConnectRequest{Timeout: int32(f.Timeout.Milliseconds()), Password: make([]byte, wire.PasswordSize)}}
}

// run keeps the session connected until it expires. Like the Java client, it tries the servers in turn, in a random order.
func (s *session) run() {
	order := rand.Perm(len(s.Servers))
	for attempt := slices.Index(order, s.number%len(order)); ; attempt++ {
		err := s.serve(order[attempt%len(order)])
		if errors.Is(err, errExpired) {
			s.update(func(st *Status) { st.ExpiredSessions++ })
			return
		}
		s.update(func(st *Status) { st.ConnectionFailures, st.LastError = st.ConnectionFailures+1, err.Error() })
		time.Sleep(rand.N(maxBackoff))
	}
}

// serve runs one connection, and returns why it has ended.
func (s *session) serve(server int) (err error) {
	deadline := time.Now().Add(s.Timeout / time.Duration(len(s.Servers)))
	d := net.Dialer{LocalAddr: sourceAddress(s.number), Deadline: deadline, KeepAlive: -1}
	s.conn, err = d.Dial("tcp", s.Servers[server])
	if err != nil {
		return err
	}
	defer s.conn.Close() // ignore Close's error, in favor of the error that ended the connection
	s.in.Reset(s.conn)
	if err := s.handshake(deadline); err != nil {
		return err
	}
	if err := s.setWatches(); err != nil {
		return err
	}
	s.update(func(st *Status) { st.ReadyByServer[server]++; st.LastReady = time.Now() })
	defer s.update(func(st *Status) { st.ReadyByServer[server]-- })
	if err := s.awaitReply(); err != nil {
		return err
	}
	return errors.New("got a reply without a request")
}

// handshake creates or resumes the session.
func (s *session) handshake(deadline time.Time) error {
	if err := s.send(func(e *wire.Encoder) { e.ConnectRequestFrame(&s.connectRequest) }); err != nil {
		return err
	}
	frame, err := s.readFrame(deadline)
	if err != nil {
		return err
	}
	r, err := wire.DecodeConnectResponse(frame)
	switch {
	case err != nil:
		return err
	case r.Timeout == 0:
		return errExpired
	case s.connectRequest.Session != 0:
		s.update(func(st *Status) { st.Reconnects++ })
	}
	s.connectRequest.Session, s.connectRequest.Password, s.lastReceivedAt = r.Session, bytes.Clone(r.Password), time.Now()
	return nil
}

// setWatches sets the watches that have not fired. A new session first reads, which gives it a zxid.
func (s *session) setWatches() error {
	if s.connectRequest.LastZxidSeen == 0 {
		if err := s.call(func(e *wire.Encoder) { e.RequestFrame(1, &wire.Exists{Path: "/"}) }); err != nil {
			return err
		}
	}
	since := s.connectRequest.LastZxidSeen
	for from := 0; from < s.WatchesPerSession; from += setWatchesBytes / WatchedPathLength {
		count := 0
		if err := s.call(func(e *wire.Encoder) { count = s.encodeWatches(e, since, from) }); err != nil {
			s.connectRequest.LastZxidSeen = since // if the connection breaks now, the next one must register the watches relative to the old zxid
			return err
		}
		s.update(func(st *Status) { st.RegisteredWatches += count })
	}
	return nil
}

// encodeWatches encodes a setWatches request without allocating its paths, and returns their number.
func (s *session) encodeWatches(e *wire.Encoder, since wire.Zxid, from int) (count int) {
	frame := e.BeginFrame()
	e.Int32(int32(wire.XidSetWatches))
	e.Int32(int32(wire.OpSetWatches))
	e.Int64(int64(since))
	if s.ExistsWatches {
		e.Strings([]string{})
	}
	countAt, path := e.Len(), append(make([]byte, 0, WatchedPathLength), s.parentPath...)
	e.Int32(0)
	for i := from; i < min(from+setWatchesBytes/WatchedPathLength, s.WatchesPerSession); i++ {
		if s.fired == nil || !s.fired[i] {
			e.Buffer(appendNumber(path, i))
			count++
		}
	}
	binary.BigEndian.PutUint32(e.Bytes()[countAt:], uint32(count))
	if !s.ExistsWatches {
		e.Strings([]string{})
	}
	e.Strings([]string{}) // the request has no child watches
	e.EndFrame(frame)
	return count
}

func (s *session) send(encode func(*wire.Encoder)) error {
	e := encoders.Get().(*wire.Encoder)
	defer encoders.Put(e)
	e.Reset()
	encode(e)
	_, err := s.conn.Write(e.Bytes())
	s.lastSentAt = time.Now()
	return err
}

func (s *session) call(encode func(*wire.Encoder)) error {
	if err := s.send(encode); err != nil {
		return err
	}
	return s.awaitReply()
}

// awaitReply reads frames until the next reply. Meanwhile it counts watch events, and pings after a third of the
// session timeout. After two thirds without any frame, the connection counts as lost.
func (s *session) awaitReply() error {
	for events := 0; ; {
		if events > 0 && s.in.Buffered() == 0 {
			s.update(func(st *Status) { st.FiredWatches += events })
			events = 0
		}
		frame, err := s.readFrame(s.lastSentAt.Add(s.Timeout / 3))
		if errors.Is(err, os.ErrDeadlineExceeded) && time.Since(s.lastReceivedAt) < s.Timeout*2/3 {
			if err = s.send(func(e *wire.Encoder) { e.RequestFrame(wire.XidPing, &wire.Ping{}) }); err == nil {
				continue
			}
		}
		if err == nil && len(frame) < wire.ReplyHeaderSize {
			err = fmt.Errorf("got a frame of %d bytes, want a reply", len(frame))
		}
		if err == nil {
			switch xid := wire.Xid(binary.BigEndian.Uint32(frame)); xid {
			case wire.XidWatchEvent:
				events += s.event(frame[wire.ReplyHeaderSize:])
				continue
			case wire.XidPing:
				continue
			}
			s.connectRequest.LastZxidSeen = max(s.connectRequest.LastZxidSeen, wire.Zxid(binary.BigEndian.Uint64(frame[4:])))
			if code := wire.ErrorCode(binary.BigEndian.Uint32(frame[12:])); code != wire.OK {
				err = code
			}
		}
		s.update(func(st *Status) { st.FiredWatches += events })
		return err
	}
}

// event handles a watch event. It returns 1 if this is the first change of one of the session's paths. Otherwise it
// counts the event as unexpected and returns 0.
func (s *session) event(body []byte) int {
	const pathAt = 12 // offset of the path in a watch event, after the type, the state and the path's length
	if s.fired == nil {
		s.fired = make([]bool, s.WatchesPerSession)
	}
	if len(body) == pathAt+WatchedPathLength && wire.EventType(binary.BigEndian.Uint32(body)) == wire.EventNodeDataChanged &&
		bytes.HasPrefix(body[pathAt:], s.parentPath) {
		if i, err := strconv.Atoi(string(body[len(body)-digits:])); err == nil && i >= 0 && i < s.WatchesPerSession && !s.fired[i] {
			s.fired[i] = true
			return 1
		}
	}
	s.update(func(st *Status) { st.UnexpectedEvents++ })
	return 0
}

// readFrame returns the next frame, which is valid until the next call. After a timeout nothing has been consumed.
func (s *session) readFrame(deadline time.Time) ([]byte, error) {
	head, err := s.peek(4, deadline)
	if err != nil {
		return nil, err
	}
	frame, err := s.peek(4+int(binary.BigEndian.Uint32(head)), deadline)
	if err != nil {
		return nil, err
	}
	_, err = s.in.Discard(len(frame))
	return frame[4:], err
}

func (s *session) peek(n int, deadline time.Time) ([]byte, error) {
	if s.in.Buffered() >= n {
		return s.in.Peek(n)
	}
	if err := s.conn.SetReadDeadline(deadline); err != nil {
		return nil, err
	}
	b, err := s.in.Peek(n)
	if err == nil {
		s.lastReceivedAt = time.Now()
	}
	return b, err
}
