package imageconfig

import (
	"os"
	"path/filepath"
	"strings"

	"troupe/persistence/durable"
)

// dataDirs returns the directories of the snapshot and of the transaction log.
func (s *Setup) dataDirs() []string {
	switch {
	case s.Config == nil:
		return nil
	case s.Config.DataLogDir == s.Config.DataDir:
		return []string{s.Config.DataDir}
	}
	return []string{s.Config.DataDir, s.Config.DataLogDir}
}

// findOwnDirs finds the data directories that are in a volume, or that the image or a variable stands for. Any other may
// be missing because its volume is, and root must not create it: the server would start with an empty tree.
func (s *Setup) findOwnDirs(v *variables, e Environment) {
	parents := []string{officialData, officialLog, bitnamiVolume, v.value("ZOO_DATA_DIR"), v.value("ZOO_DATA_LOG_DIR")}
	for _, dir := range s.dataDirs() {
		isOwn := e.IsMounted(dir)
		for _, parent := range parents {
			absolute, err := filepath.Abs(parent)
			isOwn = isOwn || parent != "" && err == nil && strings.HasPrefix(dir+"/", absolute+"/")
		}
		if isOwn {
			s.ownDirs = append(s.ownDirs, dir)
		}
	}
}

// CreateDataDirs creates the directories that the server's user may be unable to create.
func (s *Setup) CreateDataDirs() error {
	for _, dir := range s.ownDirs {
		if err := durable.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	if os.Getuid() != 0 {
		return nil
	}
	return durable.MkdirAll(s.ServerLogDir, 0o755)
}

// InitializeData writes the files that a new server needs in its data directory.
func (s *Setup) InitializeData() error {
	if s.Config == nil {
		return nil
	}
	if err := s.recordRootACL(); err != nil || s.MyID == "" {
		return err
	}
	return s.writeDataFile(s.myIDPath(), s.MyID)
}

func (s *Setup) writeDataFile(path, line string) error {
	if err := durable.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return durable.WriteFile(path, []byte(line+"\n"), 0o644)
}
