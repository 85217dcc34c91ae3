package retire

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/migration/zkpackage"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/zookeeper"
)

// Options say how to finish.
type Options struct {
	Config *config.Config // Troupe's
	// HasOwnLeader asks the running server whether it serves under a leader of its own ensemble.
	HasOwnLeader func() bool
	DryRun       bool
}

// Finish retires the ZooKeeper that a server has taken over from.
func Finish(ctx context.Context, o Options, out io.Writer) error {
	err := o.checkTakenOver(ctx)
	var p *plan
	if err == nil {
		p, err = newPlan(ctx, o.Config)
	}
	if err == nil {
		err = p.checkNoLaterWrites(ctx)
	}
	if err == nil && !o.DryRun {
		err = p.record.save(o.Config.File)
	}
	switch {
	case err != nil:
		return fmt.Errorf("nothing has changed: %w", err)
	case o.DryRun:
		p.print(out)
		return nil
	}
	if err := p.apply(ctx, out); err != nil {
		return fmt.Errorf("ZooKeeper is not retired yet, so remove this cause and repeat the command: %w", err)
	}
	p.printOutcome(ctx, out)
	return nil
}

// checkTakenOver wants the running server's word. Its files would not do: they are the same after a rollback, when
// ZooKeeper has the only current data.
func (o Options) checkTakenOver(ctx context.Context) error {
	c := o.Config
	if err := CheckClientPorts(ctx, c); err != nil {
		return err
	}
	switch _, runs, err := daemon.LockHolderIgnoringKilled(c.DataDir); {
	case err != nil:
		return err
	case !runs:
		return fmt.Errorf("no server runs on %s, so nothing proves that Troupe has taken over. If it has, start it. "+
			"Otherwise leave ZooKeeper as it is: --finish is the last step in 'troupe help migration'", c.DataDir)
	case !o.HasOwnLeader():
		return fmt.Errorf("this server has not taken over, or has no leader now: leave the old servers as they are, and see 'troupe status%s'. "+
			"In a live migration, --finish comes after the cutover", output.ConfigArgument(c.File))
	}
	switch err := inplace.CheckHasMigrated(ctx, c); {
	case errors.Is(err, apache.ErrOutcomeUnknown):
		return err
	case err != nil:
		return errors.New("this server has not taken over: its data do not come from ZooKeeper. Leave the old servers as they are, and see 'troupe help migration'")
	}
	return nil
}

// checkNoLaterWrites returns an error if ZooKeeper has served since an offline import, which was then only a rehearsal.
// In a live migration, ZooKeeper's log always goes on after the copy.
func (p *plan) checkNoLaterWrites(ctx context.Context) error {
	c := p.config
	if p.prepared.Original != nil {
		return CheckOneTree(ctx, c)
	}
	migration, stateErr := metadata.LoadMigrationState(c.DataDir, nil)
	own, err := persistence.InspectDataDirs(c.DataDir, c.DataLogDir, persistence.Options{})
	isLive := p.prepared.IsLive() || p.record.Follow != "" || len(c.Follow) > 0 || migration.CutoverZxid != 0
	if err := errors.Join(stateErr, err); err != nil || isLive || own.ImportedZxid == 0 {
		return err
	}
	for _, dir := range slices.DeleteFunc(slices.Clone(p.dirs), isDisabled) {
		files, err := zookeeper.FindFiles(dir, "")
		later := ""
		if err == nil && files != nil {
			later, err = files.LogStartingAfter(own.ImportedZxid)
		}
		if err != nil {
			return fmt.Errorf("cannot tell whether ZooKeeper has run since the import: %w", err)
		}
		if later != "" {
			return fmt.Errorf("ZooKeeper has run since this server imported its data: %s has writes after zxid %v, which this server lacks. "+
				"To discard them, stop ZooKeeper and move that log away. To keep them, see Migrate again in 'troupe help migration'", later, own.ImportedZxid)
		}
	}
	return nil
}

// apply removes follow= last, because the server watches the old ensemble while it has that line.
func (p *plan) apply(ctx context.Context, out io.Writer) error {
	for _, name := range p.unitsForDropIn() {
		if err := addDropIn(name, p.config.File); err != nil {
			return err
		}
	}
	for _, u := range p.units {
		if err := u.stopAndMask(ctx, out); err != nil {
			return err
		}
	}
	for _, s := range p.processes {
		if left, runs := zkprocess.Find(s.ConfigPath); runs {
			return fmt.Errorf("ZooKeeper's process %d has outlived its unit: stop it", left.PID)
		}
	}
	for _, dir := range p.dirs {
		if err := disableData(dir, out); err != nil {
			return err
		}
	}
	if p.record.Follow == "" {
		return nil
	}
	return editConfig(p.config.File, withoutFollow, "follow= is removed from "+p.config.File+".", out)
}

// unitsForDropIn returns the recorded units that are still ZooKeeper's. Since an earlier run, the operator may have given one's
// name to Troupe's service, which the drop-in would keep from starting.
func (p *plan) unitsForDropIn() (names []string) {
	for _, u := range p.units {
		if slices.Contains(p.record.Units, u.name()) {
			names = append(names, u.name())
		}
	}
	return names
}

