package wire

import (
	"encoding/binary"
	"fmt"
)

// PasswordSize is the length of a session's password in bytes.
const PasswordSize = 16

// Protocol versions that ClickHouse clients can request. ZooKeeper clients and servers use 0.
const (
	ProtocolCompressed int32 = 10
	ProtocolXid64      int32 = 11
	ProtocolTraced     int32 = 12
	ProtocolRefused    int32 = 42 // sent only in a connect response: the server is not serving, so the client should try another server
)

// Dialect has the ClickHouse extensions to ZooKeeper's framing that a connection uses.
type Dialect struct {
	Compressed bool // everything after the connect response is compressed, in both directions
	Xid64      bool // xids have 64 bits
	Traced     bool // each request may end with a trace context
}

// ConnectBytesBeyondLength returns how many bytes of a connect request follow beyond its length prefix. Some versions of
// ClickHouse's protocol send a prefix that is too small.
func ConnectBytesBeyondLength(frame []byte) int {
	switch NewDecoder(frame).Int32() {
	case ProtocolXid64:
		return 1
	case ProtocolTraced:
		return 2
	}
	return 0
}

// ConnectRequest is the first frame of a connection. Session 0 asks for a new session; any other id resumes that
// session. Clients before ZooKeeper 3.4 omit the readOnly byte. HasReadOnly reports whether the byte was present,
// because the response includes it only then.
type ConnectRequest struct {
	Protocol     int32
	LastZxidSeen Zxid
	Timeout      int32 // requested session timeout, in milliseconds
	Session      SessionID
	Password     []byte
	ReadOnly     bool
	HasReadOnly  bool
	Dialect      Dialect // derived from the protocol version and the fields after it
}

// ConnectResponse answers a ConnectRequest. If Session and Timeout are 0, the session has expired, or
// the password is wrong.
type ConnectResponse struct {
	Protocol    int32
	Timeout     int32 // negotiated session timeout, in milliseconds
	Session     SessionID
	Password    []byte
	ReadOnly    bool
	HasReadOnly bool
}

// DecodeConnectRequest reads the first frame of a connection.
func DecodeConnectRequest(frame []byte) (*ConnectRequest, error) {
	d := NewDecoder(frame)
	r := &ConnectRequest{Protocol: d.Int32()}
	switch r.Protocol {
	case ProtocolCompressed:
		r.Dialect = Dialect{Compressed: true}
	case ProtocolXid64:
		r.Dialect = Dialect{Xid64: true, Compressed: d.Bool()}
	case ProtocolTraced:
		r.Dialect = Dialect{Traced: true, Xid64: d.Bool(), Compressed: d.Bool()}
	}
	r.LastZxidSeen, r.Timeout, r.Session, r.Password = Zxid(d.Int64()), d.Int32(), SessionID(d.Int64()), d.Buffer()
	if d.err != nil {
		return nil, fmt.Errorf("connect: %w", d.err)
	}
	r.HasReadOnly = d.Left() > 0
	if r.HasReadOnly {
		r.ReadOnly = d.Bool()
	}
	return r, nil
}

// ConnectRequestFrame appends r as a whole frame.
func (e *Encoder) ConnectRequestFrame(r *ConnectRequest) {
	m := e.BeginFrame()
	e.Int32(r.Protocol)
	if r.Protocol == ProtocolTraced {
		e.Bool(r.Dialect.Xid64)
	}
	if r.Protocol == ProtocolXid64 || r.Protocol == ProtocolTraced {
		e.Bool(r.Dialect.Compressed)
	}
	e.Int64(int64(r.LastZxidSeen))
	e.Int32(r.Timeout)
	e.Int64(int64(r.Session))
	e.Buffer(r.Password)
	if r.HasReadOnly {
		e.Bool(r.ReadOnly)
	}
	e.EndFrame(m)
	if more := ConnectBytesBeyondLength(e.buf[m+4:]); more > 0 {
		binary.BigEndian.PutUint32(e.buf[m:], uint32(len(e.buf)-m-4-more))
	}
}

// DecodeConnectResponse reads the first frame a server sends.
func DecodeConnectResponse(frame []byte) (*ConnectResponse, error) {
	d := NewDecoder(frame)
	r := &ConnectResponse{Protocol: d.Int32(), Timeout: d.Int32(), Session: SessionID(d.Int64()),
		Password: d.Buffer()}
	if d.err != nil {
		return nil, fmt.Errorf("connect response: %w", d.err)
	}
	r.HasReadOnly = d.Left() > 0
	if r.HasReadOnly {
		r.ReadOnly = d.Bool()
	}
	return r, nil
}

// ConnectResponseFrame appends r as a whole frame.
func (e *Encoder) ConnectResponseFrame(r *ConnectResponse) {
	m := e.BeginFrame()
	e.Int32(r.Protocol)
	e.Int32(r.Timeout)
	e.Int64(int64(r.Session))
	e.Buffer(r.Password)
	if r.HasReadOnly {
		e.Bool(r.ReadOnly)
	}
	e.EndFrame(m)
}
