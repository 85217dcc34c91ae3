package wire

import "fmt"

// Request is a decoded operation of the client protocol. It is immutable once created.
type Request interface {
	Op() OpCode
	encode(*Encoder)
	decode(*Decoder)
	// withPaths returns a copy of the request with the given function applied to each path. A request without paths
	// returns itself.
	withPaths(to func(string) string) Request
}

// NewRequest returns an empty request for an operation, or nil if it has none.
func NewRequest(op OpCode) Request {
	if empty := op.spec().newRequest; empty != nil {
		return empty()
	}
	return nil
}

// newRequestOf returns a new, empty request of type T, for use as a constructor in the operations table.
func newRequestOf[T any, P interface {
	*T
	Request
}]() Request {
	return P(new(T))
}

// WithPaths returns a copy of a request with the given function applied to each path, as for adding a chroot.
func WithPaths(r Request, to func(string) string) Request { return r.withPaths(to) }

// PathOf returns the path that a request is about, or "" if there is none, or there are several.
func PathOf(r Request) string {
	if r == nil {
		return ""
	}
	path, paths := "", 0
	r.withPaths(func(p string) string {
		path, paths = p, paths+1
		return p
	})
	if paths != 1 {
		return ""
	}
	return path
}

// CreatedPath returns the path of the znode that a request has created. It takes the path from the reply, which has the
// suffix of a sequential znode, and falls back to the requested path.
func CreatedPath(asked string, answer Body) string {
	switch b := answer.(type) {
	case *PathReply:
		return b.Path
	case *PathStatReply:
		return b.Path
	}
	return asked
}

// PathFromTruncatedBody returns the path in a truncated request body, or "" if the body does not contain the whole path.
func PathFromTruncatedBody(op OpCode, body []byte) string {
	r := NewRequest(op)
	if r != nil {
		r.decode(&Decoder{buf: body})
	}
	return PathOf(r)
}

// Cost returns the weight of a request in fair scheduling, in units of a plain operation. A multi costs the sum of its
// parts. A request that failed to decode is nil, and costs one.
func Cost(r Request) int {
	if r == nil {
		return costPlain
	}
	if c := r.Op().spec().cost; c != costPerPart {
		return c
	}
	return r.(interface{ parts() int }).parts()
}

// UnknownOp is the error for an opcode that this server does not know, or does not accept from clients.
type UnknownOp OpCode

// Error implements error.
func (u UnknownOp) Error() string { return fmt.Sprintf("unknown operation %d", int32(u)) }

// DecodeRequest decodes the body of a request. The error is an UnknownOp, or says why the body is malformed. Byte
// slices in the request alias body. It also decodes requests that only servers may issue (createSession,
// deleteContainer), so a caller that reads from clients must reject those first.
func DecodeRequest(op OpCode, body []byte) (Request, error) {
	r := NewRequest(op)
	if r == nil {
		return nil, UnknownOp(op)
	}
	d := Decoder{buf: body}
	r.decode(&d)
	if d.err != nil {
		return nil, fmt.Errorf("%v: %w", op, d.err)
	}
	return r, nil
}

// EncodeRequest appends a request's body.
func (e *Encoder) EncodeRequest(r Request) { r.encode(e) }

// RequestHeaderSize is the length in bytes of the xid and the operation, which precede every request but a
// ConnectRequest.
const RequestHeaderSize = 8

// RequestFrame appends a whole frame: length, header, body.
func (e *Encoder) RequestFrame(xid Xid, r Request) {
	m := e.BeginFrame()
	e.Int32(int32(xid))
	e.Int32(int32(r.Op()))
	r.encode(e)
	e.EndFrame(m)
}
