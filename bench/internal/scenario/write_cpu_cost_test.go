//go:build integration

package scenario

import (
	"math"
	"testing"
)

// TestGCLog_ParsesGoAndJavaFormats reads the lines of Go's collector and of Java's.
func TestGCLog_ParsesGoAndJavaFormats(t *testing.T) {
	const log = `gc 20 @11.3s 0%: 0.63+7.7+0.006 ms clock, 1.2+0.5/3.5/5.2+0.1 ms cpu, 65->66->16 MB, 68 MB goal, 2 P
gc 21 @11.6s 0%: 64+66+0.22 ms clock, 128+0/105/0.59+0.45 ms cpu, 64->65->16 MB, 67 MB goal, 2 P
gc 22 @12.1s 0%: 0.5+8.2+0.005 ms clock, 1+2/2/7.1+0 ms cpu, 64->65->16 MB, 67 MB goal, 2 P
{"level":"info","message":"gc 23 is no collection"}
[3.2s][info][gc,cpu] GC(7) User=0.01s Sys=0.02s Real=0.02s
`
	if got := estimateGCTime(parseGCLog(goCollection, log)); math.Abs(got-3*5.3) > 1e-9 {
		t.Errorf("Go's collections took %v ms, want 15.9", got)
	}
	if got := estimateGCTime(parseGCLog(javaCollection, log)); math.Abs(got-30) > 1e-9 {
		t.Errorf("Java's collections took %v ms, want 30", got)
	}
	if estimateGCTime(nil) != 0 {
		t.Error("estimateGCTime(nil) is not 0")
	}
}
