package checks

import (
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"troupe/bench/internal/history"
)

// checkTimeout limits the search for a linearization of one object's operations.
const checkTimeout = time.Minute

// register is the state of a znode that clients use as a read/write register in the linearizability check.
type register struct {
	version int32
	value   string
}

// next applies an operation to the register, and reports whether its recorded answer is possible.
func (r register) next(o *history.Op) (bool, register) {
	written := register{r.version + 1, o.Value}
	switch o.Kind {
	case history.Read:
		return r == register{o.Version, o.Result}, r
	case history.Write:
		return o.Outcome == history.Unknown || o.Version == written.version, written
	}
	if o.ExpectedVersion != r.version {
		return o.Outcome != history.Succeeded, r
	}
	return o.Outcome != history.Refused && (o.Outcome == history.Unknown || o.Version == written.version), written
}

var model = porcupine.Model{
	Init: func() any { return register{} },
	Step: func(state, input, _ any) (bool, any) { return state.(register).next(input.(*history.Op)) },
	DescribeOperation: func(input, _ any) string {
		o := input.(*history.Op)
		return fmt.Sprintf("%s %s if %d: %s, %s at %d", o.Kind, o.Value, o.ExpectedVersion, o.Outcome, o.Result, o.Version)
	},
	DescribeState: func(state any) string { return fmt.Sprintf("%+v", state) },
}

// checkLinearizable checks that the operations on each register are linearizable.
func checkLinearizable(e *RunRecord) []Violation {
	return findLinearization(e, model, []history.Kind{history.Read, history.Write, history.CompareAndSet}, func(o *history.Op) string { return o.Path })
}

// findLinearization searches, for each object, for an order of its operations that explains all replies and respects
// real time. An operation with an unknown outcome may take effect at any later time.
func findLinearization(e *RunRecord, model porcupine.Model, kinds []history.Kind, object func(*history.Op) string) (found []Violation) {
	objects := make(map[string][]porcupine.Operation)
	for i := range e.Ops {
		o := &e.Ops[i]
		if !slices.Contains(kinds, o.Kind) || o.Outcome == history.NotApplied {
			continue
		}
		until := int64(o.End)
		if o.Outcome == history.Unknown {
			until = math.MaxInt64
		}
		objects[object(o)] = append(objects[object(o)], porcupine.Operation{ClientId: o.Session, Input: o,
			Call: int64(o.Start), Return: until})
	}
	for _, name := range slices.Sorted(maps.Keys(objects)) {
		switch result, info := porcupine.CheckOperationsVerbose(model, objects[name], checkTimeout); result {
		case porcupine.Illegal:
			v := proveIllegal(violationf("%s: its history is not linearizable", name), objects[name], info)
			v.WriteHTML = func(w io.Writer) error { return porcupine.Visualize(model, info, w) }
			found = append(found, v)
		case porcupine.Unknown:
			found = append(found, violationf("%s: no linearization was found within %v", name, checkTimeout))
		}
	}
	return found
}

// proveIllegal adds what Knossos reports: the first operation that the longest linearization cannot take, and that
// linearization's last write and last operation. If a read is stale, it also adds the write whose value was returned.
func proveIllegal(v Violation, all []porcupine.Operation, info porcupine.LinearizationInfo) Violation {
	var longest []porcupine.Operation
	for _, partial := range slices.Concat(info.PartialLinearizationsOperations()...) {
		if len(partial) > len(longest) {
			longest = partial
		}
	}
	var lastWrite, last, illegal *history.Op
	isLinearized := make(map[*history.Op]bool)
	writeOf := make(map[string]*history.Op)
	for _, step := range longest {
		o := step.Input.(*history.Op)
		isLinearized[o] = true
		if o.Outcome != history.Unknown { // the search appends all unanswered writes, which prove nothing
			last = o
		}
		if o.Succeeded() {
			lastWrite = o
			writeOf[o.Value] = o
		}
	}
	for _, step := range all {
		o := step.Input.(*history.Op)
		if isLinearized[o] || o.Outcome == history.Unknown {
			continue
		}
		if illegal == nil || o.End < illegal.End {
			illegal = o
		}
	}
	if illegal == nil {
		return v
	}
	return v.seenBy(illegal, writeOf[illegal.Result], lastWrite, last)
}
