package events

import (
	"errors"
	"io/fs"
	"os"

	"troupe/actors/config"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/version"
)

// WrittenByEarlierRelease reports whether a server has data that this release has neither run on nor restored. Releases
// before 0.3.0 keep no history, so data without one count as theirs.
func WrittenByEarlierRelease(cfg *config.Config) bool {
	entries, err := os.ReadDir(cfg.StateDir())
	isEmpty := err == nil && len(entries) == 0 // as after a first start that has failed
	if isEmpty || errors.Is(err, fs.ErrNotExist) {
		return false
	}
	history, _ := readHistory(cfg.DataDir) // an unreadable history proves no start
	if start := (&Recorder{events: history}).latestWithCode(codeStarted, codeStartedUnclean); start != nil {
		return start.Detail != version.Number
	}
	paths, _ := event.OfflineFiles(cfg.DataDir)
	for _, path := range paths {
		if e, err := event.ReadOffline(path); err == nil && e.Type == event.BackupRestored {
			return false
		}
	}
	return true
}
