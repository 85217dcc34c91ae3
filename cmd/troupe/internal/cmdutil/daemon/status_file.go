package daemon

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"troupe/cluster/health"
)

// statusFileName names the file in dataDir that says why the server is unavailable. The client port cannot report the
// reason, because clients expect Apache ZooKeeper's response there.
const statusFileName = "troupe_server.status"

// SetUnavailableReason records why the server of dataDir is unavailable; "" means that it serves.
func SetUnavailableReason(dataDir, why string) error {
	path := filepath.Join(dataDir, statusFileName)
	if why != "" {
		return os.WriteFile(path, []byte(why+"\n"), 0o644)
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// codePrefix starts the last line of the status file, which has the reason's code.
const codePrefix = "\ncode: "

// SetStatus records why the server of dataDir is unavailable, or its warnings; the zero Reason means that all is well.
func SetStatus(dataDir string, r health.Reason) error {
	if r.Text == "" {
		return SetUnavailableReason(dataDir, "")
	}
	return SetUnavailableReason(dataDir, r.Text+codePrefix+r.Code)
}

// exitPrefix marks an exit reason in the status file, as opposed to an unavailability reason left by a killed server.
const exitPrefix = "ended: "

// SetExitReason records why the server of dataDir has failed.
func SetExitReason(dataDir, why string) error { return SetUnavailableReason(dataDir, exitPrefix+why) }

// SetPrivateExitReason is like SetExitReason for a reason that only the server's user and root may read, because it may quote
// a file with passwords.
func SetPrivateExitReason(dataDir, why string) error {
	if err := SetUnavailableReason(dataDir, ""); err != nil { // an existing file would keep its mode
		return err
	}
	return os.WriteFile(filepath.Join(dataDir, statusFileName), []byte(exitPrefix+why+"\n"), 0o600)
}

// ExitReason returns why the last server of dataDir failed, or "" if it did not or the reason is unknown.
func ExitReason(dataDir string) string {
	why, is := strings.CutPrefix(UnavailableReason(dataDir), exitPrefix)
	if !is {
		return ""
	}
	return why
}

// ExitReasonWriteFailed reports whether the last server of dataDir failed to record its exit reason. On a full disk the status
// file is created but stays empty.
func ExitReasonWriteFailed(dataDir string) bool {
	info, err := os.Stat(filepath.Join(dataDir, statusFileName))
	return err == nil && info.Size() == 0
}

// UnavailableReason returns why the server of dataDir is unavailable, or "".
func UnavailableReason(dataDir string) string { return Status(dataDir).Text }

// Status reads the server's status file, and returns its unavailability reason or warnings.
func Status(dataDir string) health.Reason {
	b, err := os.ReadFile(filepath.Join(dataDir, statusFileName))
	if err != nil {
		return health.Reason{} // there is no file, or this user may not read it
	}
	text := strings.TrimSpace(string(b))
	if i := strings.LastIndex(text, codePrefix); i >= 0 {
		return health.Reason{Code: text[i+len(codePrefix):], Text: text[:i]}
	}
	return health.Reason{Text: text}
}
