package inplace

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/persistence/durable"
)

// PrepareOffline gives Troupe a stopped ZooKeeper's settings, and a copy of its data. It never changes ZooKeeper's files.
//
// The copy, which may take minutes, goes to a hidden directory. Some renames then put everything in place. From before the
// copy until after the renames, the record says so, and CheckStart refuses: a crash leaves no server that serves a part.
func PrepareOffline(ctx context.Context, o Options, service Service, meter *progress.Meter, out io.Writer) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	unlock, err := lockConfigDir(o.Config)
	if err != nil {
		return fmt.Errorf("nothing has changed: %w", err)
	}
	defer unlock()
	p, err := newOfflinePlan(o, service)
	if err == nil {
		err = p.check(ctx)
	}
	if err == nil {
		err = p.saveLaunch()
	}
	if err != nil {
		return fmt.Errorf("nothing has changed: %w", err)
	}
	p.print(out)
	if o.DryRun {
		if p.running != "" {
			fmt.Fprintf(out, "%s: stop it before you run the command without --dry-run.\n", p.running)
		}
		fmt.Fprintf(out, "ZooKeeper's JVM flags are recorded in %s. Nothing has changed otherwise.\n", shown(p.file.path+launchSuffix))
		return nil
	}
	if err := p.markIncomplete(); err != nil {
		return fmt.Errorf("nothing has changed: %w", err)
	}
	if err := p.stage(ctx, meter, out); err != nil {
		return fmt.Errorf("nothing has changed: %w", errors.Join(err, removeStaging(p.user, p.config), p.restoreRecord()))
	}
	if err := p.commit(context.WithoutCancel(ctx), out); err != nil {
		return fmt.Errorf("the migration is incomplete, so repeat or undo it: %w", err)
	}
	p.printNext(ctx, out)
	return nil
}

// lockConfigDir keeps two commands from sharing the hidden directory. A directory that does not exist yet is not locked.
func lockConfigDir(configPath string) (unlock func(), err error) {
	dir, err := os.Open(filepath.Dir(configPath))
	if err != nil {
		return func() {}, nil
	}
	unlock = func() { _ = dir.Close() } // nothing was written
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		unlock()
		return nil, fmt.Errorf("another 'troupe takeover' is at work in %s", dir.Name())
	}
	return unlock, nil
}

func (p *offlinePlan) print(out io.Writer) {
	p.record.printPredecessor(out)
	p.printFlagKeys(out)
	p.printFiles(out)
	for _, key := range slices.Sorted(maps.Keys(p.copies)) {
		fmt.Fprintf(out, "%s is a copy of ZooKeeper's file.\n", shown(p.copies[key].path))
	}
	for _, path := range p.notCopied() {
		fmt.Fprintf(out, "Not copied, because something else may renew it: %s.\n", shown(path))
	}
	const format = "The data to copy to %s are %d files of %.1f MiB, and end at zxid %v.\n"
	fmt.Fprintf(out, format, shown(ownDirs(p.config)...), len(p.data), float64(allocatedBytes(p.data))/mebibyte, p.record.Offline.Zxid)
	if exists(p.config.StateDir()) || exists(p.config.LogDir()) {
		fmt.Fprintf(out, "Troupe's present data, in %s, will be kept aside.\n", shown(dataDirs(p.config)))
	}
}

// markIncomplete keeps the server from starting until commit has finished.
func (p *offlinePlan) markIncomplete() error {
	p.record.Offline.IsIncomplete = true
	begun := p.record
	if p.earlier != nil { // after a crash, the earlier attempt's files must not look edited
		begun.NewFiles = maps.Clone(begun.NewFiles)
		maps.Copy(begun.NewFiles, p.earlier.NewFiles)
	}
	_, conf := p.accessOfFiles()
	return begun.save(p.file.path, conf)
}

// restoreRecord reverts markIncomplete.
func (p *offlinePlan) restoreRecord() error {
	if p.earlier == nil {
		return removeRecord(p.file.path)
	}
	_, conf := p.accessOfFiles()
	return p.earlier.save(p.file.path, conf)
}

// stage makes the hidden copy, and proves that ZooKeeper has not run meanwhile.
func (p *offlinePlan) stage(ctx context.Context, meter *progress.Meter, out io.Writer) error {
	for _, dir := range ownDirs(p.config) {
		if err := makeDataDir(p.user, dir); err != nil {
			return err
		}
	}
	if err := removeStaging(p.user, p.config); err != nil {
		return err
	}
	fmt.Fprintln(out, "Copying.")
	if err := p.copyData(ctx, meter); err != nil {
		return err
	}
	if why := p.old.whyRunning(p.config, p.files); why != "" {
		return fmt.Errorf("%s: stop it, and repeat the command", why)
	}
	if err := p.files.CheckUnchanged(); err != nil {
		return err
	}
	if err := p.checkTroupeIsStopped(); err != nil {
		return err
	}
	return errors.Join(ctx.Err(), cancelRestarts(ctx, p.file.path))
}

