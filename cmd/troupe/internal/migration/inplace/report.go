package inplace

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
)

// Stage says how far the migration of a machine is.
type Stage string

// The stages of a machine.
const (
	ToDo      Stage = "to do"     // ZooKeeper serves the clients
	Prepared  Stage = "prepared"  // the same, until it restarts; known only of this machine
	NotReady  Stage = "not ready" // a server is down or is starting
	Done      Stage = "done"      // Troupe serves the clients, and ZooKeeper is in its ensemble
	TakenOver Stage = "taken over"
)

// Machine is the state of one member's machine.
type Machine struct {
	ID      wire.ServerID `json:"id"`
	Host    string        `json:"host"`
	IsLocal bool          `json:"local"`
	Stage   Stage         `json:"stage"`
	OldMode string        `json:"zookeeper_mode,omitempty"` // "" if ZooKeeper does not serve
	Problem string        `json:"problem,omitempty"`        // why it is not ready, with the remedy
}

func (m Machine) leads() bool { return m.OldMode == "leader" }

func (m Machine) String() string { return fmt.Sprintf("%s (server %d)", m.Host, m.ID) }

// Report is the state of a migration.
type Report struct {
	Machines []Machine `json:"machines"`
	Problems []string  `json:"problems,omitempty"` // why it is not safe to go on
	Next     string    `json:"next,omitempty"`     // where to do what, if it is safe
}

// newReport decides on the next step. Only one machine may be between its two servers, and the leader goes last, so that
// there is one election, among servers that have the new settings.
func newReport(machines []Machine, c commands) *Report {
	r := &Report{Machines: machines}
	if r.Has(TakenOver) {
		r.Next = "on each machine, unless that is done: " + c.retireOld
		return r
	}
	var remaining []Machine
	for _, m := range machines {
		switch m.Stage {
		case NotReady:
			r.Problems = append(r.Problems, fmt.Sprintf("%v: %s", m, m.Problem))
		case ToDo, Prepared:
			remaining = append(remaining, m)
		}
	}
	switch {
	case len(r.Problems) > 0:
	case !slices.ContainsFunc(machines, Machine.leads):
		r.Problems = []string{"the old ensemble has no leader: wait for its election"}
	case len(remaining) == 0:
		r.Next = "on any machine: " + c.cutover
	default:
		next := slices.MinFunc(remaining, func(a, b Machine) int { return cmp.Compare(a.turn(), b.turn()) })
		r.Next = fmt.Sprintf("on %v: %s", next, c.prepare)
		if next.Stage == Prepared {
			r.Next = fmt.Sprintf("on %v: %s", next, c.switchServers)
		}
	}
	return r
}

// turn orders the remaining machines.
func (m Machine) turn() int {
	switch {
	case m.leads():
		return 2
	case m.IsLocal:
		return 0
	}
	return 1
}

// Has reports whether any machine is at one of the stages.
func (r *Report) Has(stages ...Stage) bool {
	return slices.ContainsFunc(r.Machines, func(m Machine) bool { return slices.Contains(stages, m.Stage) })
}

// Local returns the machine on which the command runs.
func (r *Report) Local() Machine {
	return r.Machines[slices.IndexFunc(r.Machines, func(m Machine) bool { return m.IsLocal })]
}

// Print prints the machines and the next step. It returns an error if it is not safe to go on.
func (r *Report) Print(out io.Writer) error {
	var table output.Table
	table.Add("SERVER", "HOST", "ZOOKEEPER", "STAGE")
	for _, m := range r.Machines {
		table.Add(m.ID, m.Host, cmp.Or(m.OldMode, "-"), m.Stage)
	}
	if err := table.Print(out); err != nil {
		return err
	}
	if len(r.Problems) > 0 {
		return refusal("it is not safe to go on", r.Problems)
	}
	if slices.ContainsFunc(r.Machines, func(m Machine) bool { return m.OldMode == apache.ModeHidden }) {
		fmt.Fprintf(out, "Warning: a ZooKeeper that is only %q cannot be asked for its mode from here: check in its log that it has joined the ensemble.\n", apache.ModeHidden)
	}
	isWaiting := func(m Machine) bool { return !m.IsLocal && m.Stage == ToDo }
	if local := r.Local(); local.leads() && local.Stage == Prepared && slices.ContainsFunc(r.Machines, isWaiting) {
		fmt.Fprintln(out, "This machine has the leader: restart it last.")
	}
	fmt.Fprintf(out, "It is safe to go on. Next, %s\n", r.Next)
	return nil
}
