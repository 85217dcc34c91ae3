package fourletter

import (
	"fmt"
	"strings"
)

func (w *Handler) conf(a *response) {
	h := w.Host()
	text := w.ReportedConfig().ConfCommandOutput(h.DataDirSize, h.LogDirSize)
	if !w.RedactsWords() {
		a.WriteString(text)
		return
	}
	text, _, _ = strings.Cut(text, "membership:")
	for line := range strings.Lines(text) {
		if _, value, _ := strings.Cut(line, "="); isNumber(value) { // the others are directories and addresses
			a.WriteString(line)
		}
	}
}

func isNumber(value string) bool { return strings.Trim(value, "-0123456789\n") == "" }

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
