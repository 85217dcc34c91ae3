package ceiling

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync/atomic"

	"troupe/wire"
)

const (
	inputSize     = 256 << 10 // size of a connection's input buffer in bytes, which also limits the frame size
	maxWriteBytes = 1 << 20   // maximum bytes of replies in one socket write
)

// Server answers every request with a canned reply.
type Server struct {
	journal       *journal
	value         []byte               // the reply to every getData
	childrenReply *wire.NamesStatReply // the reply to every getChildren
	watches       watches
	zxid          atomic.Uint64
	session       atomic.Int64
}

// Open returns a baseline server. It keeps a journal file in dir, replicated to the given peers. The two numbers are
// sizes in bytes: of the journal file, and of the data in each getData reply.
func Open(dir string, journalBytes int64, valueBytes int, peers ...string) (*Server, error) {
	j, err := openJournal(dir, journalBytes)
	if err != nil {
		return nil, err
	}
	if len(peers) > 0 {
		j.peers, err = connect(peers)
		if err != nil {
			return nil, errors.Join(err, j.file.Close())
		}
	}
	s := &Server{journal: j, value: make([]byte, valueBytes), childrenReply: &wire.NamesStatReply{}}
	for i := range NumChildren {
		s.childrenReply.Names = append(s.childrenReply.Names, ChildName(i))
	}
	return s, nil
}

// NumChildren is the number of names in the reply to getChildren.
const NumChildren = 100

// ChildName is the name of child i.
func ChildName(i int) string { return fmt.Sprintf("child%04d", i) }

// Serve serves connections and returns the error when the listener is closed. An error on one
// connection ends that connection only; an error of the journal ends Serve, since no write can
// be acknowledged any more.
func (s *Server) Serve(l net.Listener) error {
	broken := make(chan error, 1)
	go func() {
		for {
			socket, err := l.Accept()
			if err != nil {
				broken <- err
				return
			}
			go func() {
				defer socket.Close()
				if err := s.serveConn(socket); errors.Is(err, errJournal) {
					select {
					case broken <- err:
					default:
					}
				}
			}()
		}
	}()
	err := <-broken
	l.Close() // ends the goroutine that accepts; open connections end with the process
	return err
}

var errJournal = errors.New("journal failed")

// requestBatch holds the state of one batch of a connection's requests: the frames of one socket read, which are answered
// together.
type requestBatch struct {
	socket        net.Conn
	writes        []byte        // the frames of writes
	set           []string      // paths of the setData requests; not recorded while there are no watches
	replies       *wire.Encoder // the replies
	sessionClosed bool          // the client has closed its session
}

