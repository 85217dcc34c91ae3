package application

import "encoding/binary"

const (
	lengthBytes = 4
	// maxFrameBytes is how much of a frame is decoded: twice the default limit of a request.
	maxFrameBytes = 2 << 20
)

// frameSplitter finds the protocol's frames in a stream that arrives in arbitrary pieces.
type frameSplitter struct {
	length  []byte // the part of the current frame's length prefix that has arrived
	frame   []byte
	missing int // the bytes of the current frame that have not arrived
}

// split returns the frames that the data complete, without their length, and truncated to maxFrameBytes.
func (f *frameSplitter) split(data []byte) (frames [][]byte) {
	for len(data) > 0 {
		if len(f.length) < lengthBytes {
			f.length = append(f.length, data[0])
			data = data[1:]
			if len(f.length) < lengthBytes {
				continue
			}
			f.missing = max(0, int(int32(binary.BigEndian.Uint32(f.length))))
		}
		n := min(f.missing, len(data))
		f.frame = append(f.frame, data[:min(n, maxFrameBytes-len(f.frame))]...)
		f.missing -= n
		data = data[n:]
		if f.missing == 0 {
			frames = append(frames, f.frame)
			*f = frameSplitter{}
		}
	}
	return frames
}
