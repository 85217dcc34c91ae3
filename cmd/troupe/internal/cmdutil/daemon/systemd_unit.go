package daemon

import (
	"troupe/actors/data/datadir"
	"troupe/actors/sys/systemd"
)

// SystemdUnit returns the systemd service whose main process serves dataDir. It returns "" if there is none, or if the
// caller may not inspect that process.
func SystemdUnit(dataDir string) string {
	pid, running, err := datadir.LockHolder(dataDir)
	if err != nil || !running {
		return ""
	}
	return systemd.Unit(pid)
}
