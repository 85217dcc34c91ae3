package importer

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/persistence"
	"troupe/persistence/zookeeper"
)

// StaleDataWarning tells operators after an import that backup jobs which copy version-2 keep succeeding, but copy
// stale data.
const StaleDataWarning = "version-2 is no longer updated, so backup jobs that copy it get stale data; use 'troupe backup' instead"

// readmeName is the name of the warning file next to ZooKeeper's version-2 directory.
const readmeName = "version-2.is-old.txt"

const staleDataNotice = `The files in version-2 are those of an Apache ZooKeeper whose data Troupe has taken over. The server neither
reads nor changes them any more: whoever copies them for a backup copies the data of the time of this file.

To back up the data, use 'troupe backup'. 'troupe help backups' says how, and 'troupe help migration' how to go back.
`

// HasStaleDataWarningFile reports whether dataDir has the file that warns that ZooKeeper's version-2 directory is stale.
func HasStaleDataWarningFile(cfg *config.Config) bool {
	_, err := os.Stat(filepath.Join(cfg.DataDir, readmeName))
	return err == nil
}

// writeReadme writes the warning file next to each version-2 directory.
func writeReadme(cfg *config.Config) (err error) {
	for _, dir := range []string{cfg.DataDir, cfg.DataLogDir} {
		if _, missing := os.Stat(filepath.Join(dir, "version-2")); missing == nil {
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, readmeName), []byte(staleDataNotice), 0o644))
		}
	}
	return err
}

// ensureReadme writes the warning file if an earlier release imported the data without it.
func ensureReadme(cfg *config.Config, o persistence.Options, log zerolog.Logger) error {
	files, err := zookeeper.FindFilesIn(o.Files, cfg.DataDir, cfg.DataLogDir)
	// Unreadable files have been logged already, and files that Troupe has exported need no warning.
	if err != nil || files == nil || files.ExportedZxid != 0 || HasStaleDataWarningFile(cfg) {
		return nil
	}
	standing, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err == nil && standing.ImportedZxid != 0 {
		log.Warn().Str("code", "import_old_files_stale").AnErr("text_file", writeReadme(cfg)).Msg(StaleDataWarning)
	}
	return err
}
