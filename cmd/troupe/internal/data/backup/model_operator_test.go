//go:build integration

package backup

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/wire"
	"troupe/wire/schema"
)

// This part of the model test plays an operator with three sets of machines, each of which is production, standby or
// drill in turn. Its oracle has only the operator's knowledge: which writes were acknowledged and backed up, and which
// were given up on purpose. It does not look into the backup.

type operator struct {
	*historyWorld
	began           time.Time
	machines        [3]*modelEnsemble            // the ensemble whose data each set of machines has; nil if its disks are empty
	givenUp         map[*schema.Record]time.Time // the writes that the operator has chosen to lose, and when
	hasGaps         bool                         // some times cannot be restored
	restored, asked int
}

func (o *operator) note(format string, args ...any) {
	o.events = append(o.events, time.Now().Format(time.TimeOnly)+" "+fmt.Sprintf(format, args...))
}

func writesOf(history []modelTxn) []modelTxn {
	return slices.DeleteFunc(slices.Clone(history), func(txn modelTxn) bool { return txn.record.Op == wire.OpNewEpoch })
}

func has(history []modelTxn, txn modelTxn) bool {
	return slices.ContainsFunc(history, func(own modelTxn) bool { return own.record == txn.record })
}

// backedUp returns the writes in the location that were acknowledged by a time.
func (o *operator) backedUp(until time.Time) (all []modelTxn) {
	var undated []modelTxn
	for _, e := range o.ensembles {
		switch {
		case e.lastSuccess.IsZero():
		case e.isFork && until.Before(e.firstSuccess): // nothing says when it began, nor does an ensemble that is restored from it
			undated = append(undated, e.history[e.inherited:]...)
		default:
			all = append(all, writesOf(e.history[:min(e.acknowledgedBy(e.lastSuccess), e.acknowledgedBy(until))])...)
		}
	}
	return slices.DeleteFunc(all, func(txn modelTxn) bool { return has(undated, txn) })
}

// restore runs a restore, and returns the history that it gives.
func (o *operator) restore(timeline int, target *targetIdentity, at RecoveryTarget) (*restoreRun, []modelTxn, error) {
	store := o.store()
	store.Timeline = TimelineFlag(timeline)
	line, err := store.selectSource(target)
	if err != nil {
		return nil, nil, err
	}
	r := &restoreRun{cfg: new(config.Config), from: line, dir: line.String(), existingData: new(existingData)}
	tree, err := r.read(at)
	if err != nil {
		return nil, nil, err
	}
	o.restores++
	history := o.writers[line.selected].history
	end := slices.IndexFunc(history, func(txn modelTxn) bool { return txn.record.Zxid == tree.Zxid })
	if end < 0 || history[end].digest != r.done.Digest {
		o.fail("timeline %d gives a state at %v that its ensemble never had", line.selected, tree.Zxid)
	}
	return r, history[:end+1], nil
}

// checkRestore restores without --timeline. The result must have every write, and a question must have a reason.
func (o *operator) checkRestore(target *targetIdentity, moment time.Time) {
	until := moment
	if moment.IsZero() {
		until = time.Now()
	}
	r, got, err := o.restore(0, target, RecoveryTarget{Time: moment})
	switch {
	case errors.Is(err, ErrAmbiguousTimeline):
		o.asked++
		if len(o.writers) == 1 {
			o.fail("a restore to %v asks needlessly: %v", moment, err)
		}
	case err != nil && moment.IsZero():
		o.fail("the latest state cannot be restored: %v", err)
	case err == nil:
		o.restored++
		if len(o.writers) > 1 {
			o.fail("a restore to %v chooses timeline %d of %d", moment, r.done.Timeline, len(o.writers))
		}
		for _, txn := range o.backedUp(until) {
			if o.givenUp[txn.record].IsZero() && !has(got, txn) {
				o.fail("a restore to %v takes timeline %d, which lacks the write %v", moment, r.done.Timeline, txn.record.Zxid)
			}
		}
		if last := got[len(got)-1]; last.acked > until.UnixMilli() {
			o.fail("a restore to %v has the later transaction %v", moment, last.record.Zxid)
		}
	}
}

// restoreOn restores production's backup on a set of machines, with --replace if they have data.
func (o *operator) restoreOn(site int, role string) *modelEnsemble {
	p, old := o.production, o.machines[site]
	var at RecoveryTarget
	if covered := p.lastSuccess.Sub(p.firstSuccess); covered > 0 && !o.hasGaps && o.random.IntN(4) == 0 {
		at.Time = p.firstSuccess.Add(time.Duration(o.random.Int64N(int64(covered))))
	}
	if old != nil && (old == p && role != "production" || o.random.IntN(4) == 0) {
		old.stopped = true
		old = nil // the disks are emptied first
	}
	o.note("%s is restored on machines %d, to %v; they have data: %t", role, site, at.Time, old != nil)
	r, history, err := o.restore(o.own[p], nil, at)
	if err != nil {
		o.fail("production's timeline cannot be restored: %v", err)
	}
	e := o.newIdleEnsemble(role, history)
	e.imported = true
	e.ancestors = r.lineage
	if old != nil {
		old.stopped = true
	}
	o.machines[site] = e
	o.past[e] = p
	o.takeOver(e, old)
	return e
}

