package daemon

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/persistence/durable"
)

// Ports are the ports of a server without a zoo.cfg, which has them only on its command line. 0 means unknown.
type Ports struct {
	Client int `json:"client_port"`
	Admin  int `json:"admin_port"`
}

func portsFilePath(dataDir string) string { return filepath.Join(dataDir, "troupe_server.ports") }

// RecordPorts stores a server's ports for LastPorts. A server with a zoo.cfg only removes those of its predecessor.
func RecordPorts(cfg *config.Config) error {
	if cfg.File != "" {
		if err := os.Remove(portsFilePath(cfg.DataDir)); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text, _ := json.Marshal(Ports{Client: cfg.ClientPort, Admin: cfg.Admin.Port}) // cannot fail for numbers
	return durable.WriteFile(portsFilePath(cfg.DataDir), text, 0o644)
}

// LastPorts returns the ports that the server in dataDir announces, or else those that were last recorded.
func LastPorts(dataDir string) Ports {
	pid, _, _ := datadir.LockHolder(dataDir) // the command looks for the server again, and reports the error
	if s, known := settingsOf(pid); known {
		return Ports{Client: s.ClientPort, Admin: s.AdminPort}
	}
	var recorded Ports
	if text, err := os.ReadFile(portsFilePath(dataDir)); err != nil || json.Unmarshal(text, &recorded) != nil {
		return Ports{}
	}
	return recorded
}
