package wire

import (
	"encoding/hex"
	"strconv"
	"strings"
)

// TraceParent is the trace context of a client's request.
type TraceParent struct {
	Trace   [16]byte
	Span    uint64
	Sampled bool
}

// TraceContextLines is the number of lines in ClickHouse's trace context: the trace id as a UUID, the span id, the tracestate,
// and the flags.
const TraceContextLines = 4

// ParseTrace parses ClickHouse's trace context. It returns nil if the lines are malformed.
func ParseTrace(lines [TraceContextLines]string) *TraceParent {
	id, err := hex.DecodeString(strings.ReplaceAll(lines[0], "-", ""))
	span, err2 := strconv.ParseUint(lines[1], 10, 64)
	flags, err3 := strconv.ParseUint(lines[3], 10, 8)
	if err != nil || err2 != nil || err3 != nil || len(id) != 16 {
		return nil
	}
	return &TraceParent{[16]byte(id), span, flags&1 != 0}
}
