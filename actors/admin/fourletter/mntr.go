package fourletter

import (
	"fmt"

	"troupe/actors/admin/monitor"
)

func (w *Handler) mntr(a *response) {
	tree := *a.tree       // other answers share it
	if w.RedactsWords() { // these are keyed by the names of top-level znodes
		tree.Quotas, tree.Reads, tree.Writes = nil, nil, nil
	}
	w.WriteMntr(&tree, func(name string, value any) {
		if v, ok := value.(float64); ok {
			value = monitor.FormatDecimal(v)
		}
		fmt.Fprintf(a, "zk_%s\t%v\n", name, value)
	})
}
