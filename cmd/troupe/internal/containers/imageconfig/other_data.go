package imageconfig

import (
	"fmt"
	"path/filepath"
	"slices"

	"troupe/actors/data/datadir"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// dirsWithData returns those directories of the widely used images that are in a volume, and have data. A directory that
// may have only a log comes last.
func (e Environment) dirsWithData() (dirs []string) {
	for _, pattern := range append(slices.Clone(usualDataDirs), confluentLog) {
		for _, dir := range e.Glob(pattern) {
			if e.IsMounted(dir) && e.hasData(dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

// reportOtherData refuses to start with an empty data directory while a volume at another image's path has data that may be
// this server's, even if the user has chosen the directory. The directory troupe says that the user wants that. It also refuses
// data that are discarded with the container, while such a named volume has others, unless that volume is read-only, like one
// from which a script copies the data for a test.
func (s *Setup) reportOtherData(e Environment, refuse func(format string, args ...any)) {
	dataDir := s.Config.DataDir
	isEmpty := !e.hasData(dataDir)
	if s.hasReportedData || isEmpty && e.exists(dataDir, troupeFiles) || !isEmpty && e.IsPersistent(dataDir) {
		return
	}
	others := slices.DeleteFunc(e.dirsWithData(), func(dir string) bool {
		isOwnLog := e.IsSameFile(dir, s.Config.DataLogDir) && !e.exists(dir, troupeFiles, "state*")
		isSeed := !isEmpty && (!e.IsPersistent(dir) || e.IsReadOnly(dir))
		return isOwnLog || isSeed || e.IsSameFile(dir, dataDir) || s.isOfAnotherServer(dir)
	})
	if len(others) == 0 {
		return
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
		"See Volumes in 'troupe help docker'", dataDir, problem, output.EscapeForTerminal(others[0]), s.directorySettings(e, others[0]), otherwise)
	s.hasReportedData = true
}

// isOfAnotherServer recognizes the other members' directories in a volume that they share: by the id, or by the running server.
func (s *Setup) isOfAnotherServer(dir string) bool {
	if _, isInUse, _ := datadir.LockHolder(dir); isInUse { // an unreadable lock proves nothing
		return true
	}
	id, err := readText(filepath.Join(dir, "myid"))
	hasOwnID := len(s.Config.OtherServers()) > 0 && !s.Config.Gather.Enabled()
	return err == nil && hasOwnID && id != fmt.Sprint(s.Config.MyID)
}
