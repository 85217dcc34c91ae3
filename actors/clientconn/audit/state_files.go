package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/rs/zerolog"

	"troupe/persistence/durable"
)

const (
	// runningName is an empty file that exists from a start until a clean stop. The log's last line could not tell a crash,
	// because the log may have been rotated, or deleted to make room.
	runningName = "troupe_audit.running"
	// savedName has the lines that the audit file did not take before a shutdown.
	savedName = "troupe_audit.saved"

	statePermissions = 0o640
)

// stateFiles carry what one run of a server knows about its audit log to the next run.
type stateFiles struct {
	dir string
	log zerolog.Logger

	mu    sync.Mutex
	ended bool
}

// begin returns the saved lines, and whether the last run may have lost events.
func (s *stateFiles) begin() (saved []byte, unclean bool, err error) {
	saved, err = s.readSaved()
	if err != nil {
		return nil, false, fmt.Errorf("cannot read the audit events that the last shutdown has saved: %w", err)
	}
	running := filepath.Join(s.dir, runningName)
	if _, err := os.Lstat(running); err == nil {
		return saved, true, nil
	}
	if err := durable.WriteFile(running, nil, statePermissions); err != nil {
		s.warn(err) // a full data disk must not keep the server from starting
	}
	return saved, false, nil
}

func (s *stateFiles) readSaved() ([]byte, error) {
	path := filepath.Join(s.dir, savedName)
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Size() > 2*maxSavedBytes:
		return nil, fmt.Errorf("%s is not a file that a server has written; move it away", path)
	}
	saved, err := os.ReadFile(path)
	if len(saved) > 0 && saved[len(saved)-1] != '\n' {
		saved = append(saved, '\n')
	}
	return saved, err
}

// removeSaved is called once the audit file has the saved lines.
func (s *stateFiles) removeSaved() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.ended { // a write that has hung must not remove what the shutdown has saved meanwhile
		s.remove(savedName)
	}
}

// end saves the unwritten lines. If clean is false, or they cannot be saved, the next start marks a gap.
func (s *stateFiles) end(unwritten []byte, clean bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	path := filepath.Join(s.dir, savedName)
	if len(unwritten) == 0 {
		s.remove(savedName)
	} else if err := durable.WriteFile(path, unwritten, statePermissions); err != nil {
		s.log.Error().Str("code", "audit_log_truncated").Err(err).
			Msg("the last events are missing from the audit log: they could be neither written nor saved while the server was shutting down")
		return
	} else {
		s.log.Warn().Str("code", "audit_events_saved").Str("file", path).
			Msg("the audit log cannot be written, so its last events are saved in dataDir; the next start appends them")
	}
	if clean {
		s.remove(runningName)
	}
}

func (s *stateFiles) remove(name string) {
	err := os.Remove(filepath.Join(s.dir, name))
	if err == nil {
		err = durable.SyncDir(s.dir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.warn(err)
	}
}

func (s *stateFiles) warn(err error) {
	s.log.Warn().Str("code", "audit_state_failed").Err(err).
		Msg("cannot update the audit log's files in dataDir, so the next start may misjudge whether events are missing")
}
