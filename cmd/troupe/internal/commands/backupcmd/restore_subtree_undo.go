package backupcmd

import (
	"cmp"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/data/backup"
)

// parseUndo parses --undo, and returns the restore point before that change.
func (r *subtreeRestore) parseUndo(cmd *cobra.Command) (at backup.RecoveryTarget, err error) {
	if r.undo, err = backup.ParseChangeRange(r.undoText); err != nil {
		return at, output.Usagef("--undo: %w", err)
	}
	if !cmd.Flags().Changed("path") {
		r.path = "/"
	}
	at.Zxid = r.undo.First - 1
	return at, cmp.Or(
		output.RefuseFlags(cmd, "cannot be combined with --undo, which names the restore point", "zxid", "time", "diverged-at"),
		output.RefuseFlags(cmd, "cannot be combined with --undo, which writes only the znodes that the change has touched", "as", "prune"))
}

func (r *subtreeRestore) isUndo() bool { return r.undo.First != 0 }