func (p *offlinePlan) commit(ctx context.Context, out io.Writer) error {
	r, c := &p.record, p.config
	data, conf := p.accessOfFiles()
	err := p.user.Try(func() error {
		if err := keepAside(c, p.earlier.hasCopiedTo(c), out); err != nil {
			return err
		}
		for _, dir := range ownDirs(c) {
			if err := durable.Rename(filepath.Join(dir, stagingDir), filepath.Join(dir, versionDir)); err != nil {
				return err
			}
		}
		if p.old.rank() < 0 {
			return nil
		}
		return data.write(myIDFile(c.DataDir), fmt.Sprintln(p.old.id))
	})
	if err != nil {
		return err
	}
	for key, f := range p.copies {
		a := access{uid: -1, gid: data.gid, mode: 0o640}
		if key == dynamicKey { // every user's commands find the members there
			a.mode = 0o644
		}
		if err := f.replace(a); err != nil {
			return err
		}
	}
	if err := p.file.replace(conf); err != nil {
		return err
	}
	if err := r.awaitVolumesAtBoot(ctx, c.File); err != nil {
		return err
	}
	r.Offline.IsIncomplete = false
	return r.save(c.File, conf)
}

// hasCopiedTo reports whether PrepareOffline has made the version-2 in a server's directories. The record may be nil.
func (r *record) hasCopiedTo(c *config.Config) bool {
	return r != nil && !r.Offline.IsManual && !r.Offline.IsIncomplete && r.DataDir == c.DataDir && r.DataLogDir == c.DataLogDir
}

func (p *offlinePlan) printNext(ctx context.Context, out io.Writer) {
	next := p.record.commands(p.file.path)
	fmt.Fprintln(out, "Copied. ZooKeeper's files are unchanged, and nothing has been started.")
	if unit := p.record.OldUnit; unit != "" && systemctl(ctx, "is-enabled", "--", unit+".service") == nil {
		fmt.Fprintf(out, "Warning: ZooKeeper still starts at boot: run 'systemctl disable %s'.\n", unit)
	}
	if isService(p.file.path) {
		next.startTroupe = "systemctl enable --now troupe"
	}
	fmt.Fprintf(out, "Next, once ZooKeeper is stopped on all machines: %s\nOnce Troupe serves: %s\n", next.startTroupe, next.retireOld)
}

// undoOffline reverts PrepareOffline. It keeps the data that Troupe has written.
func (r *record) undoOffline(ctx context.Context, c *config.Config, out io.Writer) error {
	if r.Offline.IsManual {
		fmt.Fprintf(out, "This machine was migrated by hand, so only %s is removed.\n", apache.PreparationFile(c.File))
		return removeRecord(c.File)
	}
	unlock, err := lockConfigDir(c.File)
	if err != nil {
		return fmt.Errorf("nothing has changed: %w", err)
	}
	defer unlock()
	if _, runs, err := daemon.LockHolderIgnoringKilled(c.DataDir); err != nil {
		return err
	} else if runs {
		return fmt.Errorf("nothing has changed, because Troupe is running: first run '%s'", r.commands(c.File).stopTroupe)
	}
	if err := r.revertOffline(ctx, c, out); err != nil {
		return fmt.Errorf("the undo is incomplete, so repeat it: %w", err)
	}
	fmt.Fprintln(out, "Undone. You can enable and start ZooKeeper, which lacks any write that Troupe has accepted.")
	return nil
}

func (r *record) revertOffline(ctx context.Context, c *config.Config, out io.Writer) error {
	conf, err := accessOf(apache.PreparationFile(c.File))
	if err != nil {
		return err
	}
	isSpare := r.hasCopiedTo(c) && isDir(filepath.Join(r.Offline.Dirs[0], versionDir))
	r.Offline.IsIncomplete = true
	r.DataDir = c.DataDir // for a repetition, once the zoo.cfg is restored
	r.DataLogDir = c.DataLogDir
	if err := errors.Join(r.save(c.File, conf), cancelRestarts(ctx, c.File), setStartAtBoot(ctx, c.File, false, out)); err != nil {
		return err
	}
	u := serviceuser.Of(c)
	if err := errors.Join(removeStaging(u, c), u.Try(func() error { return keepAside(c, isSpare, out) })); err != nil {
		return err
	}
	for path, written := range r.NewFiles {
		if content, _, _ := readIfExists(path); digest(content) == written && !exists(path+originalSuffix) { // restoreFiles reports an error
			if err := os.Remove(path); err != nil {
				return err
			}
		}
	}
	if err := errors.Join(restoreFiles(r.NewFiles, out), new(record).awaitVolumesAtBoot(ctx, c.File)); err != nil {
		return err
	}
	return removeRecord(c.File)
}

// OfflineNext returns the next step on a machine that is prepared for an offline migration, and whose server has not started.
func OfflineNext(ctx context.Context, configPath string) (string, error) {
	r, err := loadRecord(configPath)
	if r == nil || r.Offline == nil {
		return "", err
	}
	if err := CheckStart(ctx, configPath); err != nil && !errors.Is(err, ErrUnverified) {
		return "", err
	}
	return r.commands(configPath).startTroupe, nil
}
