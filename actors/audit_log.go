package actors

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/rs/zerolog"

	"troupe/actors/clientconn/audit"
	"troupe/actors/config"
	"troupe/actors/telemetry/logfile"
)

// OpenAuditLog opens the audit log in the directory of logPath. It returns nil if the configuration disables it. The caller
// holds the lock on dataDir.
func OpenAuditLog(cfg *config.Config, logPath string, log zerolog.Logger) (*audit.Log, error) {
	if !cfg.Secure.Audit.Enabled {
		return nil, nil
	}
	dir := cmp.Or(os.Getenv("ZOO_LOG_DIR"), cfg.DataDir)
	if logPath != "" {
		dir = filepath.Dir(logPath)
	}
	file, err := logfile.Open(cfg.Secure.Audit.Path(dir))
	if err != nil {
		return nil, fmt.Errorf("audit.enable: %w", err)
	}
	self := strconv.Itoa(os.Getuid())
	if u, err := user.Current(); err == nil {
		self = u.Username
	}
	if k := cfg.Secure.Login.Kerberos; k != nil {
		self = k.Principal
	}
	l, err := audit.Open(audit.Options{File: file, StateDir: cfg.DataDir, ServerUser: self, Complete: cfg.Secure.Audit.Complete, Log: log})
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return l, nil
}
