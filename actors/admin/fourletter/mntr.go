package fourletter

import (
	"fmt"

	"troupe/actors/admin/monitor"
)

func (w *Handler) mntr(a *response) {
	w.WriteMntr(a.tree, func(name string, value any) {
		if v, ok := value.(float64); ok {
			value = monitor.FormatDecimal(v)
		}
		fmt.Fprintf(a, "zk_%s\t%v\n", name, value)
	})
}
