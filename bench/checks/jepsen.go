package checks

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"troupe/bench/internal/history"
)

// This file exports a run's history as EDN for Jepsen's checkers: the list-append transactions for Elle, and the
// operations on each register for Knossos.

// event is the beginning or the end of an operation.
type event struct {
	at           time.Duration
	isCompletion bool
	op           *history.Op
	process      int
	expected     string // for a compare-and-set: the expected value
}

// order sorts events by time. At equal times, invocations precede completions, so that the operations count as
// concurrent.
func (e *event) order() time.Duration {
	if e.isCompletion {
		return 2*e.at + 1
	}
	return 2 * e.at
}

// events returns the invocations and completions of operations of some kinds, in time order. As Jepsen's checkers
// require, a process ends after an operation with an unknown outcome, and its session continues as a new process.
func events(ops []history.Op, kinds []history.Kind) (all []event) {
	type state struct {
		path    string
		version int32
	}
	values := make(map[state]string)
	for i := range ops {
		if o := &ops[i]; o.Outcome == history.Succeeded && slices.Contains(history.RegisterOpKinds, o.Kind) {
			values[state{o.Path, o.Version}] = cmp.Or(o.Value, o.Result)
		}
	}
	process, last, next := make(map[int]int), make(map[int]time.Duration), 0
	for i := range ops {
		o := &ops[i]
		if !slices.Contains(kinds, o.Kind) {
			continue
		}
		p, known := process[o.Session]
		if !known {
			p = next
			next++
			process[o.Session] = p
		}
		start, was := max(o.Start, last[p]+1), values[state{o.Path, o.ExpectedVersion}]
		all = append(all, event{start, false, o, p, was}, event{max(o.End, start+1), true, o, p, was})
		last[p] = all[len(all)-1].at
		if o.Outcome == history.Unknown {
			delete(process, o.Session)
		}
	}
	slices.SortStableFunc(all, func(a, b event) int { return cmp.Compare(a.order(), b.order()) })
	return all
}

// jepsenTypes maps an operation's outcome to the :type of its completion event in a Jepsen history.
var jepsenTypes = map[history.Outcome]string{history.Succeeded: "ok", history.Refused: "fail", history.NotApplied: "fail", history.Unknown: "info"}

// writeEvents writes each event as an EDN map. The callback formats the event's :f and :value fields.
func writeEvents(w io.Writer, all []event, what func(*event) string) error {
	for i := range all {
		e, kind := &all[i], "invoke"
		if e.isCompletion {
			kind = jepsenTypes[e.op.Outcome]
		}
		if _, err := fmt.Fprintf(w, "{:index %d, :time %d, :process %d, :type :%s, %s}\n", i, e.at, e.process, kind, what(e)); err != nil {
			return err
		}
	}
	return nil
}

// formatForElle formats a transaction for Elle's list-append model. The reads of an append transaction are included, because the
// append succeeds only if the lists that it read are unchanged.
func formatForElle(e *event) string {
	var reads, writes []string
	got := strings.Fields(e.op.Result)
	for i, path := range strings.Fields(e.op.Path) {
		name, list := strings.TrimPrefix(path, history.Root+"/"), "nil"
		if e.isCompletion && e.op.Outcome == history.Succeeded && i < len(got) {
			list = got[i]
		}
		reads = append(reads, fmt.Sprintf("[:r %q %s]", name, list))
		if e.op.Kind == history.ListAppend {
			writes = append(writes, fmt.Sprintf("[:append %q %q]", name, e.op.Value))
		}
	}
	return fmt.Sprintf(":f :txn, :value [%s]", strings.Join(append(reads, writes...), " "))
}

// formatForKnossos formats an operation for Knossos's cas-register model.
func formatForKnossos(e *event) string {
	switch o := e.op; {
	case o.Kind == history.Write:
		return fmt.Sprintf(":f :write, :value %q", o.Value)
	case o.Kind == history.CompareAndSet:
		return fmt.Sprintf(":f :cas, :value [%s %q]", ednValue(e.expected), o.Value)
	case e.isCompletion && o.Outcome == history.Succeeded:
		return ":f :read, :value " + ednValue(o.Result)
	}
	return ":f :read, :value nil"
}

// ednValue formats a register's value as EDN: a quoted string, or nil if the register was never written.
func ednValue(value string) string {
	if value == "" {
		return "nil"
	}
	return fmt.Sprintf("%q", value)
}

// JepsenHistoryWriters maps the name of each input file of Jepsen's checkers to a function that writes it. The files are
// lists.edn and, in the directory registers, one for each register.
func JepsenHistoryWriters(ops []history.Op) map[string]func(io.Writer) error {
	files := map[string]func(io.Writer) error{
		"lists.edn": func(w io.Writer) error {
			return writeEvents(w, events(ops, []history.Kind{history.ReadLists, history.ListAppend}), formatForElle)
		},
	}
	registers := make(map[string][]event)
	for _, e := range events(ops, []history.Kind{history.Read, history.Write, history.CompareAndSet}) {
		registers[e.op.Path] = append(registers[e.op.Path], e)
	}
	for register, all := range registers {
		files["registers/"+path.Base(register)+".edn"] = func(w io.Writer) error { return writeEvents(w, all, formatForKnossos) }
	}
	return files
}
