package inplace

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/replica"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/persistence"
	"troupe/persistence/durable"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
)

var errAfterCutover = errors.New("the cutover has happened")

// Undo restores the files that Prepare has changed, and removes Troupe's copy of the data. Troupe must be stopped, which
// also keeps the other machines from cutting over. After an offline migration, Troupe's data are kept aside.
func Undo(ctx context.Context, configPath string, out io.Writer) error {
	r, err := loadRecord(configPath)
	if err != nil {
		return err
	}
	if r == nil {
		if err := CheckNotMistaken(configPath); err != nil {
			return fmt.Errorf("nothing has changed: %w", err)
		}
		fmt.Fprintf(out, "Nothing to undo: %s is not prepared.\n", configPath)
		return nil
	}
	if r.Offline != nil {
		return r.undoOffline(ctx, r.presentDirs(configPath), out)
	}
	c := r.loadConfig(configPath)
	next := r.commands(configPath)
	if err := r.checkNoCutover(ctx, c, out); err != nil {
		return fmt.Errorf("nothing has changed: %w", err)
	}
	if _, runs, err := daemon.LockHolderIgnoringKilled(c.DataDir); err != nil {
		return err
	} else if runs {
		return fmt.Errorf("nothing has changed, because Troupe is running: first run '%s'", next.stopTroupe)
	}
	if len(c.Servers) == 0 && exists(c.StateDir()) { // this server may have been down during the cutover
		return fmt.Errorf("nothing has changed: cannot ask the other machines whether the cutover has happened, because %s is missing or invalid. "+
			"Correct it, or remove it and run '%s'. If no machine has taken over, you can instead move %s away", configPath, next.prepare, dataDirs(c))
	}
	if err := r.undo(ctx, c, out); err != nil {
		return fmt.Errorf("the undo is incomplete, so repeat it: %w", err)
	}
	if r.oldServerHasClientPort() || r.otherOldConfig(ctx, c) != "" {
		fmt.Fprintln(out, "Undone. ZooKeeper still has its client ports, and needs no restart.")
		return nil
	}
	fmt.Fprintf(out, "Undone. Next: %s\n", next.restartOld)
	return nil
}

// loadConfig returns Troupe's configuration, or only its directories if the file is missing or invalid.
func (r *record) loadConfig(configPath string) *config.Config {
	c, _, err := config.Load(configPath)
	if err != nil {
		c = config.Default()
		c.DataDir = r.DataDir
		c.DataLogDir = r.DataLogDir
	}
	c.File = configPath
	return &c
}

func (r *record) undo(ctx context.Context, c *config.Config, out io.Writer) error {
	if err := setStartAtBoot(ctx, c.File, false, out); err != nil {
		return err
	}
	if err := restoreFiles(r.OldFiles, out); err != nil {
		return err
	}
	for _, path := range []string{c.StateDir(), c.LogDir(), myIDFile(c.DataDir)} {
		if err := durable.RemoveAll(path); err != nil {
			return err
		}
	}
	if err := apache.ForgetTakeover(c.DataDir); err != nil {
		return err
	}
	if err := restoreFiles(r.NewFiles, out); err != nil {
		return err
	}
	if err := new(record).awaitVolumesAtBoot(ctx, c.File); err != nil {
		return err
	}
	return removeRecord(c.File)
}

func restoreFiles(written map[string]string, out io.Writer) error {
	for _, path := range slices.Sorted(maps.Keys(written)) {
		if err := restoreFile(path, written[path], out); err != nil {
			return err
		}
	}
	return nil
}

// restoreFile puts a file's original back, or removes a file that Prepare has created. It keeps later edits in a copy.
func restoreFile(path, writtenDigest string, out io.Writer) error {
	current, found, currentErr := readIfExists(path)
	original, isKept, err := readIfExists(path + originalSuffix)
	switch err := errors.Join(currentErr, err); {
	case err != nil:
		return err
	case !isKept && strings.Contains(current, closedComment):
		return fmt.Errorf("%s%s is missing: restore it, or give %[1]s its former content", path, originalSuffix)
	case !isKept && !isDerived(current):
		return nil // it was never changed, or has been restored
	}
	if found && current != original && digest(current) != writtenDigest {
		a, err := accessOf(path)
		if err != nil {
			return err
		}
		if err := a.write(path+".undone", current); err != nil {
			return err
		}
		fmt.Fprintf(out, "Warning: %s has changed since it was prepared: that version is kept as %[1]s.undone.\n", path)
	}
	if !isKept {
		return os.Remove(path)
	}
	a, err := accessOf(path + originalSuffix)
	if err != nil {
		return err
	}
	if err := a.write(realPath(path), original); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s is restored.\n", path)
	return os.Remove(path + originalSuffix)
}

