package procedure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"troupe/actors/telemetry/event"
	"troupe/bench/chaos"
	"troupe/bench/clients"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/bench/servers"
)

// restorePlan is a restore as an operator types it, and the state that it must give.
type restorePlan struct {
	command []string
	point   production.LedgerPoint
	toEnd   bool // the command names no point, so it may give any later one
}

// planRestore chooses the end of the backup, or the time of a random acknowledged write that the backup claims to have. Like
// the manual, it makes a dry run on a machine, and names a timeline or a zxid only if that asks for one.
func (p *procedure) planRestore(machine int) (plan restorePlan, err error) {
	current, err := p.AwaitBackup(p.ctx)
	if err != nil {
		return plan, err
	}
	points := p.Ledger.Since(time.Now().Add(-production.BackupRetention / 2)) // older ones may be pruned during the procedure
	points = slices.DeleteFunc(points, func(w production.LedgerPoint) bool { return !current.Contains(w.Zxid) })
	if len(points) == 0 {
		return plan, production.Violated(production.CheckBackup, "the backup is more than %v behind", production.BackupRetention/2)
	}
	earlier := points[:len(points)-1] // the backup may end before the last one was acknowledged
	position := p.rnd.Float64()
	plan.toEnd = p.rnd.IntN(3) == 0 || len(earlier) == 0
	plan.point = points[len(earlier)]
	var at []string
	if !plan.toEnd {
		plan.point = earlier[int(position*float64(len(earlier)))]
		at = []string{"--time", plan.point.At.Format(time.RFC3339Nano)} // the next write is sent ledgerInterval later
	}
	err = p.duringFault(func() error { return p.dryRun(machine, &plan, at, current.Timeline) })
	return plan, err
}

// dryRun makes the dry run of a restore until it succeeds, answers its questions, and sets the plan's command.
func (p *procedure) dryRun(machine int, plan *restorePlan, at []string, servingTimeline int) error {
	var timeline []string
	err := p.Eventually(p.ctx, func(ctx context.Context) error {
		command := slices.Concat([]string{"restore", "zoo.cfg", "--from", p.BackupDir()}, timeline, at)
		plan.command = append(slices.Clone(command), "--replace")
		output, err := p.RunOnTerminal(ctx, machine, append(command, "--dry-run")...)
		switch {
		case strings.Contains(output, fmt.Sprintf("  --timeline %d:", servingTimeline)):
			timeline = []string{"--timeline", fmt.Sprint(servingTimeline)}
		case slices.Contains(at, "--time") && asksForZxid(output):
			at = []string{"--zxid", plan.point.Zxid.String()}
		default:
			return err
		}
		p.AdviceFollowed.Add(1)
		return fmt.Errorf("it asks: %s", output)
	})
	if err != nil {
		return production.Violated(production.CheckBackup, "the dry run of a restore fails: %v", err)
	}
	if timeline != nil && servingTimeline == 1 { // only one ensemble has ever written at a time
		return production.Violated(production.CheckBackup, "a restore asks for --timeline, although the backup has only one")
	}
	return nil
}

// asksForZxid reports whether a restore has refused a time, or warned that it may be off, because a clock has stepped.
func asksForZxid(output string) bool {
	return strings.Contains(output, "with --zxid instead of --time") || strings.Contains(output, "and pass --zxid")
}

// verifyRestored checks that a server has the ledger's state that a plan asks for, and narrows the plan to that state.
func (p *procedure) verifyRestored(server *servers.Server, plan *restorePlan) error {
	var tree clients.Tree
	err := p.Eventually(p.ctx, func(ctx context.Context) error {
		conn, err := operator.DialAs(ctx, chaos.Superuser, server.Addr)
		if err != nil {
			return err
		}
		defer operator.CloseSession(ctx, conn)
		tree, err = clients.ReadTree(ctx, conn, production.LedgerPath)
		return err
	})
	if root := tree[production.LedgerPath].Stat; plan.toEnd && root.Version > plan.point.Number {
		plan.point = production.LedgerPoint{Number: root.Version, Zxid: root.Mzxid, At: plan.point.At}
	}
	plan.toEnd = false
	p.Report.Checked[production.CheckBackup]++
	if err := cmp.Or(err, p.Ledger.Compare(tree, plan.point)); err != nil {
		return production.Violated(production.CheckBackup, "%s was restored by '%s', but %v", filepath.Base(server.Dir), strings.Join(plan.command, " "), err)
	}
	return nil
}

