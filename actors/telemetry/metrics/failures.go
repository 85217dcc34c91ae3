package metrics

import (
	"sync/atomic"

	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

const (
	// lowestOp and numOps span all opcodes. The slot of lowestOp counts the unknown ones, since a client may send any number.
	lowestOp, numOps = -16, 1 << 10
	// numCodes spans the error codes, which are negative.
	numCodes = 128
)

// Failures counts failed requests by operation and error code. It takes no lock, because recipes fail by design, as often
// as they succeed.
type Failures struct {
	byOp [numOps]atomic.Pointer[[numCodes]atomic.Int64]
}

// Add counts n requests that have failed alike.
func (f *Failures) Add(op wire.OpCode, code wire.ErrorCode, n int) {
	if op.Access() != wire.AccessGranted {
		op = lowestOp
	}
	if code > 0 || code <= -numCodes {
		code = wire.SystemError
	}
	row := &f.byOp[op-lowestOp]
	if row.Load() == nil {
		row.CompareAndSwap(nil, new([numCodes]atomic.Int64))
	}
	row.Load()[-code].Add(int64(n))
}

// Each calls visit for each pair that has occurred, with the names that a trace shows.
func (f *Failures) Each(visit func(op, code string, count int64)) {
	for i := range f.byOp {
		row := f.byOp[i].Load()
		if row == nil {
			continue
		}
		op := "unknown"
		if i > 0 {
			op = wire.OpCode(i + lowestOp).String()
		}
		for code := range row {
			if n := row[code].Load(); n > 0 {
				visit(op, requesttrace.ResultName(wire.ErrorCode(-code)), n)
			}
		}
	}
}
