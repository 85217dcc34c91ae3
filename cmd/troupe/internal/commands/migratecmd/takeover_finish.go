package migratecmd

import (
	"context"
	"fmt"
	"io"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/migration/retire"
)

// runFinish retires ZooKeeper on this machine, or reverses that.
func (o takeoverOptions) runFinish(ctx context.Context, c *target.ConfigFile, out io.Writer) error {
	if !inplace.IsPrepared(c.Path) {
		if err := inplace.CheckNotMistaken(c.Path); err != nil {
			return fmt.Errorf("nothing has changed: %w", err)
		}
	}
	cfg, err := c.LoadFullOrPartial()
	if err != nil {
		return err
	}
	if o.unfinish {
		return retire.Unfinish(ctx, cfg, out)
	}
	hasOwnLeader := func() bool { return leaderOf(ctx, cfg) == ownLeader }
	return retire.Finish(ctx, retire.Options{Config: cfg, HasOwnLeader: hasOwnLeader, DryRun: o.dryRun}, out)
}

// checkNotReturned returns an error if the command would mistake a retired or returned ZooKeeper for one that awaits its
// migration.
func (o takeoverOptions) checkNotReturned(ctx context.Context, c *target.ConfigFile) error {
	cfg, err := c.LoadInUse()
	switch {
	case err != nil:
		return nil // there may be no zoo.cfg yet, and a command that needs one reports the error
	case o.prepare == "" && o.offline == "" && !o.undo:
		return retire.CheckClientPorts(ctx, cfg)
	case retire.IsFinished(cfg):
		return fmt.Errorf("nothing has changed: the cutover has happened, and ZooKeeper is retired. 'troupe takeover%s --unfinish' reverses that: "+
			"see Roll back to Apache ZooKeeper in 'troupe help migration'", output.ConfigArgument(c.Path))
	}
	return nil
}

// migratedConfig returns the configuration of a server that has taken over, unless the dry run of a live migration applies.
func migratedConfig(c *target.ConfigFile) (*config.Config, bool) {
	cfg, err := c.LoadFullOrPartial() // the caller loads it again, and reports the error
	return cfg, err == nil && len(cfg.Follow) == 0 && !inplace.IsPrepared(c.Path) && retire.HasTakenOver(cfg)
}

// reportMigrated is the dry run after an offline migration, or after one to new machines.
func reportMigrated(ctx context.Context, cfg *config.Config, out io.Writer) error {
	switch {
	case retire.IsFinished(cfg):
	case leaderOf(ctx, cfg) != ownLeader:
		return fmt.Errorf("this server has data from ZooKeeper, but does not serve: see 'troupe status%s'. "+
			"If you have rolled back, see Migrate again in 'troupe help migration'", output.ConfigArgument(cfg.File))
	default:
		if err := inplace.CheckHasMigrated(ctx, cfg); err != nil {
			return err
		}
	}
	fmt.Fprintln(out, "This server has taken over.")
	if !retire.PrintState(ctx, cfg, out) {
		fmt.Fprintln(out, "Next, on each machine, unless that is done:", finishCommand(cfg.File))
	}
	return nil
}

func finishCommand(configPath string) string {
	if configPath == inplace.PackageConfig {
		return "troupe takeover --finish"
	}
	return "troupe takeover" + output.ConfigArgument(configPath) + " --finish"
}

// finishAdvice returns the last step of a migration.
func finishAdvice(configPath string) string {
	return fmt.Sprintf("Retire the old servers now, so that nothing writes there any more: run 'troupe takeover%s --finish' on each machine.",
		output.ConfigArgument(configPath))
}