func (s *Server) serveConn(socket net.Conn) error {
	in := bufio.NewReaderSize(socket, inputSize)
	if err := s.answerConnect(socket, in); err != nil {
		return err
	}
	defer s.watches.removeConn(socket)
	t := requestBatch{socket: socket, replies: wire.NewEncoder(nil)}
	for !t.sessionClosed {
		t.writes, t.set = t.writes[:0], t.set[:0]
		t.replies.Reset()
		for more := true; more; more = !t.sessionClosed && t.replies.Len() < maxWriteBytes && hasWholeFrame(in) {
			if err := s.next(in, &t); err != nil {
				return err
			}
		}
		if len(t.writes) > 0 {
			if err := s.journal.commit(t.writes); err != nil {
				return fmt.Errorf("%w: %w", errJournal, err)
			}
			for _, path := range t.set {
				s.watches.fire(path)
			}
		}
		if _, err := socket.Write(t.replies.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// answerConnect answers the connect request with a session.
func (s *Server) answerConnect(socket net.Conn, in *bufio.Reader) error {
	frame, err := peekFrame(in)
	if err != nil {
		return err
	}
	req, err := wire.DecodeConnectRequest(frame[4:])
	if err != nil {
		return err
	}
	if _, err := in.Discard(len(frame)); err != nil {
		return err
	}
	id := req.Session
	if id == 0 {
		id = wire.SessionID(rand.Int64N(1<<32)<<16 | s.session.Add(1))
	}
	var e wire.Encoder
	e.ConnectResponseFrame(&wire.ConnectResponse{Timeout: req.Timeout, Session: id,
		Password: make([]byte, wire.PasswordSize), HasReadOnly: req.HasReadOnly})
	_, err = socket.Write(e.Bytes())
	return err
}

// next reads one request, and appends its reply to the current batch of replies.
func (s *Server) next(in *bufio.Reader, t *requestBatch) error {
	frame, err := peekFrame(in)
	if err != nil {
		return err
	}
	d := wire.NewDecoder(frame[4:])
	xid, op := wire.Xid(d.Int32()), wire.OpCode(d.Int32())
	reply := wire.Reply{Xid: xid}
	if op.IsWrite() {
		t.writes = append(t.writes, frame...)
		reply.Zxid = wire.Zxid(s.zxid.Add(1))
	} else {
		reply.Zxid = wire.Zxid(s.zxid.Load())
	}
	reply.Body, err = s.replyBody(op, d)
	if err != nil {
		return err
	}
	s.watch(op, frame, t)
	t.replies.ReplyFrame(&reply)
	t.sessionClosed = op == wire.OpCloseSession
	_, err = in.Discard(len(frame))
	return err
}

// replyBody returns a reply body for op of the same size as a real server's.
func (s *Server) replyBody(op wire.OpCode, d *wire.Decoder) (wire.Body, error) {
	switch op {
	case wire.OpGetData:
		return &wire.DataReply{Data: s.value, Stat: wire.Stat{DataLength: int32(len(s.value))}}, nil
	case wire.OpSetData, wire.OpExists:
		return &wire.StatReply{}, nil
	case wire.OpCreate:
		path := d.String()
		return &wire.PathReply{Path: path}, d.Err()
	case wire.OpGetChildren2:
		return s.childrenReply, nil
	case wire.OpSync:
		path := d.String()
		return &wire.PathReply{Path: path}, d.Err()
	case wire.OpMulti:
		return multiReply(d)
	case wire.OpDelete, wire.OpPing, wire.OpCloseSession:
		return nil, nil
	}
	return nil, fmt.Errorf("the ceiling does not answer %v", op)
}

// watch sets the watch that a getData asks for, and notes the path of a setData, whose watches fire once it is durable.
func (s *Server) watch(op wire.OpCode, frame []byte, t *requestBatch) {
	d := wire.NewDecoder(frame[4+wire.RequestHeaderSize:])
	switch {
	case op == wire.OpGetData && frame[len(frame)-1] != 0:
		s.watches.add(d.String(), t.socket)
	case op == wire.OpSetData && s.watches.hasAny():
		t.set = append(t.set, d.String())
	}
}

// multiReply answers a multi as if all of its operations were setData.
func multiReply(d *wire.Decoder) (wire.Body, error) {
	req, err := wire.DecodeRequest(wire.OpMulti, d.Rest())
	if err != nil {
		return nil, err
	}
	r := &wire.MultiReply{}
	for range req.(*wire.Multi).Ops {
		r.Results = append(r.Results, wire.Result{Op: wire.OpSetData, Body: &wire.StatReply{}})
	}
	return r, nil
}

// peekFrame waits for a whole frame and returns it, including its length prefix, without consuming it.
func peekFrame(in *bufio.Reader) ([]byte, error) {
	head, err := in.Peek(4)
	if err != nil {
		return nil, err
	}
	size := int(binary.BigEndian.Uint32(head))
	if size < wire.RequestHeaderSize || size > inputSize-4 {
		return nil, fmt.Errorf("frame of %d bytes", size)
	}
	frame, err := in.Peek(4 + size)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return frame, err
}

// hasWholeFrame reports whether the buffer holds a whole frame.
func hasWholeFrame(in *bufio.Reader) bool {
	if in.Buffered() < 4 {
		return false
	}
	head, err := in.Peek(4)
	return err == nil && in.Buffered() >= 4+int(binary.BigEndian.Uint32(head))
}
