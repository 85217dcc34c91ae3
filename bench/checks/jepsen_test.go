//go:build integration

package checks

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"troupe/bench/internal/history"

	"github.com/anishathalye/porcupine"
)

// token matches a token of EDN, Clojure's data format, in which commas count as whitespace.
var token = regexp.MustCompile(`[][{}]|"[^"]*"|[^][{}", \n]+`)

// readEDN reads values until a bracket is closed: maps, vectors, strings, keywords (with their colon), integers and
// nil.
func readEDN(t *testing.T, tokens *[]string) (all []any) {
	t.Helper()
	for len(*tokens) > 0 {
		next := (*tokens)[0]
		*tokens = (*tokens)[1:]
		switch next[0] {
		case ']', '}':
			return all
		case '[':
			all = append(all, readEDN(t, tokens))
		case '{':
			m, inside := make(map[string]any), readEDN(t, tokens)
			for pair := range slices.Chunk(inside, 2) {
				m[pair[0].(string)] = pair[1]
			}
			all = append(all, m)
		case '"', ':':
			all = append(all, next)
		case 'n':
			all = append(all, nil)
		default:
			n, err := strconv.Atoi(next)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, n)
		}
	}
	return all
}

// operations parses an exported history and enforces Jepsen's rules: a process has at most one operation in flight, and
// none after an operation with an unknown outcome.
func operations(t *testing.T, e *RunRecord, file string) (ops []porcupine.Operation) {
	t.Helper()
	var text strings.Builder
	if err := JepsenHistoryWriters(e.Ops)[file](&text); err != nil {
		t.Fatal(err)
	}
	tokens := token.FindAllString(text.String(), -1)
	began, crashed := make(map[int]map[string]any), make(map[int]bool)
	for i, read := range readEDN(t, &tokens) {
		e := read.(map[string]any)
		p, kind, first := e[":process"].(int), e[":type"], began[e[":process"].(int)]
		if e[":index"] != i || crashed[p] || (kind == ":invoke") != (first == nil) {
			t.Fatalf("%s, line %d: got %v after %v, want each process to alternate between invocation and completion", file, i+1, e, first)
		}
		if kind == ":invoke" {
			began[p] = e
			continue
		}
		delete(began, p)
		o := porcupine.Operation{ClientId: p, Input: e, Call: int64(first[":index"].(int)), Return: int64(i)}
		crashed[p] = kind == ":info"
		if crashed[p] {
			o.Return = math.MaxInt64
		}
		if kind != ":fail" {
			ops = append(ops, o)
		}
	}
	return ops
}

// casRegister and listAppend reimplement the models of Jepsen's checkers Knossos and Elle, for the exported histories.
var casRegister = porcupine.Model{
	Init: func() any { return any(nil) },
	Step: func(state, input, _ any) (bool, any) {
		e := input.(map[string]any)
		switch value := e[":value"]; e[":f"] {
		case ":read":
			return state == value, state
		case ":write":
			return true, value
		default:
			if pair := value.([]any); state == pair[0] {
				return true, pair[1]
			}
			return e[":type"] == ":info", state
		}
	},
}

var listAppend = porcupine.Model{
	Init:  func() any { return map[string]string{} },
	Equal: func(a, b any) bool { return maps.Equal(a.(map[string]string), b.(map[string]string)) },
	Step: func(state, input, _ any) (bool, any) {
		e, lists := input.(map[string]any), maps.Clone(state.(map[string]string))
		for _, part := range e[":value"].([]any) {
			p := part.([]any)
			name := p[1].(string)
			if p[0] == ":append" {
				lists[name] += fmt.Sprint(p[2])
			} else if read, known := p[2].([]any); known && fmt.Sprint(read...) != lists[name] {
				return false, state
			}
		}
		return true, lists
	},
}

// TestJepsenFiles_ExportedHistoriesParseAndGiveSameVerdict: the exported histories are valid input for Jepsen's
// checkers, and pass or fail just as the recorded run does.
func TestJepsenFiles_ExportedHistoriesParseAndGiveSameVerdict(t *testing.T) {
	for _, c := range []struct {
		spoil            func(*RunRecord)
		registers, lists bool
	}{
		{func(*RunRecord) {}, true, true},
		{func(e *RunRecord) { e.Ops[6].Result = "x" }, false, true},
		{func(e *RunRecord) { e.Ops[4].Outcome = history.Succeeded }, false, true},
		{onOp("gather", func(o *history.Op) { o.Result = "[] []" }), true, false},
		{onOp("last gather", func(o *history.Op) { o.Result = `["a","c"] []` }), true, false},
	} {
		e := correctRun()
		c.spoil(e)
		if r := operations(t, e, "registers/r.edn"); len(r) < 6 || porcupine.CheckOperations(casRegister, r) != c.registers {
			t.Errorf("%d operations on the register, want them to be right: %t\n%v", len(r), c.registers, r)
		}
		if l := operations(t, e, "lists.edn"); len(l) != 5 || porcupine.CheckOperations(listAppend, l) != c.lists {
			t.Errorf("%d transactions, want them to be right: %t\n%v", len(l), c.lists, l)
		}
	}
}
