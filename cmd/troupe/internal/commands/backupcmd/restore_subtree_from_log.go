package backupcmd

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/history"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/persistence/fileid"
	"troupe/wire"
)

// isServerLog reports whether the --from of a subtree restore selects a server's own files rather than a backup.
func isServerLog(from string) bool {
	return from == "" || !sharedflags.IsBackup(from) && (backup.HasServerFiles(from) || backup.HasServerFiles(filepath.Join(from, "troupe")))
}

// runFromLog restores the subtree from the log in a data directory, by default that of the zoo.cfg. Without either, it
// downloads the log from the servers.
func (r *subtreeRestore) runFromLog(cmd *cobra.Command, dataDir string, at backup.RecoveryTarget) error {
	if dataDir == "" && cmd.Flags().Changed("server") && r.target.File.IsDefault {
		r.target.File.Path = "" // $TROUPE_CONFIG may be another ensemble's
	}
	if err := r.target.Open(cmd); err != nil {
		return err
	}
	if at.Zxid == 0 && at.Time.IsZero() && !r.isUndo() {
		return output.Usagef("a restore from a server's log needs --zxid or --time, or else --undo: 'troupe log PATH' prints the zxids. For a backup, add --from")
	}
	divergedAt, err := r.parseDivergedAt(cmd, dataDir)
	if err != nil {
		return err
	}
	r.plan.UnchangedSince = divergedAt // every write that the ensemble has after the fork is a later one
	return r.restore(cmd, at, func(conn *subtree.Conn, selection backup.SubtreeSelection) (*history.RecoveredSubtree, error) {
		q := history.UndoQuery{SubtreeSelection: selection, DivergedAt: divergedAt}
		if dataDir == "" && r.target.Config == nil {
			q.LiveZxid = conn.LastZxid()
			return history.ExtractFromServers(cmd.Context(), r.target.EachAdmin(cmd.Context()), q)
		}
		if cfg := r.target.Config; cfg != nil && (dataDir == "" || fileid.Same(dataDir, cfg.DataDir)) {
			q.LiveZxid = conn.LastZxid()
			return history.ExtractSubtree(cfg.DataDir, cfg.DataLogDir, q)
		}
		logDir := dataDir
		if cfg := r.target.Config; cfg != nil && backup.HasServerFiles(dataDir) {
			logDir = backup.InDataLogDir(cfg, dataDir)
		}
		return history.ExtractSubtree(dataDir, logDir, q)
	})
}

// parseDivergedAt returns the value of --diverged-at, or 0.
func (r *subtreeRestore) parseDivergedAt(cmd *cobra.Command, dataDir string) (wire.Zxid, error) {
	if !cmd.Flags().Changed("diverged-at") {
		return 0, nil
	}
	if dataDir == "" {
		return 0, output.Usagef("--diverged-at needs --from, the directory that has the lost writes")
	}
	zxid, err := backup.ParseZxid(r.diverged)
	if err != nil {
		return 0, output.Usagef("--diverged-at: %w", err)
	}
	return zxid, output.RefuseFlags(cmd, "cannot be combined with --diverged-at", "as", "prune", "unchanged-since", "plan-id")
}
