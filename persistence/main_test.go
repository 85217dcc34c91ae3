package persistence

import (
	"os"
	"runtime/debug"
	"testing"
)

// TestMain makes the garbage collector run less often. Tests open hundreds of databases, each with buffers of
// megabytes, and have little else on the heap: the default percentage costs a tenth more CPU time.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	os.Exit(m.Run())
}