// takeOver starts an ensemble that has replaced the data of another one, or of none.
func (o *operator) takeOver(e, old *modelEnsemble) {
	if e.name == "production" {
		o.production.stopped = true
		o.giveUp(o.production.history, e, o.givenUp)
		o.production = e
	}
	e.isIdle = o.random.IntN(3) == 0
	o.runClients(10 * time.Second)
	if e != o.production && o.random.IntN(4) == 0 {
		e.hasOwnLocation = true
	} else {
		o.backUp(e)
	}
	if old == nil {
		return
	}
	o.giveUp(old.history, e, o.givenUp)
}

// giveUp adds those of the writes to a set that neither an ensemble nor production has.
func (o *operator) giveUp(history []modelTxn, kept *modelEnsemble, set map[*schema.Record]time.Time) {
	for _, txn := range history {
		staysInProduction := kept.name != "production" && has(o.production.history, txn)
		if !has(kept.history, txn) && !staysInProduction && set[txn.record].IsZero() {
			set[txn.record] = time.Now()
		}
	}
}

func (o *operator) step() {
	p := o.production
	home := slices.Index(o.machines[:], p)
	other := (home + 1 + o.random.IntN(2)) % len(o.machines)
	switch o.random.IntN(20) {
	case 0, 1, 2:
		o.restoreOn(other, "drill")
	case 3, 4, 5, 6:
		o.restoreOn(other, "production") // a failover, a fail-back, or a disaster on the machines of a drill
	case 7, 8, 9:
		o.restoreOn(home, "production")
	case 10:
		o.restartOldProduction(other)
	case 11:
		o.branchOffDisks(home, other)
	case 12:
		o.note("an election, and all logs are trimmed")
		o.hasGaps = true
		o.elect(p)
		for i := range p.servers {
			p.servers[i].walStart = len(p.history)
		}
	case 13:
		if o.random.IntN(3) == 0 {
			o.note("a newer release writes the timeline of a drill, which ends")
			o.hideDrill()
		}
	default:
		o.note("backups")
		for _, e := range o.ensembles {
			if !e.stopped && !e.hasOwnLocation && o.random.IntN(3) > 0 {
				o.backUp(e)
			}
		}
	}
	o.runClients(10 * time.Second)
}

func (o *operator) restartOldProduction(site int) {
	if e := o.machines[site]; e != nil && e.name == "production" && e.stopped {
		o.note("power returns to machines %d", site)
		e.stopped = false
		e.isIdle = o.random.IntN(2) == 0
		o.elect(e)
		o.backUp(e)
	}
}

// branchOffDisks starts an ensemble from old disks of production.
func (o *operator) branchOffDisks(home, other int) {
	p := o.production
	if p.acknowledgedBy(p.lastSuccess)-p.inherited < 3 {
		return
	}
	e := o.fork("production")
	o.past[e] = p
	switch o.random.IntN(3) {
	case 0:
		o.note("a drill on copies of the disks")
		e.name = "copy"
		o.machines[other] = e
		o.takeOver(e, nil)
	case 1:
		o.note("all servers start from volume snapshots")
		o.machines[home] = e
		o.takeOver(e, nil)
	default:
		o.note("a forced recovery")
		o.machines[home] = e
		o.takeOver(e, p)
	}
}

func (o *operator) check() {
	p := o.production
	for _, target := range []*targetIdentity{nil, o.identityOf(p)} {
		o.checkRestore(target, time.Time{})
	}
	last := len(o.writers)
	if r, _, err := o.restore(int(LatestTimeline), nil, RecoveryTarget{}); (err != nil) != o.hidden[last] || err == nil && r.done.Timeline != last {
		o.fail("--timeline latest gives %+v, %v; want timeline %d, or an error if that cannot be read", r, err, last)
	}
	for range 4 {
		o.checkRestore(nil, o.began.Add(time.Duration(o.random.Int64N(int64(time.Since(o.began))))))
	}
	for _, e := range o.ensembles {
		if e.stopped || e.hasOwnLocation {
			continue
		}
		if got, _, err := o.restoreOwn(e, RecoveryTarget{}); err != nil || got != o.digestAt(e, e.lastSuccess) {
			o.fail("a subtree restore into %s (%s) does not get the end of its own timeline %d: %v", e.name, e.id, o.own[e], err)
		}
	}
	txn := p.history[o.random.IntN(len(p.history))]
	if got, _, err := o.restoreOwn(p, RecoveryTarget{Zxid: txn.record.Zxid}); err == nil && got != txn.digest {
		o.fail("a subtree restore to %v does not give production's state at that zxid", txn.record.Zxid)
	}
	report, err := o.store().ListRanges()
	if err != nil || len(report.DamagedFiles) != len(o.hidden) || len(report.Timelines) != len(o.writers)-len(o.hidden) {
		o.fail("the list is %+v, %v; want %d timelines, %d of them unreadable", report, err, len(o.writers), len(o.hidden))
	}
}

func TestModel_RestoreKeepsEveryWriteOrAsksForAReason(t *testing.T) {
	t.Parallel()
	runHistories(t, func(h *historyWorld, began time.Time) {
		o := &operator{historyWorld: h, began: began, givenUp: make(map[*schema.Record]time.Time)}
		o.machines[0] = h.production
		o.check()
		for range 8 {
			o.step()
			o.check()
		}
		h.t.Logf("%d restores, %d questions", o.restored, o.asked)
	})
}
