// Package repair looks after a server's data files. The root actor runs one of two tasks at a time, in a goroutine:
//
//	Watch   while the replica runs: scrub the files, publish their condition, and rewrite them from memory (rewrite.go)
//	Repair  after recovery has failed: rebuild the files from what can be read, or copy the data from a healthy quorum
//
// Repair and 'troupe repair' share type Damage, which drives the decision of package cluster/repair.
package repair

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/health"
	"troupe/cluster/quorum"
	rules "troupe/cluster/repair"
	"troupe/persistence"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

const (
	healthPollInterval = 500 * time.Millisecond // interval at which the peers' health is polled
	logInterval        = 30 * time.Second       // interval at which a repeated reason for waiting is logged
	// Damage within relapseWindow of a repair may be of a kind that a local rebuild does not cure.
	relapseWindow = time.Minute
)

// Repairer watches and repairs a server's files.
type Repairer struct {
	Config  *config.Config
	Peers   PeerClient // nil for a standalone server
	State   *state.Server
	Metrics *metrics.Registry
	Log     zerolog.Logger
	Events  *event.Bus
	// LogWait returns how long the WAL's actor has been handling its current message.
	LogWait func() time.Duration
	// FilesUnusable is kept true while the files are damaged or gone, so that memory has the only copy of the data.
	FilesUnusable *atomic.Bool

	awaitingRepair atomic.Pointer[rules.LocalData] // set while Repair waits
}

// LoadRepairHistory reads the times of earlier automatic repairs from disk, and sets the repair metrics.
func (r *Repairer) LoadRepairHistory() {
	times, err := persistence.RepairTimes(r.Config.DataDir)
	if err != nil {
		event.RepairHistoryUnreadable.Emit(r.Events, r.Log).Err(err).Msg("cannot read the history of automatic repairs")
	}
	r.Metrics.Disk.Repairs.Store(int64(len(times)))
	if len(times) > 0 {
		r.State.LastRepair.Store(times[len(times)-1].Unix())
	}
}

// Repair repairs the files on which recovery has failed, as soon as that is safe, and then returns nil. It also returns
// nil once an operator has repaired them. The files must be closed, and CheckRepairable must allow the repair.
func (r *Repairer) Repair(ctx context.Context, found error) error {
	finding := DescribeDamage(found)
	r.publish(peermsg.DiskDamaged, health.Reason{})
	r.State.SetRole(state.RoleNone)
	r.State.SetUnavailableReason(reason.DiskDamaged.New(finding, "it is checking what can be recovered"))
	event.DiskDamaged.Emit(r.Events, r.Log).Str("damage", finding).
		Msg("data files are damaged; this server does not vote or serve until it has repaired them")
	d, err := Inspect(r.Config, found)
	if err != nil {
		return errors.Join(found, err)
	}
	if HasPeers(r.Config) && time.Since(time.Unix(r.State.LastRepair.Load(), 0)).Abs() < relapseWindow {
		d.Local.NeedsOperator = true
	}
	r.awaitingRepair.Store(&d.Local)
	defer r.awaitingRepair.Store(nil)
	logged := ""
	loggedAt := time.Time{}
	for !d.plan.Outdated() {
		decision := d.Decide(ctx, r.Peers, rules.Automatic)
		why := "another process is using the files"
		if decision.Action == rules.Wait {
			why = d.Explain(decision)
		} else if err := r.apply(d, decision, finding); !errors.Is(err, persistence.ErrInUse) {
			return err
		}
		status := reason.DiskDamaged.New(finding, why)
		r.State.SetUnavailableReason(status)
		if why != logged || time.Since(loggedAt) > logInterval {
			logged = why
			loggedAt = time.Now()
			event.DiskRepairWaiting.Emit(r.Events, r.Log).Str("reason", status.Text).Msg("this server has damaged data, and cannot repair itself yet")
		}
		if err := ctxtime.Sleep(ctx, healthPollInterval); err != nil {
			return err
		}
	}
	// The command records the event itself, because it knows who has run it.
	r.Log.Info().Str("code", event.DiskRepairedByOperator.Code).Msg("'troupe repair' has replaced this server's damaged data")
	r.publish(peermsg.DiskOK, health.Reason{})
	return persistence.AwaitRepair(r.Config.DataDir)
}

func (r *Repairer) apply(d *Damage, decision rules.Decision, finding string) error {
	dir, err := d.Apply(decision, rules.Automatic)
	if err != nil {
		return fmt.Errorf("%s; the automatic repair failed: %w", finding, err)
	}
	r.LoadRepairHistory()
	r.publish(peermsg.DiskOK, health.Reason{})
	source := "peers"
	if decision.Action == rules.Rebuild {
		source = "files"
	}
	event.Event{Type: event.DiskRepair, Detail: "from " + source}.Emit(r.Events, r.Log).
		Str("damage", finding).Str("source", source).Str("quarantine", dir).
		Str("confirmed_by", quorum.JoinIDs(decision.Healthy, " ")).Int64("repairs", r.Metrics.Disk.Repairs.Load()).
		Msg("automatic repair: the damaged files are quarantined, and the data are recovered from the given source; check this server's disk")
	if decision.Redundant { // makes room for the leader's snapshot if the disk is short of space
		r.trimQuarantine(d.Local.ClusterID)
	}
	return nil
}

// trimQuarantine removes the expired quarantine directories that have data of the given cluster.
func (r *Repairer) trimQuarantine(clusterID string) {
	removed, err := persistence.TrimQuarantine(r.Config.DataDir, r.Config.DataLogDir, clusterID, time.Now())
	if err != nil {
		event.QuarantineNotRemoved.Emit(r.Events, r.Log).Err(err).Msg("cannot remove quarantined data")
	} else if len(removed) > 0 {
		event.QuarantineRemoved.Emit(r.Events, r.Log).Strs("directories", removed).
			Msg("removed quarantined copies of damaged data, because they have expired or the disk is low on space")
	}
}
