package backup

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/importer"
)

// Undoing a restore normally takes another restore: clients have seen the restored ensemble's zxids, so the previous
// data need a later epoch and a new cluster id. If the restored data were never served, for example because the other
// servers refused the only restored one, the previous files are put back unchanged instead. The server then rejoins its
// ensemble as after a normal restart.

// undoesUnserved reports whether this restore reverts an earlier one whose data this ensemble member has never served, or
// repeats such an undo. The source must be the directory that the earlier restore has quarantined.
func (r *restoreRun) undoesUnserved() bool {
	if !r.cfg.Ensemble() || !r.fromOwnData() || !r.hasMovedData(r.sourceName()) {
		return false
	}
	have := r.existingData
	isUndoneAlready := have.hasData && have.readErr == nil && have.unusedRestore.ID == "" &&
		have.lastZxid == r.movedData.Zxid && have.epoch == r.movedData.epoch && slices.Equal(have.lineage, r.movedData.lineage)
	return isUndoneAlready || have.unusedRestore.ReplacedDataDir == r.sourceName()
}

func (r *restoreRun) sourceName() string { return filepath.Base(filepath.Clean(r.dir)) }

// hasMovedData reports whether dataDir and dataLogDir both have the directory to which a restore has moved data.
func (r *restoreRun) hasMovedData(name string) bool {
	return name != "" && !slices.ContainsFunc(datadir.Dirs(r.cfg), func(dir string) bool { return !exists(filepath.Join(dir, name)) })
}

// undoDir returns the directory with the data that the server has served last, or "". If the restore has replaced an earlier
// one that was never served, as when a command is run twice, these are the data from before both.
func (r *restoreRun) undoDir() string {
	if earlier := r.existingData.unusedRestore.ReplacedDataDir; !r.fromOwnData() && r.hasMovedData(earlier) {
		return filepath.Join(r.cfg.DataDir, earlier)
	}
	for _, dir := range r.done.PreviousDataDirs {
		if r.existingData.readErr == nil && filepath.Dir(dir) == filepath.Clean(r.cfg.DataDir) && strings.HasPrefix(filepath.Base(dir), "troupe.") {
			return dir
		}
	}
	return ""
}

// stageCopy copies the files that an earlier restore has quarantined to the staging directories.
func (r *restoreRun) stageCopy(previous *importer.RestoredTree) error {
	r.done.Znodes, r.done.ServerID = previous.Restorer.TreeAt(previous.Zxid).Counts().Nodes, r.movedData.identity.ServerID
	return datadir.StageCopy(r.cfg, r.sourceName())
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
