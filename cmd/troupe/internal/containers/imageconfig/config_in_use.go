package imageconfig

import (
	"os"
	"path/filepath"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/persistence/durable"
)

// inUseFile, in the configuration directory, has the path of the file that the container's command has named. The commands
// of 'docker exec' and health checks do not see that command.
const inUseFile = "config-in-use"

// RecordConfigInUse makes the configuration of a server that is about to start the default of other commands, unless
// another server runs in the container.
func (s *Setup) RecordConfigInUse() {
	if s.Config == nil || ConfigInUse(s.ConfDir) != "" || isRunning(filepath.Join(s.ConfDir, "zoo.cfg")) {
		return
	}
	// In a read-only directory these fail, and the other commands have to name the file, too.
	if path := filepath.Join(s.ConfDir, inUseFile); s.isNamed {
		_ = durable.WriteFile(path, []byte(s.ConfigPath), 0o644)
	} else {
		_ = os.Remove(path)
	}
}

// ConfigInUse returns the recorded configuration if its server runs, or "".
func ConfigInUse(confDir string) string {
	path, err := os.ReadFile(filepath.Join(confDir, inUseFile))
	if err != nil || !isRunning(string(path)) {
		return ""
	}
	return string(path)
}

func isRunning(configPath string) bool {
	cfg, err := config.LoadPartial(configPath)
	if err != nil {
		return false
	}
	_, running, err := datadir.LockHolder(cfg.DataDir)
	return running && err == nil
}
