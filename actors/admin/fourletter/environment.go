package fourletter

import "fmt"

func (w *Handler) conf(a *answer) {
	h := w.Host()
	a.WriteString(w.ReportedConfig().ConfCommandOutput(h.DataDirSize, h.LogDirSize))
}

func (w *Handler) dirs(a *answer) {
	h := w.Host()
	fmt.Fprintf(a, "datadir_size: %d\nlogdir_size: %d\n", h.DataDirSize, h.LogDirSize)
}

func (w *Handler) envi(a *answer) {
	a.WriteString("Environment:\n")
	for _, v := range w.Environment() {
		fmt.Fprintf(a, "%s=%s\n", v.Name, v.Value)
	}
}
