package config

import (
	"cmp"
	"path/filepath"
)

// Audit contains the settings of the audit log, which records each change and the user who made it.
type Audit struct {
	Enabled bool
	// Complete blocks the server, rather than drop events, while the audit log cannot be written.
	Complete bool
	Dir      string // "" if it is not set
	File     string // a path, or a name in Dir; "" if it is not set
}

const auditName = "zookeeper_audit.log"

// Path returns the path of the audit log. It is in defaultDir if the settings name no directory.
func (a Audit) Path(defaultDir string) string {
	name := cmp.Or(a.File, auditName)
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(cmp.Or(a.Dir, defaultDir), name)
}

func parseAuditFile(p *parser, e entry) {
	if path, ok := p.path(e); ok && path != auditName {
		p.cfg.Secure.Audit.File = path
	}
}

// parseLogDir parses the key log.dir. It accepts an empty value, because start scripts pass -Dzookeeper.log.dir=$DIR even if
// DIR is not set.
func parseLogDir(p *parser, e entry) {
	if e.value != "" {
		directoryRule(&p.cfg.Secure.Audit.Dir)(p, e)
	}
}

func auditKeys(c *Config) []Key {
	return []Key{
		supportedKey("audit.enable", "false", "whether changes are written to an audit log, with the user who made them", boolRule(&c.Secure.Audit.Enabled)),
		supportedKey("audit.complete", "false",
			"whether the server stops answering clients while it cannot write the audit log; with false, it keeps serving and drops the audit events",
			boolRule(&c.Secure.Audit.Complete)),
		supportedKey("auditlog.file", auditName, "the file name or path of the audit log", parseAuditFile),
		supportedKey("log.dir", "",
			"the directory of the audit log. The default is the directory of the server's log file; "+
				"without a log file it is $ZOO_LOG_DIR if that is set, and otherwise dataDir", parseLogDir),
		ignoredKey("audit.impl.class", "Troupe has only one audit log implementation", "org.apache.zookeeper.audit.slf4jauditlogger"),
	}
}
