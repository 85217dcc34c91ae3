package session

import (
	"bytes"
	"errors"
	"io"
	"math"
	"net"
	"sync/atomic"

	"troupe/actors/internal/clientconn/session/compression"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/wire"
)

// xidMapper maps ClickHouse's 64-bit xids to the 31-bit xids that the server and the WAL use, and back.
type xidMapper struct {
	highest         atomic.Int64 // the highest xid so far
	sawCloseSession atomic.Bool  // the closeSession request has arrived
}

// closeXid is the xid with which ClickHouse closes its session.
const closeXid = math.MaxInt64

// toShort converts a client's 64-bit xid to the 31-bit xid that the server uses. Reserved xids are negative, and stay the
// same.
func (n *xidMapper) toShort(full int64) wire.Xid {
	switch {
	case full < 0:
		return wire.Xid(max(full, math.MinInt32))
	case full == closeXid:
		n.sawCloseSession.Store(true)
	default:
		n.highest.Store(full)
	}
	return wire.Xid(full & math.MaxInt32)
}

// toFull converts a 31-bit xid back to the client's 64-bit xid. The request must be among the client's last 2^31.
func (n *xidMapper) toFull(short wire.Xid) int64 {
	if short < 0 {
		return int64(short)
	}
	if short == math.MaxInt32 && n.sawCloseSession.Load() {
		return closeXid
	}
	last := n.highest.Load()
	return last - (last-int64(short))&math.MaxInt32
}

// useDialect makes the reader decode requests in ClickHouse's protocol dialect.
func (r *reader) useDialect(d wire.Dialect) {
	r.dialect = d
	if !d.Compressed && !d.Traced {
		return
	}
	r.conn = &prefixedConn{r.conn, io.MultiReader(bytes.NewReader(bytes.Clone(r.buf[:r.filled])), r.conn)}
	r.consume(r.filled)
	r.raw, r.tlsConn = nil, nil // reading the socket directly would bypass the dialect's decoding
	if d.Compressed {
		r.conn = &decompressingConn{r.conn, compression.NewReader(r.conn)}
	}
	if d.Traced {
		r.tracer = newTracer(r.conn)
		r.conn = r.tracer
	}
}

// prefixedConn is a connection that first returns bytes which were read ahead.
type prefixedConn struct {
	net.Conn
	in io.Reader
}

// Read implements net.Conn.
func (e *prefixedConn) Read(b []byte) (int, error) { return e.in.Read(b) }

// decompressingConn decompresses what the client sends.
type decompressingConn struct {
	net.Conn
	data *compression.Reader
}

// Read implements net.Conn.
func (u *decompressingConn) Read(b []byte) (int, error) {
	n, err := u.data.Read(b)
	if errors.Is(err, compression.ErrCorrupt) {
		err = disconnects.NewError(badRequest, "error", err.Error())
	}
	return n, err
}

// xidWidener returns the function that widens xids in replies to 64 bits, or nil if the client uses 32.
func (s *Session) xidWidener() func(wire.Xid) int64 {
	if s.dialect.Xid64 {
		return s.in.xidMapper.toFull
	}
	return nil
}
