package chaos

import (
	"context"

	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
)

// ProductionRunner is like Run for the workload "production". Package production implements it, and imports this one.
type ProductionRunner func(context.Context, Options) (*ProductionReport, error)

// Sites are the machines of the workload "production", which writes the servers' files itself.
type Sites interface {
	// Hosts returns the number of machines of all sites.
	Hosts() int
	Configure(machine int, spec *servers.ServerSpec)
	InstallSites(*mesh.Ensemble, mesh.Spec) error
	CloseSites() error
}

// The procedures of the operator in the workload "production".
const (
	ReplaceMember      Fault = "replace-member"
	Scale              Fault = "scale"
	RotateCredentials  Fault = "rotate-credentials"
	TransferLeadership Fault = "transfer-leadership"
	SafeStop           Fault = "safe-stop"
	RollBack           Fault = "roll-back"
	Repair             Fault = "repair"
	UndoDeletion       Fault = "undo-deletion"
	RestoreDrill       Fault = "restore-drill"
	Restore            Fault = "restore"
	FailOver           Fault = "fail-over"
	BulkLoad           Fault = "bulk-load"
	RepairRunning      Fault = "repair-running"
	Diagnose           Fault = "diagnose"
	EndSession         Fault = "end-session"
)

// IsProcedure reports whether an operator performs the step.
func (f Fault) IsProcedure() bool { return f.info().has(traitProcedure) }

// IsStuck reports whether the fault brings its own clients and checks: see RunStuckStep.
func (f Fault) IsStuck() bool { return f.info().has(traitStuck) }
