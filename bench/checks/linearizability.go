package checks

import (
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"troupe/bench/clients/history"
	"troupe/wire"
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
			found = append(found, Violation{Description: name + ": its history is not linearizable",
				WriteHTML: func(w io.Writer) error { return porcupine.Visualize(model, info, w) }})
		case porcupine.Unknown:
			found = append(found, Violation{Description: fmt.Sprintf("%s: no linearization was found within %v", name, checkTimeout)})
		}
	}
	return found
}

// checkMonotonicReads checks that reads are monotonic. A session must never read an older version of a register than it has read
// or written before, nor a value that was overwritten before the newest zxid that the session has seen.
func checkMonotonicReads(e *RunRecord) (found []Violation) {
	written := make(map[string][]wire.Zxid)
	for i := range e.Ops {
		if o := &e.Ops[i]; slices.Contains(history.RegisterOpKinds, o.Kind) && o.IsWrite() && o.Outcome == history.Succeeded {
			written[o.Path] = append(written[o.Path], o.Zxid)
		}
	}
	for _, zxids := range written {
		slices.Sort(zxids)
	}
	type view struct {
		session int
		path    string
	}
	versions := make(map[view]int32)
	newest := make(map[int]wire.Zxid)
	for _, o := range sortedByStart(e.Ops) { // sessions that use registers have one operation at a time
		if o.Outcome != history.Succeeded {
			continue
		}
		if slices.Contains(history.RegisterOpKinds, o.Kind) {
			v := view{o.Session, o.Path}
			if o.Version < versions[v] {
				found = append(found, Violation{Description: fmt.Sprintf("session %d sees %s at version %d after %d (%s at %v)",
					o.Session, o.Path, o.Version, versions[v], o.Kind, o.Start)})
			}
			versions[v] = max(versions[v], o.Version)
			zxids := written[o.Path]
			if i, _ := slices.BinarySearch(zxids, o.Zxid+1); i < len(zxids) && zxids[i] <= newest[o.Session] {
				found = append(found,
					Violation{Description: fmt.Sprintf("session %d read %s as of zxid %v (%s at %v), although it had seen zxid %v and the znode was written at %v",
						o.Session, o.Path, o.Zxid, o.Kind, o.Start, newest[o.Session], zxids[i])})
			}
		}
		newest[o.Session] = max(newest[o.Session], o.Zxid)
	}
	return found
}
