package production

import (
	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/stuck"
	"troupe/bench/servers/alarms"
)

// The procedures of the operator in the workload "production".
const (
	ReplaceMember      chaos.Fault = "replace-member"
	Scale              chaos.Fault = "scale"
	RotateCredentials  chaos.Fault = "rotate-credentials"
	TransferLeadership chaos.Fault = "transfer-leadership"
	SafeStop           chaos.Fault = "safe-stop"
	RollBack           chaos.Fault = "roll-back"
	Repair             chaos.Fault = "repair"
	UndoDeletion       chaos.Fault = "undo-deletion"
	RestoreDrill       chaos.Fault = "restore-drill"
	Restore            chaos.Fault = "restore"
	FailOver           chaos.Fault = "fail-over"
	BulkLoad           chaos.Fault = "bulk-load"
	RepairRunning      chaos.Fault = "repair-running"
	Diagnose           chaos.Fault = "diagnose"
	EndSession         chaos.Fault = "end-session"
)

var faults = []chaos.Registration{
	{Fault: ReplaceMember, Description: "production: a follower is replaced by a spare machine, and then by its own machine with an empty disk"},
	{Fault: Scale, Description: "production: one or two servers are added, and removed again"},
	{Fault: RotateCredentials, Description: "production: the quorum secret or the CA is rotated, with troupe reload"},
	{Fault: TransferLeadership, Description: "production: leadership is transferred to a follower"},
	{Fault: SafeStop, Description: "production: during a fault, a server is stopped if health says that this is safe"},
	{Fault: RollBack, Description: "production: some or all servers are rolled back, and upgraded again (needs --previous)"},
	{Fault: Repair, Description: "production: a follower loses a file of its log, and troupe repair is run"},
	{Fault: UndoDeletion, Description: "production: a deleted subtree is restored from a log or from the backup"},
	{Fault: RestoreDrill, Description: "production: a random point of the backup is restored on a spare machine"},
	{Fault: Restore, Description: "production: all servers are stopped, and restored to a random point of the backup; sometimes the restore is undone"},
	{Fault: FailOver, Description: "production: the standby site takes over from the backup; the next failover goes back"},
	{Fault: BulkLoad, Description: "production: a client writes up to 48 MiB of the largest legal values, and a large multi"},
	{Fault: RepairRunning, Description: "production: a running server's file or data directory is damaged or deleted, and troupe repair is run"},
	{Fault: Diagnose, Description: "production: the diagnostic commands, the web console and the probes are used, and the backup is verified"},
	{Fault: EndSession, Description: "production: a client's session is ended with troupe sessions --end"},
}

func init() {
	for _, f := range faults {
		f.Workloads = []string{Name}
		f.IsProcedure = true
		chaos.Register(f)
	}
}

// alarmsOf returns the alarms that a fault or procedure explains on the servers that it hits. None explains a split brain,
// lost writes or a digest mismatch, since none causes one.
func alarmsOf(f chaos.Fault) []string {
	switch f {
	case chaos.PauseLeader, chaos.PauseFollower, chaos.PauseAll:
		return alarms.OfStall
	case chaos.DiskSlow, chaos.DelayActor:
		return alarms.OfStuck
	case chaos.DiskFull, chaos.DiskError, chaos.LoseUnsynced, chaos.TruncateFollowerWAL, chaos.CorruptFollowerWAL, Repair, RepairRunning:
		return alarms.OfDiskFault
	case chaos.PanicActor:
		return alarms.OfPanic
	}
	return stuck.AlarmsOf(f)
}
