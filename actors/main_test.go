//go:build integration

package actors

import (
	"flag"
	"os"
	"runtime/debug"
	"testing"
)

// TestMain makes garbage collection less frequent: the tests start hundreds of servers with megabytes of buffers each,
// on an otherwise small heap. It also runs more tests in parallel than there are CPUs, since most of them wait.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	flag.Parse()
	if err := flag.Set("test.parallel", "12"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}