func (p *plan) print(out io.Writer) {
	for _, u := range p.units {
		fmt.Fprintf(out, "%s would be stopped and masked.\n", u.name())
	}
	for _, dir := range slices.DeleteFunc(slices.Clone(p.dirs), isDisabled) {
		fmt.Fprintf(out, "%s would be moved aside, and replaced by a plain file.\n", filepath.Join(dir, versionDir))
	}
	if len(p.config.Follow) > 0 {
		fmt.Fprintln(out, "follow= would be removed.")
	}
	printDependencies(p.config, out)
	fmt.Fprintln(out, "This server has taken over. Nothing has changed.")
}

// printOutcome says what is left to the operator.
func (p *plan) printOutcome(ctx context.Context, out io.Writer) {
	path := p.config.File
	if now, err := config.LoadPartial(path); err == nil && len(now.Follow) > 0 {
		fmt.Fprintln(out, "Warning: follow is also set outside the zoo.cfg, as in an environment variable: remove it there.")
	}
	switch {
	case len(p.dirs) == 0:
		fmt.Fprintln(out, "No data of ZooKeeper were found on this machine. Retire it by hand where it has run: see Finish the migration in 'troupe help migration'.")
	case len(foreignDirs(p.config, p.dirs)) == 0 && hasOnlyACopy(p.config, p.prepared):
		fmt.Fprintf(out, "Warning: only Troupe's copy of ZooKeeper's data was found. If ZooKeeper has run on this machine, retire it by hand: "+
			"see Finish the migration in 'troupe help migration'.\n")
	case len(p.units) == 0:
		fmt.Fprintln(out, "No unmasked systemd unit of ZooKeeper was found: remove ZooKeeper from whatever else starts it.")
	}
	if name := daemon.SystemdUnit(p.config.DataDir); name == "" {
		fmt.Fprintln(out, "Make sure that Troupe starts at boot.")
	} else if !isEnabled(ctx, name) {
		fmt.Fprintf(out, "Warning: Troupe does not start at boot: run 'systemctl enable %s'.\n", name)
	}
	printDependencies(p.config, out)
	fmt.Fprintf(out, "Finished on this machine. 'troupe takeover%s --unfinish' reverses this.\n", output.ConfigArgument(path))
}

func printDependencies(c *config.Config, out io.Writer) {
	for _, warning := range zkpackage.Installed().Warnings(c) {
		fmt.Fprintf(out, "Warning: %s.\n", output.EscapeForTerminal(warning))
	}
}

// PrintState says what is left to do on a machine whose server has taken over, and reports whether Finish is complete there.
func PrintState(ctx context.Context, c *config.Config, out io.Writer) (isComplete bool) {
	printDependencies(c, out)
	if prepared, _ := inplace.PredecessorOf(c.File); !IsFinished(c) && prepared.Original == nil { // a recorded original may be gone
		return false
	}
	if warning := Unretired(ctx, c); warning != "" {
		fmt.Fprintf(out, "Warning: %s.\n", output.EscapeForTerminal(warning))
		return false
	}
	content, _ := os.ReadFile(c.File) // there may be no file
	if _, found := findFollow(string(content)); found {
		fmt.Fprintf(out, "Warning: %s still has a follow= line: repeat --finish.\n", c.File)
		return false
	}
	fmt.Fprintln(out, "This machine is finished.")
	return true
}

func isEnabled(ctx context.Context, name string) bool {
	_, err := systemctl(ctx, "is-enabled", "--", name)
	return err == nil
}

// Unfinish reverts Finish. It starts and stops no server.
func Unfinish(ctx context.Context, c *config.Config, out io.Writer) error {
	r, err := loadRecord(c.File)
	dirs := withDirs(ownDirs(c), r.oldDirs(c)...)
	for _, dir := range dirs {
		err = errors.Join(err, checkCanEnableData(dir))
	}
	if err != nil {
		return fmt.Errorf("nothing has changed: %w", err)
	}
	isMoved := func(dir string) bool { return exists(filepath.Join(dir, versionDir+asideSuffix)) }
	if !IsFinished(c) && !slices.ContainsFunc(dirs, isMoved) {
		fmt.Fprintln(out, "Nothing to reverse: --finish has retired no ZooKeeper here.")
		return nil
	}
	oldDirs := r.oldDirs(c)
	if err := r.revert(ctx, c.File, dirs, out); err != nil {
		return fmt.Errorf("the reversal is incomplete, so remove this cause and repeat the command: %w", err)
	}
	outcome := "ZooKeeper can start again, with the tree of the migration."
	if slices.ContainsFunc(oldDirs, func(dir string) bool { return !exists(filepath.Join(dir, versionDir)) }) {
		outcome = "ZooKeeper can start again, but its files are missing, so it could serve an empty tree: first give it an export of Troupe's data."
	}
	fmt.Fprintln(out, outcome, "Nothing has been started. "+
		"Before you start it, stop and disable Troupe: see Roll back to Apache ZooKeeper in 'troupe help migration'.")
	return nil
}

// revert unmasks last, so that no ZooKeeper starts while version-2 is missing.
func (r record) revert(ctx context.Context, configPath string, dirs []string, out io.Writer) error {
	if r.Follow != "" {
		if err := editConfig(configPath, r.withFollow, "follow= is back in "+configPath+".", out); err != nil {
			return err
		}
	}
	for _, dir := range dirs {
		if err := enableData(dir, out); err != nil {
			return err
		}
	}
	for _, name := range r.Units {
		if err := removeDropIn(name); err != nil {
			return err
		}
		if err := unmask(ctx, name, out); err != nil {
			return err
		}
	}
	return removeRecord(configPath)
}
