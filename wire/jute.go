package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf8"
)

// ErrShort reports that a length in a record is larger than the number of bytes left.
var ErrShort = errors.New("the record is truncated")

// Encoder appends jute-encoded values (big endian, length-prefixed) to a
// buffer it owns. The zero value is ready.
type Encoder struct {
	buf []byte
	// Xid64 expands an xid to 64 bits, for replies to ClickHouse clients that use 64-bit xids. It is nil for other
	// clients.
	Xid64 func(Xid) int64
}

// NewEncoder returns an encoder that appends to buf, and owns it from now on.
func NewEncoder(buf []byte) *Encoder { return &Encoder{buf: buf} }

// Bytes returns what has been encoded so far. It is valid until the next append.
func (e *Encoder) Bytes() []byte { return e.buf }

// Len returns the number of bytes encoded so far.
func (e *Encoder) Len() int { return len(e.buf) }

// Reset removes what was encoded, and keeps the buffer.
func (e *Encoder) Reset() { e.buf = e.buf[:0] }

// Int32 appends a jute int.
func (e *Encoder) Int32(v int32) { e.buf = binary.BigEndian.AppendUint32(e.buf, uint32(v)) }

// Int64 appends a jute long.
func (e *Encoder) Int64(v int64) { e.buf = binary.BigEndian.AppendUint64(e.buf, uint64(v)) }

// Bool appends a jute boolean.
func (e *Encoder) Bool(v bool) {
	b := byte(0)
	if v {
		b = 1
	}
	e.buf = append(e.buf, b)
}

// Buffer appends a jute buffer. nil is encoded as null, which differs from empty.
func (e *Encoder) Buffer(b []byte) {
	e.bufferLength(b)
	e.buf = append(e.buf, b...)
}

func (e *Encoder) bufferLength(b []byte) {
	if b == nil {
		e.Int32(-1)
		return
	}
	e.Int32(int32(len(b)))
}

// String appends a jute ustring.
func (e *Encoder) String(s string) {
	e.Int32(int32(len(s)))
	e.buf = append(e.buf, s...)
}

// Strings appends a jute vector of ustrings.
func (e *Encoder) Strings(v []string) {
	e.Int32(int32(len(v)))
	for _, s := range v {
		e.String(s)
	}
}

// BeginFrame reserves the length prefix of a frame. It returns the prefix's offset, to be passed to EndFrame.
func (e *Encoder) BeginFrame() (offset int) {
	offset = len(e.buf)
	e.Int32(0)
	return offset
}

// EndFrame writes the length of everything that was appended since BeginFrame.
func (e *Encoder) EndFrame(offset int) {
	binary.BigEndian.PutUint32(e.buf[offset:], uint32(len(e.buf)-offset-4))
}

// Decoder reads jute values from one frame. After the first error every read returns a zero value, so
// that callers need to check Err only once, at the end. As in ZooKeeper, bytes left at the end are no
// error.
type Decoder struct {
	buf   []byte
	err   error
	noACL bool // the last decoded ACL list was null rather than empty
}

// nullLength is the encoding of a null vector, buffer or string.
var nullLength = []byte{0xff, 0xff, 0xff, 0xff}

// NewDecoder returns a decoder for b, which it does not copy.
func NewDecoder(b []byte) *Decoder { return &Decoder{buf: b} }

// Err returns the first error, or nil.
func (d *Decoder) Err() error { return d.err }

// Left returns the number of bytes not read yet.
func (d *Decoder) Left() int { return len(d.buf) }

// Rest returns the bytes not read yet, without copying them.
func (d *Decoder) Rest() []byte { return d.buf }

// fail ends the decoding with an error, unless there was one before.
func (d *Decoder) fail(err error) {
	if d.err == nil {
		d.err, d.buf = err, nil
	}
}

func (d *Decoder) take(n int) []byte {
	if d.err != nil {
		return nil
	}
	if n < 0 || n > len(d.buf) {
		d.fail(fmt.Errorf("%w: a field needs %d bytes, but only %d are left", ErrShort, n, len(d.buf)))
		return nil
	}
	b := d.buf[:n:n]
	d.buf = d.buf[n:]
	return b
}

// Int32 reads a jute int.
func (d *Decoder) Int32() int32 {
	if b := d.take(4); b != nil {
		return int32(binary.BigEndian.Uint32(b))
	}
	return 0
}

// Int64 reads a jute long.
func (d *Decoder) Int64() int64 {
	if b := d.take(8); b != nil {
		return int64(binary.BigEndian.Uint64(b))
	}
	return 0
}

// Bool reads a jute boolean: any byte but 0 is true.
func (d *Decoder) Bool() bool {
	b := d.take(1)
	return b != nil && b[0] != 0
}

// Buffer reads a jute buffer, without copying it. It returns nil for length -1.
func (d *Decoder) Buffer() []byte {
	n := d.Int32()
	if n == -1 || d.err != nil {
		return nil
	}
	return d.take(int(n))
}

// String reads a jute ustring, "" for null. Bytes that are not UTF-8 are replaced, as Java does.
func (d *Decoder) String() string {
	s, _ := d.nullString()
	return s
}

// nullString is like String, and also reports whether the string was null.
func (d *Decoder) nullString() (s string, null bool) {
	n := d.Int32()
	if n == -1 || d.err != nil {
		return "", true
	}
	s = string(d.take(int(n)))
	if !utf8.ValidString(s) {
		s = string([]rune(s))
	}
	return s, false
}

// Count reads the length of a vector and checks it against the remaining input, given that an element takes at least
// min bytes. This bounds the caller's allocation. It returns 0 for null and for a negative length.
func (d *Decoder) Count(min int) int {
	n := int(d.Int32())
	if n <= 0 || d.err != nil {
		return 0
	}
	if n > len(d.buf)/min {
		d.fail(fmt.Errorf("%w: a list declares %d elements, but only %d bytes are left", ErrShort, n, len(d.buf)))
		return 0
	}
	return n
}

// Strings reads a vector of ustrings.
func (d *Decoder) Strings() []string {
	n := d.Count(4)
	if n == 0 {
		return nil
	}
	v := make([]string, n)
	for i := range v {
		v[i] = d.String()
	}
	return v
}
