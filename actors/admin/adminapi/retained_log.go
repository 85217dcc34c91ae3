package adminapi

import (
	"bytes"
	"encoding/binary"
	"io"

	"troupe/wire"
)

// The reply of retained_log is a series of frames: one FrameHeader, the records of the WAL, the oldest checkpoint's znodes and
// sessions if the WAL is trimmed, and one FrameEnd. A reply without that last frame was cut short.

// FrameKind says what a Frame has.
type FrameKind byte

// The kinds of frames. Values are encoded as on disk, and numbers in keys have 8 bytes in big-endian order.
const (
	FrameHeader  FrameKind = 'h' // the value is a RetainedLog in JSON
	FrameRecord  FrameKind = 'r' // the key is the zxid
	FrameZnode   FrameKind = 'z' // the key is the path; parents come first
	FrameSession FrameKind = 's' // the key is the session id
	FrameEnd     FrameKind = 'e'
)

// RetainedLog describes a reply of retained_log.
type RetainedLog struct {
	Trimmed    wire.Zxid `json:"trimmed"`    // the WAL begins after this zxid; 0 if it is complete
	Checkpoint wire.Zxid `json:"checkpoint"` // from Trimmed to Committed
	Committed  wire.Zxid `json:"committed"`  // the last zxid that the server has applied
	// Unusable says why the server cannot read an older checkpoint that it has kept.
	Unusable string `json:"unusable,omitempty"`
}

// Frame is one part of a reply of retained_log.
type Frame struct {
	Kind       FrameKind
	Key, Value []byte
}

// frameHeadSize is the size of a frame's kind, key length and value length.
const frameHeadSize = 1 + 4 + 4

// Size returns the length of the encoded frame.
func (f Frame) Size() int { return frameHeadSize + len(f.Key) + len(f.Value) }

// Append appends the encoded frame to dst.
func (f Frame) Append(dst []byte) []byte {
	dst = append(dst, byte(f.Kind))
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(f.Key)))
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(f.Value)))
	return append(append(dst, f.Key...), f.Value...)
}

// ReadFrame reads the next frame, which the caller may keep. It returns io.ErrUnexpectedEOF at the end of the input, because a
// reader stops at FrameEnd.
func ReadFrame(r io.Reader) (Frame, error) {
	head, err := readBytes(r, frameHeadSize)
	if err != nil {
		return Frame{}, err
	}
	keySize := int64(binary.BigEndian.Uint32(head[1:]))
	rest, err := readBytes(r, keySize+int64(binary.BigEndian.Uint32(head[5:])))
	if err != nil {
		return Frame{}, err
	}
	return Frame{Kind: FrameKind(head[0]), Key: rest[:keySize], Value: rest[keySize:]}, nil
}

// readBytes allocates a large result only as its bytes arrive, because the length may be corrupt.
func readBytes(r io.Reader, size int64) (b []byte, err error) {
	if size <= 1<<20 {
		b = make([]byte, size)
		_, err = io.ReadFull(r, b)
	} else {
		var grown bytes.Buffer
		_, err = io.CopyN(&grown, r, size)
		b = grown.Bytes()
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return b, err
}
