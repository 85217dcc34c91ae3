package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"troupe/bench/checks"
	"troupe/bench/internal/report"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// FaultEvent is an injected fault. Times are in nanoseconds from the start of the run.
type FaultEvent struct {
	Fault           Fault         `json:"fault"`
	ConcurrentFault Fault         `json:"with,omitempty"` // a second fault at the same time
	AffectedServers []int         `json:"hit"`            // ids of the affected servers, starting at 1
	InjectedAt      time.Duration `json:"begun"`
	RepairedAt      time.Duration `json:"ended"`            // when the repair began
	RecoveredAt     time.Duration `json:"served"`           // when all servers served again, or when the step failed
	Failed          bool          `json:"failed,omitempty"` // the run ended in this step, and has seen no recovery
	Detail          string        `json:"detail,omitempty"` // what the fault has done
	Observed        *Observation  `json:"observed,omitempty"`
}

// Observation is what a fault that brings its own clients and checks has seen.
type Observation struct {
	Summary       string        `json:"summary"`
	LongestPause  time.Duration `json:"longestPause"` // of its writes, in nanoseconds
	HasPausedLoad bool          `json:"-"`            // the run's other sessions have sent nothing meanwhile
	Detail        any           `json:"detail"`

	Applied    []checks.Check     `json:"-"`
	Violations []checks.Violation `json:"-"`
}

// End records the end of the step, which a failure may have brought about before the repair.
func (e *FaultEvent) End(at time.Duration, failure error) {
	e.RepairedAt = cmp.Or(e.RepairedAt, at)
	e.RecoveredAt = at
	e.Failed = failure != nil
}

// AppendFault appends an event, unless its step has failed before it injected anything.
func AppendFault(events []FaultEvent, e FaultEvent) []FaultEvent {
	if e.Fault == "" {
		return events
	}
	return append(events, e)
}

// IsViolated reports whether a fault has violated one of its own checks.
func (e *FaultEvent) IsViolated() bool { return e.Observed != nil && len(e.Observed.Violations) > 0 }

func (e *FaultEvent) name() string { return StepName(e.Fault, e.ConcurrentFault) }

func (e *FaultEvent) victims() string {
	var ids []wire.ServerID
	for _, id := range slices.Sorted(slices.Values(e.AffectedServers)) {
		ids = append(ids, wire.ServerID(id))
	}
	switch {
	case len(ids) > 1:
		return "servers " + quorum.JoinIDs(ids, ", ")
	case len(ids) == 1:
		return quorum.NameServers(ids)
	case e.Fault == LongOutage:
		return "all servers"
	case e.Fault.info().has(hitsClients | hitsApplication):
		return "the clients"
	}
	return "the ensemble"
}

// effect says what the fault has done, or else what it does in general.
func (e *FaultEvent) effect() string {
	switch {
	case e.Observed != nil:
		return e.Observed.Summary
	case e.Detail != "":
		return e.Detail
	case e.ConcurrentFault != "":
		return e.Fault.info().Description + ". Also: " + e.ConcurrentFault.info().Description
	}
	return e.Fault.info().Description
}

func (e *FaultEvent) describe() string {
	return fmt.Sprintf("%s on %s, from %s to %s (%s)", e.name(), e.victims(), seconds(e.InjectedAt), seconds(e.RepairedAt), e.effect())
}

// lastFaultBefore returns the last fault that began before a time, or nil.
func lastFaultBefore(events []FaultEvent, at time.Duration) *FaultEvent {
	for i := range slices.Backward(events) {
		if events[i].InjectedAt <= at {
			return &events[i]
		}
	}
	return nil
}

// faultTable lists the faults. writeOutage is nil if the workload does not measure that.
func faultTable(events []FaultEvent, writeOutage func(*FaultEvent) time.Duration) table {
	t := table{title: "Faults", headings: []string{"time", "fault", "hits", "lasts", "no write for", "repair to recovery", "what happens"}}
	for i := range events {
		e := &events[i]
		outage := "-"
		if writeOutage != nil && !e.Fault.info().has(hitsApplication) {
			outage = milliseconds(writeOutage(e))
		}
		recovery := milliseconds(e.RecoveredAt - e.RepairedAt)
		if e.Failed {
			recovery = "not seen"
		} else if e.Fault.info().has(hitsApplication | traitProcedure) {
			recovery = "-"
		}
		t.add(seconds(e.InjectedAt), e.name(), e.victims(), seconds(e.RepairedAt-e.InjectedAt), outage, recovery, e.effect())
	}
	return t
}

func seconds(d time.Duration) string      { return fmt.Sprintf("%.1f s", d.Seconds()) }
func timestamp(d time.Duration) string    { return fmt.Sprintf("%.3f s", d.Seconds()) }
func milliseconds(d time.Duration) string { return fmt.Sprintf("%.0f ms", report.Millis(d)) }
