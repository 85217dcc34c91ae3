package inplace

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/apache"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/cmdutil/serviceuser"
	"troupe/persistence"
	"troupe/persistence/durable"
	"troupe/persistence/zookeeper"
)

const (
	// stagingDir becomes version-2. No server looks at it.
	stagingDir = ".version-2.copying"
	// asidePrefix begins the name of a directory with the data of an earlier attempt.
	asidePrefix = "before-migration-"
	// spareBytes is what a server needs on each disk, besides its copy and its checkpoint, to start and to accept writes.
	spareBytes = 16 * mebibyte
	blockBytes = 512 // the unit of stat(2)
)

// dataFile is a file in ZooKeeper's version-2.
type dataFile struct {
	path      string
	toDir     string // Troupe's dataDir or dataLogDir
	size      int64
	allocated int64 // less than size for a log, which ends with a hole
}

func ownDirs(c *config.Config) []string { return slices.Compact([]string{c.DataDir, c.DataLogDir}) }

// listData returns the files that an import reads.
func listData(files *zookeeper.Files, oldDataDir string, c *config.Config) (all []dataFile, err error) {
	others, logs := files.Paths()
	for _, name := range []string{"acceptedEpoch", "currentEpoch", "exported"} {
		if path := filepath.Join(oldDataDir, versionDir, name); exists(path) {
			others = append(others, path)
		}
	}
	names := map[string]bool{}
	for i, path := range slices.Concat(logs, others) {
		if names[filepath.Base(path)] { // both directories have this snapshot
			continue
		}
		names[filepath.Base(path)] = true
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		f := dataFile{path: path, toDir: c.DataDir, size: info.Size(), allocated: info.Size()}
		if i < len(logs) {
			f.toDir = c.DataLogDir
			f.allocated = min(f.size, info.Sys().(*syscall.Stat_t).Blocks*blockBytes)
		}
		all = append(all, f)
	}
	return all, nil
}

func allocatedBytes(files []dataFile) (sum int64) {
	for _, f := range files {
		sum += f.allocated
	}
	return sum
}

// checkSpace wants room for the copy, and for the checkpoint that the import writes.
func (p *offlinePlan) checkSpace() (problems []string) {
	c, old := p.config, p.old.settings.dirs()
	tree := newestFileBytes(old[0], "snapshot.*") + newestFileBytes(old[len(old)-1], "log.*")
	need := map[string]int64{c.DataLogDir: spareBytes, c.DataDir: spareBytes + tree}
	for _, f := range p.data {
		need[f.toDir] += f.allocated
	}
	if c.DataDir != c.DataLogDir && deviceOf(c.DataDir) == deviceOf(c.DataLogDir) {
		need[c.DataDir] += need[c.DataLogDir]
	}
	for _, dir := range ownDirs(c) {
		var free int64
		err := p.user.Try(func() error {
			leftovers, _ := os.ReadDir(filepath.Join(dir, stagingDir)) // of a command that was killed
			for _, entry := range leftovers {
				if info, err := entry.Info(); err == nil {
					need[dir] -= min(info.Size(), info.Sys().(*syscall.Stat_t).Blocks*blockBytes)
				}
			}
			return nil
		})
		if err == nil {
			free, err = persistence.FreeBytes(existingPart(dir))
		}
		if err != nil {
			problems = append(problems, "cannot check the disk space: "+err.Error())
		} else if free < need[dir] {
			problems = append(problems, fmt.Sprintf("there is no room for the copy: Troupe needs about %d MiB of disk space in %s, but %d MiB are free. "+
				"Free some space, or name another directory", need[dir]/mebibyte, shown(dir), free/mebibyte))
		}
	}
	return problems
}

// existingPart returns a path, or the nearest directory above it that exists.
func existingPart(path string) string {
	for !exists(path) && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}
	return path
}

func deviceOf(path string) string {
	var info unix.Stat_t
	_ = unix.Stat(existingPart(path), &info) // the caller's next step fails too
	return fmt.Sprint(info.Dev)
}

func checkWritable(dir string) error {
	dir = existingPart(dir)
	if err := serviceuser.TryWriting(dir); err != nil {
		return fmt.Errorf("cannot write to %s: %w", shown(dir), err)
	}
	return nil
}

// needsRoot reports whether root has to create a data directory, or to give an empty one to the server's user. It returns
// an error if that would not help, or if that user could redirect root.
func needsRoot(u *serviceuser.User, dir string) (bool, error) {
	err := u.Try(func() error { return checkWritable(dir) })
	switch {
	case err == nil:
		return false, nil
	case u == nil:
		return false, fmt.Errorf("this user %w", err)
	case !errors.Is(err, fs.ErrPermission), controls(u, dir):
		return false, fmt.Errorf("the server's user, %s, %w", u.Name, err)
	}
	above := existingPart(filepath.Dir(dir))
	if err := u.Try(func() error { return unix.Stat(above+"/.", new(unix.Stat_t)) }); err != nil {
		return false, fmt.Errorf("the server's user, %s, cannot reach %s: give that user search access to %s and the directories above it",
			u.Name, shown(dir), shown(above))
	}
	entries, _ := os.ReadDir(dir) // it may not exist
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" }) {
		return false, fmt.Errorf("%s has other files, and the server's user, %s, cannot write there: name a new directory in it", shown(dir), u.Name)
	}
	return true, nil
}

