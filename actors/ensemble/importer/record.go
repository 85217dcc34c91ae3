package importer

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/persistence"
	"troupe/persistence/durable"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// A text file beside version-2 records that those files were imported, and warns whoever looks at the directory. It is
// outside the directory "troupe", so that it stays when an operator moves the server's data aside.

// StaleDataWarning tells operators after an import that backup jobs which copy version-2 keep succeeding, but copy
// stale data.
const StaleDataWarning = "version-2 is no longer updated, so backup jobs that copy it get stale data; use 'troupe backup' instead"

const recordName = "version-2.is-old.txt"

// recordText is followed by zxidLabel and the last imported zxid. Releases up to 0.10.0 write no zxid.
const recordText = `The files in version-2 are those of an Apache ZooKeeper whose data Troupe has taken over. The server neither
reads nor changes them any more: whoever copies them for a backup copies the data of the time of this file.

To back up the data, use 'troupe backup'. 'troupe help backups' says how, and 'troupe help migration' how to go back.

Keep this file as long as version-2 exists. Without it, a server that you empty imports those files again.
`

const zxidLabel = "Imported up to zxid "

// RecordPath returns the file that records the import. Its copy in dataLogDir counts only if dataDir has lost both the
// record and ZooKeeper's files, as on a new disk: logs that were never purged can be imported without a snapshot.
func RecordPath(cfg *config.Config) string {
	snapshots, _ := os.ReadDir(filepath.Join(cfg.DataDir, "version-2")) // an import would report an unreadable directory
	if len(snapshots) == 0 && !HasRecord(cfg.DataDir) && HasRecord(cfg.DataLogDir) {
		return filepath.Join(cfg.DataLogDir, recordName)
	}
	return filepath.Join(cfg.DataDir, recordName)
}

// HasRecord reports whether ZooKeeper's files in a directory were imported. They may have been moved away since.
func HasRecord(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, recordName))
	return err == nil
}

// HasStaleDataWarningFile reports whether a server has the file that warns that ZooKeeper's version-2 directory is stale.
func HasStaleDataWarningFile(cfg *config.Config) bool {
	return HasRecord(filepath.Dir(RecordPath(cfg)))
}

// record is what the file says.
type record struct {
	exists bool
	zxid   wire.Zxid // 0 if it is not known
}

// readRecord takes a file that it cannot read or parse for one without a zxid, which never causes an import.
func readRecord(cfg *config.Config) record {
	text, err := os.ReadFile(RecordPath(cfg))
	if errors.Is(err, fs.ErrNotExist) {
		return record{}
	}
	_, digits, _ := strings.Cut(string(text), zxidLabel)
	zxid, err := strconv.ParseUint(strings.TrimSpace(digits), 0, 64)
	if err != nil {
		return record{exists: true}
	}
	return record{exists: true, zxid: wire.Zxid(zxid)}
}

func writeRecord(cfg *config.Config, last wire.Zxid) error {
	content := durable.Content(fmt.Appendf(nil, "%s%s%v\n", recordText, zxidLabel, last))
	err := durable.Replace(filepath.Join(cfg.DataDir, recordName), 0o644, content)
	if _, missing := os.Stat(filepath.Join(cfg.DataLogDir, "version-2")); missing == nil && cfg.DataLogDir != cfg.DataDir {
		err = errors.Join(err, durable.Replace(filepath.Join(cfg.DataLogDir, recordName), 0o644, content))
	}
	return err
}

// ensureRecord completes the record of an import by an earlier release, or of one that a crash has followed.
func ensureRecord(cfg *config.Config, o persistence.Options, log zerolog.Logger) error {
	files, err := zookeeper.FindFilesIn(o.Files, cfg.DataDir, cfg.DataLogDir)
	if err != nil || files == nil { // unreadable files have been logged already
		return nil
	}
	standing, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil || standing.ImportedZxid == 0 {
		return err
	}
	earlier := readRecord(cfg)
	isLaterExport := files.ExportedZxid > standing.ImportedZxid // Troupe has written these files, and not read them
	if isLaterExport || earlier.zxid >= standing.ImportedZxid {
		return nil
	}
	last, err := files.LastZxid()
	if err != nil { // damage matters only in an import
		last = 0
	}
	if earlier.exists && last <= earlier.zxid {
		return nil
	}
	if err := writeRecord(cfg, last); err != nil || !earlier.exists {
		log.Warn().Str("code", "import_old_files_stale").AnErr("text_file", err).Msg(StaleDataWarning)
	}
	return nil
}

// IsEmptied reports whether a server has no data of its own, but ZooKeeper files that it has once imported, and to which
// ZooKeeper has not written since. Package startup decides whether such a server imports them again.
func IsEmptied(cfg *config.Config, o persistence.Options) (bool, error) {
	files, filesErr := zookeeper.FindFilesIn(o.Files, cfg.DataDir, cfg.DataLogDir)
	if files == nil && filesErr == nil {
		return false, nil
	}
	r := readRecord(cfg)
	if !r.exists {
		return false, nil
	}
	standing, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil || standing.HasData {
		return false, err
	}
	// Damaged files must not keep a server from joining empty. An import would report the damage.
	if filesErr != nil || r.zxid == 0 {
		return true, nil
	}
	last, err := files.LastZxid()
	return err != nil || last <= r.zxid, nil
}
