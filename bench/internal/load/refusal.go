package load

import (
	"fmt"
	"sync/atomic"

	"troupe/wire"
)

// firstRefusal keeps the first error reply that no failover explains. A benchmark of external servers goes on after it,
// and fails at the end, so that a script does not take the rate of a refused load for a result.
type firstRefusal struct{ code atomic.Int32 }

// recorder returns the function that takes the error replies to a workload.
func (f *firstRefusal) recorder(w Workload) func(wire.ErrorCode) {
	return func(code wire.ErrorCode) {
		if !failoverExplains(w, code) {
			f.code.CompareAndSwap(int32(wire.OK), int32(code))
		}
	}
}

func (f *firstRefusal) err() error {
	if code := wire.ErrorCode(f.code.Load()); code != wire.OK {
		return fmt.Errorf("the servers have refused requests: %w", code)
	}
	return nil
}

func failoverExplains(w Workload, code wire.ErrorCode) bool {
	switch code {
	case wire.ConnectionLoss, wire.OperationTimeout, wire.SessionExpired, wire.SessionMoved, wire.UnknownSession:
		return true
	case wire.NoNode, wire.NodeExists: // a create without a reply may or may not have been applied
		return w.createsZnodes()
	}
	return false
}
