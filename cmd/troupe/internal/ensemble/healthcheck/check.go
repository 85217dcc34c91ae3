// Package healthcheck decides whether an ensemble is healthy, and whether one of its servers can be stopped. It completes
// the servers' own report with what only the command can see.
package healthcheck

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/members"
	"troupe/cmd/troupe/internal/migration/retire"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

// Result is the output of 'troupe ensemble health --json'.
type Result struct {
	output.Result
	health.Report
	SafeToStop *bool `json:"safe_to_stop,omitempty"`

	Err       error         `json:"-"` // the error that Result describes
	CanStopID wire.ServerID `json:"-"` // the server that SafeToStop is about
}

// Await polls until the ensemble is healthy or, with --can-stop, until that server is safe to stop. It checks at
// least once, and gives up after the wait duration.
func Await(ctx context.Context, t *target.Target, canStop string, wait time.Duration) Result {
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		r := checkHealth(ctx, t, canStop)
		if r.OK || ctxtime.Sleep(waiting, target.PollInterval) != nil {
			revealHosts(ctx, t, &r.Report)
			return r
		}
	}
}

func checkHealth(ctx context.Context, t *target.Target, canStop string) (r Result) {
	self, report, err := reportOfTroupe(ctx, t)
	if t.Config != nil {
		report.Problems, report.Warnings = WithFileKeyNames(t.Config, report.Problems), WithFileKeyNames(t.Config, report.Warnings)
	}
	if err == nil && runsWithoutBeingAdded(t, report) {
		report.Status, report.NonMembers = health.Degraded, append(report.NonMembers, t.Config.MyID)
		report.Problems = append(report.Problems, fmt.Sprintf("server %d is running, but is not a member of the ensemble: see 'troupe status'", t.Config.MyID))
	}
	if err == nil && report.FollowsZooKeeper {
		members.ProbeMigration(ctx, t.ProbeTLS(), &report)
	}
	r.Report, r.CanStopID = report, self
	if id, notSelf := strconv.ParseInt(canStop, 10, 64); notSelf == nil {
		r.CanStopID = wire.ServerID(id)
	} else if report.Standalone {
		r.CanStopID = report.ReportedBy
	}
	switch {
	case err != nil:
		r.Report = health.Assess(health.View{Self: wire.Nobody, Leader: wire.Nobody, LeaderlessReason: err.Error()})
		r.Err = err
		if output.CodeOf(err) == output.Failed {
			r.Err = output.WithCode(output.Unreachable, err)
		}
	case canStop != "" && r.CanStopID == wire.Nobody:
		r.Err = output.Errorf(output.PreconditionFailed, "cannot determine the server id for --can-stop self: pass the id instead, as in --can-stop 2")
	case canStop != "" && r.CanStopID == self:
		r.Err = output.WithCode(output.PreconditionFailed, report.CanStopSelf(self))
	case canStop != "":
		r.Err = output.WithCode(output.PreconditionFailed, report.CanStop(r.CanStopID))
	case report.Status == health.Degraded:
		r.Err = output.Errorf(output.Degraded, "the ensemble is degraded")
	case report.Status == health.Unavailable:
		r.Err = output.Errorf(output.Unavailable, "the ensemble is unavailable")
	}
	r.Result = output.ResultOf(r.Err)
	if canStop != "" {
		r.SafeToStop = new(r.OK)
	}
	return r
}

// reportOfTroupe is like Report, but does not take a ZooKeeper that has returned after a migration for one of the servers.
func reportOfTroupe(ctx context.Context, t *target.Target) (wire.ServerID, health.Report, error) {
	if t.Config == nil {
		return Report(ctx, t)
	}
	if err := retire.CheckClientPorts(ctx, t.Config); err != nil {
		return wire.Nobody, health.Report{}, err
	}
	self, r, err := Report(ctx, t)
	if err == nil {
		retire.CompleteReport(ctx, t.Config, &r)
	}
	if err != nil || r.Status == health.Healthy {
		return self, r, err
	}
	var problems []string
	returned := retire.ReturnedMembers(ctx, t.Config)
	for _, id := range returned {
		problems = append(problems, retire.DescribeReturned(t.Config, id))
	}
	if slices.Contains(returned, r.LeaderID) { // the report is that of the old ensemble
		return self, health.Report{}, output.Errorf(output.Unavailable, "%s", strings.Join(problems, ". "))
	}
	r.Problems = append(r.Problems, problems...)
	return self, r, nil
}

// runsWithoutBeingAdded reports whether the server of the zoo.cfg is running, although a serving ensemble does not know it.
func runsWithoutBeingAdded(t *target.Target, r health.Report) bool {
	if t.Config == nil || !t.Config.Ensemble() || t.Config.Gather.Enabled() || r.Status == health.Unavailable || slices.Contains(r.NonMembers, t.Config.MyID) {
		return false
	}
	_, member := r.Member(t.Config.MyID)
	_, running, err := datadir.LockHolder(t.Config.DataDir)
	return !member && running && err == nil
}

// WithFileKeyNames rewrites messages to use the key names of cfg's file format, ZooKeeper's or ClickHouse Keeper's. See
// config.Config.WithFileKeyNames.
func WithFileKeyNames(cfg *config.Config, messages []string) []string {
	all := make([]string, len(messages))
	for i, m := range messages {
		all[i] = cfg.WithFileKeyNames(m)
	}
	return all
}
