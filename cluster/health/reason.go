package health

// Reason says why a server is unavailable, or warns of a condition while it serves. Package reason has the catalogue.
// The zero value means that there is nothing to report.
type Reason struct {
	Code string // stable, for scripts and alerts
	Text string // the cause and the remedy, for people
}

// Error returns the text, so that a Reason keeps its code when it is passed on as an error.
func (r Reason) Error() string { return r.Text }
