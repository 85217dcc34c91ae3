package onlinerepair

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/reason"
	"troupe/actors/ensemble/repair"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/persistence"
	"troupe/persistence/durable"
	"troupe/wire/ctxtime"
)

// lostFiles describes a running server whose data directory is missing or empty, so that its data are only in its memory.
type lostFiles struct {
	cfg *config.Config
	pid int
	dir string // the directory that is gone
}

// FindLostFiles returns nil unless the server of a configuration runs, and has lost its files. The configuration may be
// partial, because the server's id was in those files. It must come from daemon.InUse.
func FindLostFiles(ctx context.Context, cfg *config.Config) *lostFiles {
	dir := cfg.StateDir()
	if datadir.HasDatabases(dir) {
		dir = cfg.LogDir()
	}
	if datadir.HasDatabases(dir) {
		return nil
	}
	pid, running, _ := daemon.LockHolderIgnoringKilled(cfg.DataDir) // the callers look for the server again, and report the error
	if !running {
		return nil
	}
	isReported := daemon.Status(cfg.DataDir).Code == reason.DiskLost.Code()
	if dir != cfg.StateDir() && !isReported && !daemon.AnnouncesSettings(pid) {
		return nil // dataLogDir may have been edited since the server started
	}
	// A new server has no files either, but it has its pid file, and does not serve yet.
	if hasPidFile(cfg) && !isReported {
		if _, err := daemon.ServerMode(ctx, cfg); err != nil || datadir.HasDatabases(dir) {
			return nil
		}
	}
	return &lostFiles{cfg: cfg, pid: pid, dir: dir}
}

func hasPidFile(cfg *config.Config) bool {
	_, err := os.Stat(datadir.PidFilePath(cfg.DataDir))
	return !errors.Is(err, fs.ErrNotExist)
}

// Status returns what the server would write to its status file.
func (l *lostFiles) Status() health.Reason {
	return reason.DiskLost.New(l.dir+" is missing or empty",
		fmt.Sprintf("mount its volume again, or run '%s' to rewrite its files from memory", repair.RepairCommand(l.cfg)))
}

func (l *lostFiles) Error() string {
	return fmt.Sprintf("process %d runs, but %s", l.pid, l.Status().Text)
}

// Save has the server rewrite its files from memory, and returns when it could be restarted. It reports whether the
// server has accepted the request, which one that has not loaded any data does not.
func (l *lostFiles) Save(ctx context.Context, out io.Writer) (accepted bool, err error) {
	fmt.Fprintf(out, "Found: process %d runs, but %s is missing or empty\n", l.pid, l.dir)
	if holder, _ := datadir.FindHolder(l.cfg.DataDir); holder != nil && holder.UID != os.Geteuid() {
		return false, fmt.Errorf("the server runs as user %d: make that user the owner of %s, creating it if it is missing, "+
			"and run this command as that user, for example with sudo -u '#%[1]d'", holder.UID, filepath.Dir(l.dir))
	}
	if err := persistence.CheckDataDirOwner(l.cfg.DataDir); err != nil {
		return false, err
	}
	if err := datadir.ForEachDir(l.cfg, func(_, dir string) error { return durable.MkdirAll(dir, 0o755) }); err != nil {
		return false, fmt.Errorf("%w: create that directory for the server's user, and repeat the command", err)
	}
	if accepted, err := FromMemory(ctx, l.cfg, out); !accepted || err != nil {
		return accepted, err
	}
	isComplete := func() bool { // the server writes its myid before its pid file
		return hasPidFile(l.cfg) && daemon.Status(l.cfg.DataDir).Code != reason.DiskLost.Code()
	}
	for began := time.Now(); !isComplete(); {
		if time.Since(began) > ResumeTimeout || ctxtime.Sleep(ctx, target.PollInterval) != nil {
			return true, fmt.Errorf("the server still lacks files in %s, such as its pid file or myid: see its log before you restart it",
				l.cfg.DataDir)
		}
	}
	return true, nil
}

// SaveOwnFiles is like SaveLostFiles for a standalone server in this process, which has served, and is about to stop.
func SaveOwnFiles(ctx context.Context, cfg *config.Config) error {
	if datadir.HasDatabases(cfg.StateDir()) && datadir.HasDatabases(cfg.LogDir()) {
		return nil
	}
	accepted := false
	err := datadir.ForEachDir(cfg, func(_, dir string) error { return durable.MkdirAll(dir, 0o755) })
	if err == nil {
		accepted, err = FromMemory(ctx, cfg, io.Discard)
	}
	if err == nil && !accepted {
		err = errors.New("the rewrite has not begun")
	}
	if err != nil {
		return fmt.Errorf("the data directory has vanished, and the data in memory could not be saved: %w", err)
	}
	return nil
}

// SaveLostFiles is called before a server is stopped, which would destroy data that are only in its memory.
func SaveLostFiles(ctx context.Context, cfg *config.Config, out io.Writer) error {
	lost := FindLostFiles(ctx, cfg)
	if lost == nil {
		return nil
	}
	if _, err := lost.Save(ctx, out); err != nil {
		return fmt.Errorf("the server was not stopped, because its data are only in its memory: %w. To discard them instead, run 'kill %d'", err, lost.pid)
	}
	return nil
}
