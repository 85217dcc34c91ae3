package checks

import (
	"fmt"
	"slices"
	"strings"

	"troupe/bench/internal/history"

	"github.com/anishathalye/porcupine"
)

// listStoreState is the state of the serializability model: the content of each list znode that is in use during one period of
// the workload.
type listStoreState [history.ConcurrentListZnodes]string

// next applies a transaction to the lists, and reports whether its recorded answer is possible.
func (s listStoreState) next(o *history.Op) (bool, listStoreState) {
	same, then := true, s
	was := strings.Fields(o.Result)
	for i, path := range strings.Fields(o.Path) {
		k := path[len(path)-1] - '0'
		same = same && i < len(was) && s[k] == was[i]
		then[k] = history.AppendToEDNList(s[k], o.Value)
	}
	switch {
	case o.Kind == history.ReadLists:
		return same, s
	case !same:
		return o.Outcome != history.Succeeded, s
	}
	return o.Outcome != history.Refused, then
}

var transactionModel = porcupine.Model{
	Init: func() any {
		return listStoreState(slices.Repeat([]string{history.EmptyEDNList}, history.ConcurrentListZnodes))
	},
	Step: func(state, input, _ any) (bool, any) { return state.(listStoreState).next(input.(*history.Op)) },
	DescribeOperation: func(input, _ any) string {
		o := input.(*history.Op)
		return fmt.Sprintf("%s %s %s: %s, %s", o.Kind, o.Path, o.Value, o.Outcome, o.Result)
	},
	DescribeState: func(state any) string { return fmt.Sprint(state) },
}

// checkSerializable checks that the list-append transactions are strictly serializable. Each period of the workload uses its
// own lists, and is checked separately.
func checkSerializable(e *RunRecord) []Violation {
	return findLinearization(e, transactionModel, []history.Kind{history.ReadLists, history.ListAppend},
		func(o *history.Op) string { path, _, _ := strings.Cut(o.Path, "-"); return path })
}
