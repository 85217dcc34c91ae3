package history

import (
	"context"
	"fmt"
)

// Every session creates an ephemeral znode, and now and then reads the other sessions' ephemerals through its own
// server. An ephemeral must exist while its session is alive, and be deleted soon after the session ends.

const (
	liveSessionsPath = Root + "/live"
	meanSessionOps   = 100 // mean number of operations before operateOrEndSession ends a session
	recentSessions   = 12  // the ephemerals of this many newest sessions are read more often than the others
)

// operateOrEndSession performs one operation, or ends the session by closing it or dropping its connection.
func (w *worker) operateOrEndSession(ctx context.Context) error {
	switch n := w.rnd.IntN(3 * meanSessionOps); n {
	case 0:
		return errClose
	case 1, 2:
		return errDrop
	}
	return w.randomOperation(ctx)
}

// readEphemeralOp returns an operation that reads a random session's ephemeral.
func (w *worker) readEphemeralOp() Op {
	newest := int(w.lastSessionNumber.Load())
	number := 1 + w.rnd.IntN(newest)
	if w.rnd.IntN(2) == 0 {
		number = max(1, newest-w.rnd.IntN(recentSessions))
	}
	return Op{Kind: ReadEphemeral, Path: fmt.Sprintf("%s/%d", liveSessionsPath, number)}
}
