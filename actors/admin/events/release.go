package events

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/config"
	"troupe/actors/telemetry/event"
)

// WrittenBefore reports whether the last release that has run on a server's data is older than the given one. Releases
// before 0.3.0 keep no history, so data without one count as theirs, unless they have just been restored.
func WrittenBefore(cfg *config.Config, release string) bool {
	entries, err := os.ReadDir(cfg.StateDir())
	isEmpty := err == nil && len(entries) == 0 // as after a first start that has failed
	if isEmpty || errors.Is(err, fs.ErrNotExist) {
		return false
	}
	history, _ := readHistory(cfg.DataDir) // an unreadable history proves no start
	if start := (&Recorder{events: history}).latestWithCode(codeStarted, codeStartedUnclean); start != nil {
		return slices.Compare(releaseNumbers(start.Detail), releaseNumbers(release)) < 0
	}
	paths, _ := event.OfflineFiles(cfg.DataDir)
	for _, path := range paths {
		if e, err := event.ReadOffline(path); err == nil && e.Type == event.BackupRestored {
			return false
		}
	}
	return true
}

// releaseNumbers returns the parts of a version, because as text 0.10.0 comes before 0.9.0.
func releaseNumbers(release string) (numbers []int) {
	for part := range strings.SplitSeq(release, ".") {
		n, _ := strconv.Atoi(part) // a malformed part counts as the oldest
		numbers = append(numbers, n)
	}
	return numbers
}