// checkNoCutover is findCutover with the advice for a second attempt. It cannot know that the operator has rolled back,
// because a configuration management also gives ZooKeeper its port back.
func (r *record) checkNoCutover(ctx context.Context, c *config.Config, out io.Writer) error {
	err := findCutover(ctx, c, out)
	if !errors.Is(err, errAfterCutover) {
		return err
	}
	return fmt.Errorf("%w. If you have rolled back since, and want to migrate again: on each machine, stop Troupe, move %s to a safe place, "+
		"and run '%s'. Otherwise Troupe has the only copy of the later writes: keep it running, "+
		"or see Roll back to Apache ZooKeeper in 'troupe help migration'", err, dataDirs(c), r.undoCommand(c.File))
}

func (r *record) undoCommand(configPath string) string {
	return strings.TrimSuffix(r.commands(configPath).cutover, "--cutover") + "--undo"
}

// findCutover returns an error if this server's files or another new server show a cutover, or one in progress.
func findCutover(ctx context.Context, c *config.Config, out io.Writer) error {
	known, err := metadata.LoadMigrationState(c.DataDir, nil)
	if err != nil {
		return err
	}
	peers, err := askPeers(ctx, c)
	if err != nil {
		return err
	}
	if known.CutoverZxid != 0 || slices.ContainsFunc(peers, apache.Peer.HasSeenCutover) {
		return errAfterCutover
	}
	warnOfSilentPeers(ctx, c, peers, out)
	if _, err := apache.TakeoverResult(c.DataDir); errors.Is(err, apache.ErrTakeoverInProgress) || errors.Is(err, apache.ErrOutcomeUnknown) {
		return fmt.Errorf("%w: start Troupe if it is down, and see 'troupe takeover --result'", err)
	}
	if _, runs, err := daemon.LockHolderIgnoringKilled(c.DataDir); err != nil || runs {
		return err
	}
	return checkOnlyCopiedData(*c)
}

// warnOfSilentPeers only warns, because a firewall that blocks the new quorum port is a usual reason for an undo. A
// stopped peer may have seen the cutover too, unless ZooKeeper has that machine's client port.
func warnOfSilentPeers(ctx context.Context, c *config.Config, peers []apache.Peer, out io.Writer) {
	for _, p := range peers {
		if p.Err != nil && remoteMachine(ctx, c, p).Stage != ToDo {
			fmt.Fprintf(out, "Warning: the new server %d does not say whether the cutover has happened. "+
				"Restart ZooKeeper only if 'troupe takeover --result' on that machine shows none.\n", p.Line.ID)
		}
	}
}

// checkOnlyCopiedData returns an error if a stopped server has more than a copy of ZooKeeper's data. One that has missed
// the cutover, or has forced it, has no other record of it.
func checkOnlyCopiedData(c config.Config) error {
	dirs, err := persistence.InspectDataDirs(c.DataDir, c.DataLogDir, persistence.Options{})
	if err != nil || !dirs.HasData {
		return err
	}
	if dirs.ImportedZxid == 0 { // it has joined after the cutover, or has run without follow=
		return fmt.Errorf("cannot tell whether the cutover has happened, because this server has data that it has not copied from ZooKeeper: "+
			"if no machine has taken over, move %s away", dataDirs(&c))
	}
	c.Follow = nil
	c.TrustCopied = false
	isCopy, err := replica.CheckTakeoverIncomplete(&c, unlocked.New().Options())
	switch {
	case err != nil:
		return fmt.Errorf("cannot tell whether the cutover has happened; if it has not, move %s away: %w", dataDirs(&c), err)
	case !isCopy:
		return errAfterCutover
	}
	return nil
}
