package servercmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/migration/retire"
	"troupe/cmd/troupe/internal/migration/zkpackage"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/persistence/zookeeper"
)

// checkZooKeeper checks an offline migration. While ZooKeeper runs, its files may look damaged, but its JVM flags can be read.
func (r *checkReport) checkZooKeeper(c *target.ConfigFile, cfg *config.Config) error {
	old, runs := zkprocess.FindByDataDir(cfg.DataDir)
	if runs {
		if err := r.checkJVMFlags(c, old); err != nil {
			output.Warnf(r.errs, "%v; check yourself that the zoo.cfg has the settings in those flags", err)
		}
	}
	err := checkOldData(cfg, r.out, r.errs)
	outlastsTheStop := errors.Is(err, fs.ErrPermission) || errors.Is(err, zookeeper.ErrOutOfMemory) || !errors.Is(err, zookeeper.ErrCannotImport)
	if errors.Is(err, zookeeper.ErrChanged) || runs && !outlastsTheStop {
		fmt.Fprintln(r.errs, "warning: Apache ZooKeeper is still running on this data, so its files were not verified: stop it before you start this server")
		return nil
	}
	return err
}

// checkMigration returns the error with which a missing volume, or the record of a migration, keeps the server from starting.
func (r *checkReport) checkMigration(ctx context.Context, c *target.ConfigFile) error {
	err := inplace.CheckStart(ctx, c.Path)
	cfg, invalid := c.LoadPartial()
	if invalid == nil {
		if err := datadir.CheckMounted(cfg); err != nil {
			return err
		}
	}
	if !errors.Is(err, inplace.ErrUnverified) {
		return err
	}
	if invalid != nil || !retire.IsFinished(cfg) {
		output.Warnf(r.errs, "%v", err)
	}
	return nil
}

// checkLeftovers reports what ties the server to ZooKeeper's package, or to a running ZooKeeper.
func (r *checkReport) checkLeftovers(cfg *config.Config) {
	for _, warning := range zkpackage.Installed().Warnings(cfg) {
		output.Warnf(r.errs, "%s", warning)
	}
	if retire.CheckMayRestore(cfg) != nil {
		fmt.Fprintln(r.out, "Until the cutover, or until 'follow' is removed, 'troupe restore' does not replace this server's data.")
	}
}

// checkJVMFlags warns of the settings that ZooKeeper has from its service or start script, and this server would lack.
func (r *checkReport) checkJVMFlags(c *target.ConfigFile, old zkprocess.Server) error {
	flags, err := old.Flags()
	if err != nil {
		return err
	}
	unset, err := c.Loader.Unset(c.Path, config.ApacheSettings(nil, flags, old.WorkingDir))
	for _, s := range unset {
		if s.Support != config.Ignored && s.Name != "log.dir" { // every start script sets that one
			output.Warnf(r.errs, "the running ZooKeeper has %s in its JVM flags, which this server would lack: add that key to the zoo.cfg", s.Name)
		}
	}
	return err
}
