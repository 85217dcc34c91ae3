package fourletter

import "encoding/json"

// hlth writes the ensemble's health as one line of JSON, also while the server does not serve clients.
func (w *Handler) hlth(a *response) {
	report := w.Health()
	if w.RedactsWords() {
		report = report.WithoutAddresses()
	}
	if err := json.NewEncoder(a).Encode(report); err != nil {
		a.WriteString(err.Error())
	}
}
