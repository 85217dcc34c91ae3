package chaos

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Omission names the faults, or other things, that a run has not tested for one reason.
type Omission struct {
	Names  []string `json:"names"`
	Reason string   `json:"reason"`
}

// omissions qualify a run's verdict.
type omissions []Omission

// Add records the first reason for each name. It does nothing on nil.
func (o *omissions) Add(name string, reason error) {
	if o == nil || slices.ContainsFunc(*o, func(known Omission) bool { return slices.Contains(known.Names, name) }) {
		return
	}
	if i := slices.IndexFunc(*o, func(known Omission) bool { return known.Reason == reason.Error() }); i >= 0 {
		(*o)[i].Names = append((*o)[i].Names, name)
	} else {
		*o = append(*o, Omission{Names: []string{name}, Reason: reason.Error()})
	}
}

func (o omissions) write(w io.Writer) error {
	if len(o) == 0 {
		return nil
	}
	var text strings.Builder
	text.WriteString("\n")
	for _, omission := range o {
		fmt.Fprintf(&text, "left out: %s: %s\n", strings.Join(omission.Names, ", "), omission.Reason)
	}
	_, err := io.WriteString(w, text.String())
	return err
}

// injectableFaults returns o.Faults without those that cannot be injected in this run, and notes why each is left out.
// If the user has named the faults explicitly, such a fault is an error instead.
func (o *Options) injectableFaults(check func(*Options, Fault) error) (faults []Fault, err error) {
	for _, f := range o.Faults {
		switch err := check(o, f); {
		case err == nil:
			faults = append(faults, f)
		case o.faultsNamed:
			return nil, fmt.Errorf("fault %s: %w", f, err)
		default:
			o.LeftOut.Add(string(f), err)
		}
	}
	return faults, nil
}

// noteUnusedFaults notes the faults that a finished run has not injected, except those that the user has excluded.
func (o *Options) noteUnusedFaults(d *Document) {
	for _, f := range AllFaultNames(o.Workload) {
		switch {
		case slices.ContainsFunc(d.events, func(e FaultEvent) bool { return e.Fault == f || e.ConcurrentFault == f }):
		case d.application != nil && slices.Contains(d.application.missed, f):
			o.LeftOut.Add(string(f), errors.New("the command had no session or no write to hit"))
		case slices.Contains(o.Faults, f):
			o.LeftOut.Add(string(f), errors.New("not reached before the run ended"))
		case !o.faultsNamed:
			o.LeftOut.Add(string(f), errors.New("not among the defaults; see --faults"))
		}
	}
}