// restoreDrill restores the backup to a standalone server, while the ensemble serves and the backup is killed and restarted.
func (p *procedure) restoreDrill() error {
	if err := errors.Join(p.StopBackup(), p.StartBackup()); err != nil {
		return err
	}
	spare := p.FirstSpare()
	spec, err := p.EmptySpare(spare)
	if err != nil {
		return err
	}
	spec.Config = slices.DeleteFunc(spec.Config, production.IsMembershipLine)
	lines := append([]string{"dataDir=" + p.File(spare, "data")}, spec.Config...)
	if err := chaos.InstallStore(p.ZooCfg(spare), []byte(strings.Join(lines, "\n"))); err != nil {
		return err
	}
	plan, err := p.planRestore(spare)
	if err != nil {
		return err
	}
	if err := p.perform(spare, plan.command...); err != nil {
		return err
	}
	drill, err := servers.Start(p.ctx, spec)
	if err != nil {
		return production.Violated(production.CheckBackup, "the restored server does not start: %v", err)
	}
	return errors.Join(p.verifyRestored(drill, &plan), drill.Kill())
}

// restoreEnsemble restores all servers. That discards acknowledged writes, so it happens between two segments.
func (p *procedure) restoreEnsemble() error {
	plan, err := p.planRestore(0)
	if err != nil {
		return err
	}
	if err := errors.Join(p.StopClients(p.ctx), p.StopBackup()); err != nil {
		return err
	}
	if err := p.stopAll(); err != nil {
		return err
	}
	printed, err := p.restoreAll(plan)
	if err != nil {
		return err
	}
	if p.rnd.IntN(4) == 0 {
		return p.undoRestore(printed)
	}
	if err := p.startRestored(plan, printed[0]); err != nil {
		return err
	}
	return p.resumeService()
}

func (p *procedure) stopAll() error {
	for _, machine := range p.rnd.Perm(len(p.Servers)) {
		if err := p.stop(machine); err != nil {
			return err
		}
	}
	return nil
}

// restoreAll restores each stopped server, and returns what the command has printed on each.
func (p *procedure) restoreAll(plan restorePlan) (printed []string, err error) {
	err = p.withoutFault(func() error {
		for machine := range p.Servers {
			if err := p.perform(machine, plan.command...); err != nil {
				return err
			}
			printed = append(printed, string(p.output))
		}
		return nil
	})
	return printed, err
}

// startRestored starts the restored servers, lets the fault hit them, and checks their data. printed is the restore's output.
func (p *procedure) startRestored(plan restorePlan, printed string) error {
	if err := p.start(); err != nil {
		return err
	}
	if p.fault == "" { // the servers record the restore when they start, and a fault may take all copies of the event
		p.ExpectEvent(event.BackupRestored)
	}
	if err := p.perform(0, "ensemble", "health", "zoo.cfg", "--wait", p.waitLimit()); err != nil {
		return err
	}
	for _, server := range p.Servers {
		if err := p.verifyRestored(server, &plan); err != nil {
			return err
		}
	}
	p.Ledger.Rewind(plan.point)
	p.Epoch = plan.point.Zxid.Epoch()
	return nil
}

// undoRestore runs the command that each server's restore has printed, before any has started. No write may be lost.
func (p *procedure) undoRestore(printed []string) error {
	for machine, output := range printed {
		if err := p.withoutFault(func() error { return p.performAdvice(machine, output) }); err != nil {
			return err
		}
	}
	if err := p.start(); err != nil {
		return err
	}
	plan := restorePlan{command: []string{production.AdvisedCommand(printed[0])}, point: p.Ledger.Latest(), toEnd: true}
	for _, server := range p.Servers {
		if err := p.verifyRestored(server, &plan); err != nil {
			return err
		}
	}
	return p.resumeService()
}

// resumeService starts the continuous backup and the clients after an outage.
func (p *procedure) resumeService() error {
	if err := errors.Join(p.OnAllMachines(p.removeReplacedData), p.StartBackup()); err != nil {
		return err
	}
	return p.EnsureSegment(p.ctx)
}

// removeReplacedData removes the directories that a restore leaves to the operator.
func (p *procedure) removeReplacedData(machine int) error {
	dirs, err := filepath.Glob(p.File(machine, "data/troupe.before-*"))
	for _, dir := range dirs {
		err = errors.Join(err, os.RemoveAll(dir))
	}
	return err
}
