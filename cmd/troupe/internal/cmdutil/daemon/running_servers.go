package daemon

import (
	"github.com/prometheus/procfs"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
)

// RunningServer is a server process on this machine.
type RunningServer struct {
	Pid        int
	WorkingDir string // against which it has resolved a relative dataDir
	ConfigPath string // "" for a server without a zoo.cfg
	DataDir    string

	settings settings
}

// Config returns a configuration that has only the server's paths and ports.
func (s RunningServer) Config() *config.Config { return s.settings.applyTo(config.Config{}) }

// RunningServers returns the servers of this user or, for root, of all users. It finds none without Linux's /proc.
func RunningServers() (all []RunningServer) {
	processes, _ := procfs.AllProcs() // none after an error
	for _, process := range processes {
		dir, err := process.Cwd()
		if err != nil || dir == "" { // the process is another user's, or has ended
			continue
		}
		s, known := settingsOf(process.PID)
		if !known {
			continue
		}
		if holder, _, _ := datadir.LockHolder(s.DataDir); holder == process.PID { // any process can announce any directory
			all = append(all, RunningServer{Pid: process.PID, WorkingDir: dir, ConfigPath: s.ConfigPath, DataDir: s.DataDir, settings: s})
		}
	}
	return all
}
