package inplace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/actors/sys/shellword"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

const (
	versionDir = "version-2"
	// retiredDir is the name that package retire gives to versionDir.
	retiredDir = versionDir + ".retired"
	// originalTimeout keeps a hung volume, which only ZooKeeper needs, from blocking a start. systemd waits for 90 seconds.
	originalTimeout = 45 * time.Second
)

// Original is the data of a ZooKeeper that an offline migration has copied.
type Original struct {
	Config     string    `json:"config"`
	WorkingDir string    `json:"working_dir,omitempty"` // for the relative paths in Config
	Dirs       []string  `json:"dirs"`                  // dataDir, and dataLogDir if that differs
	Zxid       wire.Zxid `json:"zxid"`                  // where the copy ends
}

var (
	// ErrDiverged means that both servers may have writes that the other lacks.
	ErrDiverged = errors.New("ZooKeeper has written since its data were copied")
	// ErrUnverified means that this process cannot tell whether ZooKeeper has written. That is no reason to refuse a start.
	ErrUnverified = errors.New("cannot tell whether ZooKeeper has written since its data were copied")
)

// CheckStart returns an error if the server of a zoo.cfg would serve an empty, incomplete or stale tree. It returns
// ErrUnverified if it has found no such cause, but could not look everywhere.
func CheckStart(ctx context.Context, configPath string) error {
	return checkStart(ctx, configPath, true)
}

// CheckStartAsRoot is the part of CheckStart that the server cannot do itself. It reads none of the server's files.
func CheckStartAsRoot(ctx context.Context, configPath string) error {
	return checkStart(ctx, configPath, false)
}

func checkStart(ctx context.Context, configPath string, withVolumes bool) error {
	if !HasRecord(configPath) {
		return nil
	}
	r, err := loadRecord(configPath)
	if r == nil {
		return fmt.Errorf("%w: %w", ErrUnverified, cmp.Or(err, fs.ErrNotExist))
	}
	if withVolumes {
		if err := r.checkVolumes(configPath); err != nil {
			return err
		}
	}
	switch {
	case r.Offline == nil:
		return nil
	case r.Offline.IsIncomplete:
		return fmt.Errorf("the offline migration was interrupted: run '%s' again, or '%s'", r.commands(configPath).prepare, r.undoCommand(configPath))
	}
	return r.Offline.CheckNoLaterWrites(ctx, configPath)
}

// CheckNoLaterWrites returns ErrDiverged, with the choices, if a client has changed ZooKeeper's tree since the copy, and
// the original is neither disabled nor gone.
func (o *Original) CheckNoLaterWrites(ctx context.Context, configPath string) error {
	ctx, cancel := context.WithTimeout(ctx, originalTimeout)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- o.checkNoLaterWrites(configPath) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w: reading %s: %w", ErrUnverified, shown(o.Dirs...), ctx.Err())
	}
}

func (o *Original) checkNoLaterWrites(configPath string) error {
	if slices.ContainsFunc(o.Dirs, func(dir string) bool { return exists(filepath.Join(dir, retiredDir)) }) {
		return nil // any version-2 beside it is not the original
	}
	dirs := o.Dirs
	log, err := logWithWriteAfter(dirs, o.Zxid)
	if exported := o.exportDirs(); log == "" && err == nil && exported != nil {
		dirs = exported
		log, err = logWithWriteAfter(dirs, o.Zxid)
	}
	switch {
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w, because this user cannot read %s: run 'troupe check%s' as root", ErrUnverified, shown(dirs...), output.ConfigArgument(configPath))
	case err != nil:
		return fmt.Errorf("%w: %w", ErrUnverified, err)
	case log == "":
		return nil
	}
	var moves []string
	for _, dir := range dirs {
		moves = append(moves, fmt.Sprintf("mv -T %s %s", shellword.Quote(filepath.Join(dir, versionDir)), shellword.Quote(filepath.Join(dir, retiredDir))))
	}
	next := (&record{OldConfig: o.Config, Offline: &offline{}}).commands(configPath)
	return fmt.Errorf("%w, so there are two trees: %s has writes after zxid %v, which this server lacks. Choose one tree for all machines. "+
		"To keep ZooKeeper's, leave Troupe stopped and disabled, or migrate again, which discards Troupe's writes: "+
		"stop Troupe, run '%s --accept-data-loss --dry-run' while ZooKeeper runs, stop ZooKeeper, and repeat that without --dry-run. "+
		"To keep Troupe's and discard those writes, stop ZooKeeper, run '%s', start Troupe, and run '%s'",
		ErrDiverged, shown(log), o.Zxid, next.prepare, strings.Join(moves, " && "), next.retireOld)
}

// exportDirs returns ZooKeeper's present directories if a rollback has given it an export of Troupe's data there.
func (o *Original) exportDirs() []string {
	var lines settings
	_ = readerOf(o.Config).Try(func() error { // a removal of ZooKeeper's package takes the file away
		all, err := config.ReadProperties(o.Config)
		lines = config.ApacheSettings(all, nil, o.WorkingDir)
		return err
	})
	dirs := lines.dirs()
	if len(dirs) == 0 || slices.Equal(dirs, o.Dirs) || !exists(filepath.Join(dirs[0], versionDir, "exported")) {
		return nil
	}
	return dirs
}

func logWithWriteAfter(dirs []string, than wire.Zxid) (log string, err error) {
	err = readerOf(dirs...).Try(func() error {
		files, err := zookeeper.FindFiles(dirs[0], dirs[len(dirs)-1])
		if files != nil { // a damaged epoch file does not matter
			log, err = files.LogWithWriteAfter(than)
		}
		return err
	})
	return log, err
}

// readerOf returns the user as whom root reads ZooKeeper's files: the service's if that controls them, as it does if Troupe
// has run in ZooKeeper's directory, and otherwise nil.
func readerOf(paths ...string) *serviceuser.User {
	u := serviceuser.OfPackage()
	for _, path := range paths {
		if controls(u, path) || u.Owns(filepath.Join(path, versionDir)) {
			return u
		}
	}
	return nil
}

// controls reports whether a user owns a path or a directory above it, under that name or the real one.
func controls(u *serviceuser.User, path string) bool {
	for _, at := range []string{path, realPath(path)} {
		for ; at != filepath.Dir(at); at = filepath.Dir(at) {
			if u.Owns(at) {
				return true
			}
		}
	}
	return false
}

// shown lists paths for a message.
func shown(paths ...string) string { return output.EscapeForTerminal(strings.Join(paths, " and ")) }

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
