package imageconfig

import (
	"path/filepath"
	"strings"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// The volumes of the official image, of Bitnami's and of Confluent's.
const (
	officialData  = "/data"
	officialLog   = "/datalog"
	bitnamiVolume = "/bitnami"
	bitnamiData   = "/bitnami/zookeeper/data"
	confluentData = "/var/lib/zookeeper/data"
	confluentLog  = "/var/lib/zookeeper/log"
)

// The subdirectories of a data directory in which Troupe and Apache ZooKeeper keep their files.
const (
	troupeFiles = "troupe"
	apacheFiles = "version-2"
)

// usualDataDirs are the patterns of the data directories of the widely used ZooKeeper images.
var usualDataDirs = []string{officialData, bitnamiData, "/var/lib/zookeeper", confluentData, "/opt/zookeeper*/data"}

func (e Environment) exists(pattern ...string) bool {
	return len(e.Glob(filepath.Join(pattern...))) > 0
}

func (e Environment) hasTroupeLog(dir string) bool { return e.exists(dir, troupeFiles, "log*") }

// hasData reports whether a server, Troupe or Apache ZooKeeper, has stored a tree in dir.
func (e Environment) hasData(dir string) bool {
	return e.exists(dir, troupeFiles, "state*") || e.exists(dir, apacheFiles, "*")
}

// addDirectories adds the directories of the data and of the transaction log, unless the user's own lines set them.
func (s *Setup) addDirectories(v *variables, e Environment) {
	const unset = "/dev/null/unset"
	own, err := config.LoadPreview(s.ConfigPath, "dataDir="+unset+"\ndataLogDir="+unset+"\n"+s.ZooCfg(), "")
	if err != nil {
		v.refuse("%w", err)
		return
	}
	var lines []string
	s.generatedDataDir = own.DataDir
	if own.DataDir == unset {
		if s.generatedDataDir = v.value("ZOO_DATA_DIR"); s.generatedDataDir == "" {
			s.generatedDataDir = s.defaultDataDir(v, e)
		}
		lines = append(lines, "dataDir="+s.generatedDataDir)
	}
	s.generatedLogDir = own.DataLogDir
	if own.DataLogDir == unset {
		if s.generatedLogDir = v.value("ZOO_DATA_LOG_DIR"); s.generatedLogDir == "" {
			s.generatedLogDir = s.defaultLogDir(v, e, s.generatedDataDir)
		}
		if s.generatedLogDir != "" {
			lines = append(lines, "dataLogDir="+s.generatedLogDir)
		}
	}
	s.lines, s.lineIndex = append(lines, s.lines...), nil
}

// reportDiscardedData reports a server that has a named volume, and still keeps data where they are discarded with the container.
// It refuses only a new server. One that has data would be no safer, and the usual answer to a refusal is to recreate the container.
func (s *Setup) reportDiscardedData(e Environment, refuse func(format string, args ...any)) {
	data, log := s.Config.DataDir, s.Config.DataLogDir
	isNew := !e.IgnoresServerID && !e.hasData(data) && !e.exists(data, troupeFiles)
	report, remedy := s.warn, "see"
	if isNew {
		report, remedy = refuse, "mount one there, and see"
	}
	const problem = "%s is in %s, where no named volume is mounted, so the server cannot start again once this container is removed: " +
		"%s Volumes in 'troupe help docker'"
	switch {
	case s.hasReportedData: // its remedy changes the directories
	case e.isKept(data) && e.isInEmptyDir(log): // only the user puts a new log there
		s.warn(problem, "the transaction log", log, "see")
	case e.isKept(log) && e.isInEmptyDir(data):
		s.warn(problem, "the snapshot", data, "see")
	case e.isKept(data) && !e.isKept(log), e.isInEmptyDir(data) && !e.IsPersistent(log): // an emptyDir outlives a container, too
		report(problem, "the transaction log", log, remedy)
	case e.isKept(log) && !e.IsPersistent(data), e.isInEmptyDir(log) && !e.IsPersistent(data):
		report(problem, "the snapshot", data, remedy)
	case isNew && !e.IsPersistent(data):
		for _, pattern := range usualDataDirs {
			if dirs := e.Glob(pattern); len(dirs) > 0 && e.isKept(dirs[0]) && !e.hasData(dirs[0]) {
				refuse("the volume at %s would stay empty, and the data in %s would be discarded with this container: set %s, "+
					"or remove that mount. See Volumes in 'troupe help docker'", dirs[0], data, s.directorySettings(e, dirs[0]))
				return
			}
		}
	}
}

// defaultDataDir chooses between the volumes of the two images.
func (s *Setup) defaultDataDir(v *variables, e Environment) string {
	if !e.IsMounted(bitnamiData) && !e.hasData(bitnamiData) {
		return officialData
	}
	inOfficial, inBitnami := e.hasData(officialData), e.hasData(bitnamiData)
	keepsOfficial := inOfficial && e.IsPersistent(officialData) || !s.BitnamiLayout && e.isKept(officialData)
	isStray := !s.BitnamiLayout && e.exists(officialData, apacheFiles) // the official image has run here, and has ignored the volume
	switch {
	case inOfficial && inBitnami && !e.IsPersistent(officialData):
		v.refuse("both %[1]s and %[2]s have data, and %[1]s is discarded with this container: set ZOO_DATA_DIR=%[2]s. "+
			"To keep the data of %[1]s instead, first empty %[2]s, and move them there. See Volumes in 'troupe help docker'", officialData, bitnamiData)
	case inOfficial && inBitnami:
		v.refuse("both %s and %s have data: set ZOO_DATA_DIR to the directory that the server is to use", officialData, bitnamiData)
	case inBitnami:
		return bitnamiData
	case keepsOfficial, isStray:
		s.warn("the volume at %s is not used: the data are in %s", bitnamiVolume, officialData)
	case inOfficial:
		v.refuse("the volume at %[1]s is empty, and the server's data are in %[2]s, which is discarded with this container: "+
			"move the data to %[3]s. See Volumes in 'troupe help docker'",
			bitnamiVolume, officialData, bitnamiData)
	default:
		return bitnamiData
	}
	return officialData
}

// defaultLogDir returns the directory of the transaction log, or "" for the data directory. An existing log stays where
// it is. A new log never goes to a volume that would be discarded while the snapshot is kept.
func (s *Setup) defaultLogDir(v *variables, e Environment, dataDir string) string {
	beside, apart := e.hasTroupeLog(dataDir), e.hasTroupeLog(officialLog)
	switch {
	case e.IsSameFile(dataDir, officialLog): // one volume is mounted at both
		return ""
	case beside && apart && dataDir != bitnamiData:
		v.refuse("both %s and %s have a transaction log: set ZOO_DATA_LOG_DIR to the directory that the server used last", dataDir, officialLog)
		return ""
	case beside:
		return ""
	case apart:
		return officialLog
	case e.ScriptLogDir != "" && e.hasTroupeLog(e.ScriptLogDir) && !e.hasData(e.ScriptLogDir): // the script has exported it
		return e.ScriptLogDir
	case dataDir != bitnamiData && e.exists(officialLog, apacheFiles, "*"):
		return officialLog
	case dataDir == bitnamiData:
		return ""
	case s.BitnamiLayout && e.ScriptLogDir != officialLog: // a script that exports /datalog would find no log there at its second start
		return ""
	case e.IsPersistent(dataDir) && !e.IsPersistent(officialLog), e.isKept(dataDir) && !e.isKept(officialLog):
		return ""
	}
	return officialLog
}

// refuseIgnoredData refuses to start with an empty tree while a volume has data where another image keeps them.
func (s *Setup) refuseIgnoredData(v *variables, e Environment, refuse func(format string, args ...any)) {
	dataDir := s.Config.DataDir
	isChosen := !s.keepsZooCfg && v.value("ZOO_DATA_DIR") != "" && !s.BitnamiLayout // Bitnami's image ignores ZOO_DATA_DIR
	if isChosen || e.hasData(dataDir) {
		return
	}
	for _, dir := range e.dirsWithData() {
		if s.hasReportedData || !e.IsPersistent(dir) || dir == confluentLog {
			continue
		}
		remedy := s.directorySettings(e, dir)
		if e.separateLogOf(dir) == "" {
			remedy += ", and mount the transaction log at " + officialLog + " if it is elsewhere"
		}
		refuse("the data directory %s is empty, but the volume at %s has data: set %s. To start with an empty tree, remove that mount", dataDir, dir, remedy)
		s.hasReportedData = true
	}
}

// separateLogOf returns the directory in which another image has the transaction log of a data directory, or "".
func (e Environment) separateLogOf(dataDir string) string {
	if dataDir == confluentData && (e.hasTroupeLog(confluentLog) || e.exists(confluentLog, apacheFiles, "log.*")) {
		return confluentLog
	}
	return ""
}

// directorySettings says how the user selects a data directory, and its transaction log.
func (s *Setup) directorySettings(e Environment, dataDir string) string {
	dataKey, logKey := "dataDir=", "dataLogDir="
	if !s.keepsZooCfg && strings.HasPrefix(s.ZooCfg(), dataKey) {
		dataKey, logKey = "ZOO_DATA_DIR=", "ZOO_DATA_LOG_DIR="
	}
	settings := dataKey + output.EscapeForTerminal(dataDir)
	if log := e.separateLogOf(dataDir); log != "" {
		settings += " and " + logKey + log
	}
	if s.keepsZooCfg {
		settings += " in " + s.ConfigPath
	}
	return settings
}
