package metrics

import (
	"math"
	"regexp"
	"testing"

	"troupe/wire"
)

// A client chooses the opcode. Two series with the same labels would make every scrape fail.
func TestFailures_CountAnyOpcodeUnderDistinctLabels(t *testing.T) {
	ops := []wire.OpCode{math.MinInt32, math.MaxInt32}
	for op := wire.OpCode(-2000); op < 2000; op++ {
		ops = append(ops, op)
	}
	codes := []wire.ErrorCode{1, wire.NoNode, wire.NotEmpty, wire.ThrottledOp, -128}
	var f Failures
	for _, op := range ops {
		for _, code := range codes {
			f.Add(op, code, 1)
		}
	}
	twoWords, seen, total := regexp.MustCompile(`^[[:alnum:]]+ [[:alnum:]]+$`), make(map[string]bool), 0
	f.Each(func(op, code string, count int64) {
		labels := op + " " + code
		if seen[labels] || !twoWords.MatchString(labels) {
			t.Errorf("the labels %q occur twice, or are not two words", labels)
		}
		seen[labels] = true
		total += int(count)
	})
	if want := len(ops) * len(codes); total != want {
		t.Errorf("%d failures are counted, want %d", total, want)
	}
}
