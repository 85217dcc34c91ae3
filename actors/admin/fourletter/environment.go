package fourletter

import "fmt"

func (w *Handler) conf(a *response) {
	h := w.Host()
	a.WriteString(w.ReportedConfig().ConfCommandOutput(h.DataDirSize, h.LogDirSize))
}

func (w *Handler) dirs(a *response) {
	h := w.Host()
	fmt.Fprintf(a, "datadir_size: %d\nlogdir_size: %d\n", h.DataDirSize, h.LogDirSize)
}

func (w *Handler) envi(a *response) {
	a.WriteString("Environment:\n")
	for _, v := range w.Environment() {
		fmt.Fprintf(a, "%s=%s\n", v.Name, v.Value)
	}
}
