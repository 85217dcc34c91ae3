package procedure

import (
	"errors"

	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/bench/servers"
)

// failOver moves the service to the other site, which then serves until the next failover. In one case of three, the old
// site is lost without warning.
func (p *procedure) failOver() error {
	leave := operator.Pick(p.rnd, p.shutDownSite, p.shutDownSite, p.loseSite)
	mustHave, err := leave()
	if err != nil {
		return err
	}
	if err := p.switchSite(); err != nil {
		return err
	}
	for machine := range p.Servers {
		if err := p.RunUntilSuccess(p.ctx, machine, "stop", "zoo.cfg"); err != nil {
			return err
		}
	}
	serving, err := p.LatestRange(p.ctx)
	if err != nil {
		return err
	}
	plan := restorePlan{point: mustHave, toEnd: true}
	if err := p.dryRun(0, &plan, nil, serving.Timeline); err != nil {
		return err
	}
	printed, err := p.restoreAll(plan)
	if err != nil {
		return err
	}
	if err := p.startRestored(plan, printed[0]); err != nil {
		return err
	}
	if err := p.perform(p.rnd.IntN(len(p.Servers)), "backup", "zoo.cfg", "--to", p.BackupDir()); err != nil {
		return err
	}
	return p.resumeService()
}

// shutDownSite stops the serving site after a last backup, and returns the latest acknowledged write.
func (p *procedure) shutDownSite() (production.LedgerPoint, error) {
	if err := errors.Join(p.StopClients(p.ctx), p.StopBackup()); err != nil {
		return production.LedgerPoint{}, err
	}
	if err := p.perform(p.rnd.IntN(len(p.Servers)), "backup", "zoo.cfg", "--to", p.BackupDir()); err != nil {
		return production.LedgerPoint{}, err
	}
	return p.Ledger.Latest(), p.stopAll()
}

// loseSite kills the servers of the serving site, whose disks keep writes that the backup lacks. It returns a write that the
// backup has.
func (p *procedure) loseSite() (backedUp production.LedgerPoint, err error) {
	current, err := p.AwaitBackup(p.ctx)
	if err != nil {
		return backedUp, err
	}
	for _, write := range p.Ledger.Since(p.StepBegan) {
		if current.Contains(write.Zxid) {
			backedUp = write
		}
	}
	if err := errors.Join(p.StopBackup(), p.duringFault(func() error { return nil })); err != nil {
		return backedUp, err
	}
	if err := p.StopClients(p.ctx); err != nil {
		return backedUp, err
	}
	return backedUp, p.Ensemble.Ensemble.Kill()
}

// switchSite makes the other site the serving one, and writes its servers' zoo.cfg.
func (p *procedure) switchSite() error {
	if err := p.CheckLogs(); err != nil {
		return err
	}
	p.Deployment = p.OtherSite
	p.Membership = ""
	p.ExpectedEvents = nil
	clear(p.Damaged)
	for machine := range p.Servers {
		if err := servers.WriteConfig(p.ServerSpec(machine)); err != nil {
			return err
		}
	}
	return nil
}