// makeDataDir makes sure that a directory exists, and that the server's user can write there.
func makeDataDir(u *serviceuser.User, dir string) error {
	byRoot, err := needsRoot(u, dir)
	if err != nil {
		return err
	}
	if !byRoot {
		return u.Try(func() error { return durable.MkdirAll(dir, 0o750) })
	}
	defer syscall.Umask(syscall.Umask(0o022)) // the user must be able to search the new directories above it
	if err := errors.Join(durable.MkdirAll(filepath.Dir(dir), 0o755), durable.MkdirAll(dir, 0o750)); err != nil {
		return err
	}
	uid, gid := u.IDs()
	return os.Lchown(realPath(dir), uid, gid)
}

func removeStaging(u *serviceuser.User, c *config.Config) error {
	return u.Try(func() (err error) {
		for _, dir := range ownDirs(c) {
			if path := filepath.Join(dir, stagingDir); exists(path) {
				err = errors.Join(err, os.RemoveAll(path))
			}
		}
		return err
	})
}

func (p *offlinePlan) copyData(ctx context.Context, meter *progress.Meter) error {
	inEachStagingDir := func(do func(string) error) error {
		return p.user.Try(func() (err error) {
			for _, dir := range ownDirs(p.config) {
				err = errors.Join(err, do(filepath.Join(dir, stagingDir)))
			}
			return err
		})
	}
	if err := inEachStagingDir(func(dir string) error { return os.Mkdir(dir, 0o750) }); err != nil {
		return err
	}
	var total int64
	for _, f := range p.data {
		total += f.size
	}
	meter.Start("copying", total, progress.UnitBytes)
	defer meter.Stop()
	reader := readerOf(p.old.settings.dirs()...)
	for _, f := range p.data {
		var from *os.File
		err := reader.Try(func() (err error) {
			from, err = openData(f.path)
			return err
		})
		if err != nil {
			return err
		}
		err = p.user.Try(func() error {
			return copySparse(ctx, filepath.Join(f.toDir, stagingDir, filepath.Base(f.path)), io.TeeReader(from, meter))
		})
		if err := errors.Join(err, from.Close()); err != nil {
			return err
		}
	}
	return inEachStagingDir(durable.SyncDir)
}

// openData opens one of ZooKeeper's files. A link there must not make root give away another user's file.
func openData(path string) (*os.File, error) {
	link, err := os.Lstat(path)
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	ownerOf := func(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Uid }
	if err == nil && (!info.Mode().IsRegular() || ownerOf(link) != 0 && ownerOf(link) != ownerOf(info)) {
		err = fmt.Errorf("%s is no plain file, or a link to another user's: replace it by a copy", shown(path))
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// copySparse writes a new file durably. It leaves holes for runs of zeros, of which each log has up to 64 MiB.
func copySparse(ctx context.Context, path string, from io.Reader) (err error) {
	const chunkBytes = 64 << 10
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, to.Close()) }()
	chunk, zeros := make([]byte, chunkBytes), make([]byte, chunkBytes)
	for offset := int64(0); ctx.Err() == nil; {
		n, err := from.Read(chunk)
		if !bytes.Equal(chunk[:n], zeros[:n]) {
			if _, err := to.WriteAt(chunk[:n], offset); err != nil {
				return err
			}
		}
		offset += int64(n)
		if errors.Is(err, io.EOF) {
			return errors.Join(to.Truncate(offset), to.Sync())
		}
		if err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// keepAside empties Troupe's directories for a new copy. It moves what a server has written or imported into a new
// subdirectory. isSpare says that a copy which no server has used was made by this package, and can be made again.
func keepAside(c *config.Config, isSpare bool, out io.Writer) error {
	isUnused := isSpare && !exists(c.StateDir()) && !exists(c.LogDir())
	name := asidePrefix + time.Now().UTC().Format("20060102T150405.000Z")
	for _, dir := range ownDirs(c) {
		entries, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		aside := ""
		for _, entry := range entries {
			path := filepath.Join(dir, entry.Name())
			isData := path == c.StateDir() || path == c.LogDir() || entry.Name() == datadir.StagingDir
			switch {
			case isUnused && (entry.Name() == versionDir || entry.Name() == "myid"):
				err = os.RemoveAll(path)
			case isData, entry.Name() == "myid", strings.HasPrefix(entry.Name(), versionDir):
				if aside == "" {
					aside = filepath.Join(dir, name)
					if err := durable.MkdirAll(aside, 0o750); err != nil {
						return err
					}
					fmt.Fprintf(out, "Troupe's former files are kept in %s.\n", shown(aside))
				}
				err = durable.Rename(path, filepath.Join(aside, entry.Name()))
			default:
				continue
			}
			if err := errors.Join(err, durable.SyncDir(dir)); err != nil {
				return err
			}
		}
	}
	if !exists(c.DataDir) {
		return nil
	}
	return apache.ForgetTakeover(c.DataDir)
}
