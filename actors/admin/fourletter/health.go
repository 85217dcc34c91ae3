package fourletter

import "encoding/json"

// hlth writes the ensemble's health as one line of JSON, also while the server does not serve clients.
func (w *Handler) hlth(a *response) {
	if err := json.NewEncoder(a).Encode(w.Health(a.tree)); err != nil {
		a.WriteString(err.Error())
	}
}
