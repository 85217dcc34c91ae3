package link

import (
	"encoding/binary"
	"errors"

	"troupe/cluster/backlog"
	"troupe/cluster/silence"
)

// A frame is the value of a protobuf BytesValue. Its first byte is its kind. A hello continues with an encoded
// peermsg.PackHello. All other kinds continue with the link's nonce (8 bytes), a sequence number (8 bytes), and:
//
//	messages       complete messages, each with a length prefix
//	announcement   the size of a large message, whose chunks follow: see large_messages.go
//	fragment       a fragment of a large message without an announcement, except the last
//	last fragment  the end of a large message; empty if the message was announced
//	heartbeat      the last sequence number received, the milliseconds since the sender has last received
//	               anything, and flags
//	goodbye        nothing
const (
	kindHello byte = iota + 1
	kindMessages
	kindFragment
	kindLastFragment
	kindHeartbeat
	kindGoodbye
	kindAnnouncement
)

// Each release has a link version of its own, and also announces that of version.Previous. So two servers have a version
// in common only if they are at most one release apart.
const (
	maxLinkVersion = 5
	minLinkVersion = maxLinkVersion - 1
)

const (
	headerSize = 17
	// fragmentSize is the maximum payload of a frame. The receiver accepts batches of frames of up to maxBatch bytes.
	fragmentSize = backlog.MaxFrameBytes
	maxBatch     = 4 << 20
	// DefaultMaxMessageBytes is the maximum size of a peer message in bytes, unless the receiver's Hello sets another limit.
	DefaultMaxMessageBytes = 80 << 20
)

var errBadFrame = errors.New("malformed frame")

// encodeFrameHeader encodes a frame header: the frame's kind, the link's nonce and the sequence number.
func encodeFrameHeader(kind byte, link, seq uint64) []byte {
	b := make([]byte, headerSize)
	b[0] = kind
	binary.BigEndian.PutUint64(b[1:], link)
	binary.BigEndian.PutUint64(b[9:], seq)
	return b
}

// decodeFrame decodes a frame into its header fields and its payload.
func decodeFrame(b []byte) (kind byte, link, seq uint64, payload []byte, err error) {
	if len(b) < headerSize {
		return 0, 0, 0, nil, errBadFrame
	}
	return b[0], binary.BigEndian.Uint64(b[1:]), binary.BigEndian.Uint64(b[9:]), b[headerSize:], nil
}

// eachMessage calls f for each length-prefixed message in a frame's payload.
func eachMessage(payload []byte, f func([]byte) error) error {
	for len(payload) > 0 {
		n, used := binary.Uvarint(payload)
		if used <= 0 || n > uint64(len(payload)-used) {
			return errBadFrame
		}
		end := used + int(n)
		if err := f(payload[used:end:end]); err != nil {
			return err
		}
		payload = payload[end:]
	}
	return nil
}

// uvarintSize returns how many bytes binary.AppendUvarint appends.
func uvarintSize(n uint64) int {
	size := 1
	for ; n >= 0x80; n >>= 7 {
		size++
	}
	return size
}

// The bits of a heartbeat's last byte.
const (
	flagWantsReply = 1 << iota
	flagCutOff
)

func appendHeartbeat(b []byte, h silence.Heartbeat) []byte {
	b = binary.AppendUvarint(binary.AppendUvarint(b, h.Received), h.SilentMillis)
	var flags byte
	if h.WantsReply {
		flags |= flagWantsReply
	}
	if h.IsCutOff {
		flags |= flagCutOff
	}
	return append(b, flags)
}

func readHeartbeat(payload []byte) (h silence.Heartbeat, err error) {
	var used, more int
	h.Received, used = binary.Uvarint(payload)
	if used <= 0 {
		return silence.Heartbeat{}, errBadFrame
	}
	h.SilentMillis, more = binary.Uvarint(payload[used:])
	if more <= 0 {
		return silence.Heartbeat{}, errBadFrame
	}
	if rest := payload[used+more:]; len(rest) != 1 || rest[0] > flagWantsReply|flagCutOff {
		return silence.Heartbeat{}, errBadFrame
	}
	h.WantsReply = payload[used+more]&flagWantsReply != 0
	h.IsCutOff = payload[used+more]&flagCutOff != 0
	return h, nil
}
