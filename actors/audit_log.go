package actors

import (
	"cmp"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/rs/zerolog"

	"troupe/actors/clientconn/audit"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/logfile"
)

// OpenAuditLog opens the audit log in the directory of logPath, if the configuration enables it. It returns one callback
// that records client writes, and one that records admin server actions.
func OpenAuditLog(cfg *config.Config, logPath string, log zerolog.Logger) (
	writes responder.Audit, admin func(audit.AdminEvent), closeLog func() error, err error,
) {
	if !cfg.Secure.Audit.Enabled {
		return nil, nil, func() error { return nil }, nil
	}
	dir := cmp.Or(os.Getenv("ZOO_LOG_DIR"), cfg.DataDir)
	if logPath != "" {
		dir = filepath.Dir(logPath)
	}
	file, err := logfile.Open(cfg.Secure.Audit.Path(dir))
	if err != nil {
		return nil, nil, nil, fmt.Errorf("audit.enable: %w", err)
	}
	self := strconv.Itoa(os.Getuid())
	if u, err := user.Current(); err == nil {
		self = u.Username
	}
	if k := cfg.Secure.Login.Kerberos; k != nil {
		self = k.Principal
	}
	l := audit.New(audit.Options{File: file, ServerUser: self, BlockWhenFull: cfg.Secure.Audit.Complete, Log: log})
	return l.Add, l.AddAdminEvent, func() error {
		l.Close()
		return file.Close()
	}, nil
}
