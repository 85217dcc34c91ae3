package imageconfig

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"troupe/actors/data/datadir"
	"troupe/actors/sys/background"
	"troupe/cmd/troupe/cmdutil/output"
)

// The bounds of the search for data in one volume, which may be huge, or hang.
const (
	maxSearchDepth   = 6
	maxSearchedDirs  = 2000
	maxEntriesPerDir = 1000
	searchTimeout    = 2 * time.Second
)

// maxNamedDirs limits the length of the message.
const maxNamedDirs = 5

// reportOtherData refuses to start with an empty data directory while any volume has data that may be this server's. The
// directory troupe says that the user wants that. It also refuses data that are discarded with the container, while a named
// volume has others, unless that volume is read-only, like one from which a script copies the data for a test.
func (s *Setup) reportOtherData(e Environment, refuse func(format string, args ...any)) {
	dataDir, volumes := s.Config.DataDir, e.MountPoints
	isEmpty := !e.hasData(dataDir)
	switch {
	case isEmpty && e.exists(dataDir, troupeFiles), !isEmpty && e.IsPersistent(dataDir):
		return
	case !isEmpty:
		volumes = slices.DeleteFunc(slices.Clone(volumes), func(dir string) bool { return !e.IsPersistent(dir) })
	}
	others := slices.DeleteFunc(findData(volumes), func(dir string) bool {
		isOwnLog := e.IsSameFile(dir, s.Config.DataLogDir) && !e.exists(dir, troupeFiles, "state*")
		isSeed := !isEmpty && e.IsReadOnly(dir)
		return isOwnLog || isSeed || e.IsSameFile(dir, dataDir) || slices.Contains(s.reportedDirs, dir) || s.isOfAnotherServer(dir)
	})
	if len(others) == 0 {
		return
	}
	others = others[:min(len(others), maxNamedDirs)]
	for i, dir := range others {
		others[i] = output.EscapeForTerminal(dir)
	}
	problem, otherwise := "is empty", "create the directory "+s.Config.StateDir()
	switch {
	case !isEmpty:
		problem = "is not in a named volume"
		otherwise = "do not mount their volume, or mount it read-only"
	case !e.IsPersistent(dataDir):
		otherwise = "do not mount their volume"
	}
	refuse("the data directory %s %s, but there are data in %s: if they are this server's, set %s. To start without them, %s. "+
		"See Volumes in 'troupe help docker'", dataDir, problem, strings.Join(others, ", "), s.dataDirSetting(others[0]), otherwise)
}

// isOfAnotherServer recognizes the other members' directories in a volume that they share: by the id, or by the running server.
func (s *Setup) isOfAnotherServer(dir string) bool {
	if _, isInUse, _ := datadir.LockHolder(dir); isInUse { // an unreadable lock proves nothing
		return true
	}
	id, err := os.ReadFile(filepath.Join(dir, "myid"))
	hasOwnID := len(s.Config.OtherServers()) > 0 && !s.Config.Gather.Enabled()
	return err == nil && hasOwnID && strings.TrimSpace(string(id)) != fmt.Sprint(s.Config.MyID)
}

// findData returns the data directories in the volumes that answer in time.
func findData(volumes []string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), searchTimeout)
	defer cancel()
	var mu sync.Mutex
	var found []string
	var searches sync.WaitGroup
	for _, volume := range volumes {
		searches.Go(func() {
			searchVolume(ctx, volume, volumes, func(dir string) {
				mu.Lock()
				defer mu.Unlock()
				found = append(found, dir)
			})
		})
	}
	background.NewTask(searches.Wait).Run(searchTimeout)
	mu.Lock()
	defer mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(found)))
}

// searchVolume searches breadth-first. It follows no links, and leaves out backups and the other volumes.
func searchVolume(ctx context.Context, volume string, volumes []string, found func(dir string)) {
	queue := []string{volume}
	for i := 0; i < len(queue) && ctx.Err() == nil; i++ {
		dir := queue[i]
		if isBackup(dir) {
			continue
		}
		if isDataDir(dir) {
			found(dir)
		}
		if len(queue) >= maxSearchedDirs || strings.Count(dir[len(volume):], "/") == maxSearchDepth {
			continue
		}
		for _, entry := range firstEntries(dir) {
			path := filepath.Join(dir, entry.Name())
			isServersOwn := entry.Name() == troupeFiles && isDataDir(dir) // it may hold quarantined data
			if entry.IsDir() && !isServersOwn && !slices.Contains(volumes, path) {
				queue = append(queue, path)
			}
		}
	}
}

// isDataDir is like Environment.hasData, for a directory whose name is not a pattern.
func isDataDir(dir string) bool {
	has := func(subdir, prefix string) bool {
		return slices.ContainsFunc(firstEntries(filepath.Join(dir, subdir)), func(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), prefix) })
	}
	return has(troupeFiles, "state") || has(apacheFiles, "snapshot.") || has(apacheFiles, "log.")
}

// isBackup recognizes a directory of 'troupe backup'. It has snapshots in ZooKeeper's layout, but no server must run on it.
func isBackup(dir string) bool {
	has := func(name string) bool { return exists(filepath.Join(dir, name)) }
	return has("manifest.json") && slices.ContainsFunc([]string{apacheFiles, "timelines"}, has)
}

// firstEntries returns nothing for a file, and for a directory that this user cannot read.
func firstEntries(dir string) []fs.DirEntry {
	f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	entries, _ := f.ReadDir(maxEntriesPerDir) // those before an error count
	return entries
}
