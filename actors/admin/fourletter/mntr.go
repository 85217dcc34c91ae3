package fourletter

import (
	"fmt"

	"troupe/actors/admin/monitor"
)

func (w *Handler) mntr(a *response) {
	tree := a.tree
	if w.RedactsWords() || w.Config.Grants != nil {
		tree = tree.WithoutNamespaces()
	}
	w.WriteMntr(tree, func(name string, value any) {
		if v, ok := value.(float64); ok {
			value = monitor.FormatDecimal(v)
		}
		fmt.Fprintf(a, "zk_%s\t%v\n", name, value)
	})
}
