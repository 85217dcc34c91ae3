package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/telemetry/event"
	"troupe/persistence/durable"
)

// A restore writes the new data to a staging directory inside dataDir and dataLogDir. Activating them takes several
// renames, on up to two disks. The commit point is switchFile, which holds the suffix for the previous data: after a
// crash, the next start or restore completes the remaining renames.
const (
	// StagingDir is the name of the staging directory.
	StagingDir = "troupe.restoring"
	switchFile = "switch"
	apacheDir  = "version-2"
)

func switchPath(cfg *config.Config) string { return filepath.Join(cfg.DataDir, StagingDir, switchFile) }

// Dirs returns the dataLogDir, and the dataDir if that differs.
func Dirs(cfg *config.Config) []string {
	return slices.Compact([]string{filepath.Clean(cfg.DataLogDir), filepath.Clean(cfg.DataDir)})
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// RestoreActivationPending reports whether a restore has committed and not yet finished its renames.
func RestoreActivationPending(cfg *config.Config) bool { return exists(switchPath(cfg)) }

// ActivateStagedRestore replaces the server's data with the staged data. It quarantines the previous data by appending suffix
// to the directory names, and returns the new paths. If the first rename fails, nothing has changed.
func ActivateStagedRestore(cfg *config.Config, suffix string) (quarantined []string, err error) {
	dirs := Dirs(cfg)
	if err := durable.WriteFile(switchPath(cfg), []byte(suffix), 0o600); err != nil {
		return nil, errors.Join(err, os.RemoveAll(switchPath(cfg)))
	}
	quarantined, err = FinishRestoreActivation(cfg)
	if err != nil && len(quarantined) == 0 && exists(filepath.Join(dirs[0], StagingDir, "troupe")) {
		return nil, errors.Join(errors.Unwrap(err), removeCommitMarker(cfg))
	}
	return quarantined, err
}

// FinishRestoreActivation completes an interrupted switch to restored data, if there is one, and returns the directories with the
// previous data. After an error no server may start. The caller holds the lock on the data directories.
func FinishRestoreActivation(cfg *config.Config) (quarantined []string, err error) {
	if !RestoreActivationPending(cfg) {
		return nil, nil
	}
	suffix, err := os.ReadFile(switchPath(cfg))
	for _, dir := range Dirs(cfg) {
		if err != nil {
			break
		}
		err = activateStagedDir(dir, string(suffix))
		for _, name := range []string{"troupe", apacheDir} {
			if path := filepath.Join(dir, name+string(suffix)); exists(path) {
				quarantined = append(quarantined, path)
			}
		}
	}
	if err == nil {
		err = removeCommitMarker(cfg)
	}
	if err != nil {
		return quarantined, fmt.Errorf("the restore is incomplete: %w. Fix the cause; the next start of the server finishes the restore", err)
	}
	return quarantined, nil
}

// activateStagedDir performs the remaining renames in one data directory: it quarantines the old data, and moves the staged data
// into their place.
func activateStagedDir(dir, suffix string) error {
	fresh, used, apache := filepath.Join(dir, StagingDir, "troupe"), filepath.Join(dir, "troupe"), filepath.Join(dir, apacheDir)
	if !exists(fresh) {
		_, err := os.Lstat(used) // fail if the data directory is missing, as when its disk is not mounted
		return errors.Join(err, durable.SyncDir(dir))
	}
	if exists(used) {
		if err := durable.Rename(used, used+suffix); err != nil {
			return err
		}
	}
	// Also quarantine any Apache ZooKeeper data that the server once imported. A plain file there keeps a retired ZooKeeper
	// from starting, and stays.
	if info, err := os.Lstat(apache); exists(used+suffix) && (err != nil || !info.Mode().IsRegular()) {
		if err := durable.Rename(apache, apache+suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return durable.Rename(fresh, used)
}

func removeCommitMarker(cfg *config.Config) error {
	return errors.Join(os.Remove(switchPath(cfg)), durable.SyncDir(filepath.Dir(switchPath(cfg))))
}

// RemoveStagedRestore removes the files of a restore that was killed before its commit point. The caller holds the lock on
// the data directories.
func RemoveStagedRestore(cfg *config.Config) error {
	if RestoreActivationPending(cfg) {
		return nil
	}
	return errors.Join(os.RemoveAll(filepath.Join(cfg.DataDir, StagingDir)), os.RemoveAll(filepath.Join(cfg.DataLogDir, StagingDir)))
}

// RecoverInterruptedRestore runs before a server opens its data. It finishes a restore that was interrupted after its
// commit point, and removes the files of one that was interrupted earlier. If finished is true, the caller must load the
// configuration again, because a self-managed server's id is part of the data. The caller holds the lock on dataDir.
func RecoverInterruptedRestore(cfg *config.Config, events *event.Bus, log zerolog.Logger) (finished bool, err error) {
	if RestoreActivationPending(cfg) {
		quarantined, err := FinishRestoreActivation(cfg)
		if err != nil {
			return false, err
		}
		event.RestoreFinished.Emit(events, log).Strs("earlierData", quarantined).
			Msg("finished an interrupted restore: this server now has the backup's data")
		finished = true
	}
	if err := RemoveStagedRestore(cfg); err != nil {
		log.Warn().Str("code", "restore_cleanup_failed").Err(err).Msg("cannot remove the staging files of an interrupted restore")
	}
	return finished, nil
}
