package znodecmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/persistence"
)

const exportLong = `With --path: write a subtree of any running ZooKeeper-protocol server as text
that people can review, diff and edit, with data, ACLs and znode kinds. 'troupe
import' reads it. The text goes to standard output, or to the file given with --to.
If --to is a directory or ends with /, each znode becomes a file there, with exactly
its data. No file is deleted, and .git is left alone.

Without --path: write the data of a stopped server as a data directory of Apache
ZooKeeper, 3.4 or later. A ZooKeeper server that starts with it has the same
tree, sessions and zxids. The data of the stopped server are not changed.

For an ensemble, stop all servers first. Export from the server that stopped
last, or export from every server and use the export with the highest zxid. Copy
that directory to every ZooKeeper server, and give each server its own myid.`

const exportExample = `  troupe export --path /app --server zoo1:2181 --to app.yaml
  troupe export --path /app --server zoo1:2181 --to config/

  troupe stop zoo.cfg
  troupe export zoo.cfg --to /var/lib/zookeeper`

// exportResult is the output of 'troupe export --json'.
type exportResult struct {
	File          string        `json:"file"`
	Znodes        int           `json:"znodes"`
	Zxid          adminapi.Zxid `json:"zxid"` // for a subtree, at the beginning of the export
	Sessions      int           `json:"sessions,omitempty"`
	ChangedZnodes int           `json:"changed_meanwhile,omitempty"`
	OtherFiles    int           `json:"other_files,omitempty"` // in the directory, without a znode
}

func newExport() *cobra.Command {
	var t target.Target
	var to, path string
	var versions bool
	var result exportResult
	cmd := &cobra.Command{
		Use:     "export",
		Short:   "Write a subtree as text or files, or a server's data for Apache ZooKeeper",
		Long:    exportLong,
		Example: exportExample,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if cmd.Flags().Changed("path") {
				path, err = sharedflags.ZnodePath("path", path)
				if err != nil {
					return err
				}
				if output.IsJSON(cmd) && (to == "" || to == "-") {
					return output.Usagef("--json needs --to FILE, because the exported text would share the standard output with the result")
				}
				if versions && isDirectory(to) {
					return output.Usagef("--versions needs an export as text: a directory has no place for versions")
				}
				if err := t.Open(cmd); err != nil {
					return err
				}
				conn, err := subtree.Connect(cmd.Context(), &t)
				if err != nil {
					return err
				}
				defer conn.Close()
				if isDirectory(to) {
					return result.exportDirectory(cmd.Context(), conn, path, to, cmd.OutOrStdout(), cmd.ErrOrStderr())
				}
				return result.exportSubtree(cmd.Context(), conn, path, to, versions, cmd.OutOrStdout(), cmd.ErrOrStderr())
			}
			if err := output.RefuseFlags(cmd, "needs --path, the subtree to export", "server", "versions"); err != nil {
				return err
			}
			if to == "" {
				return output.Usagef("--to is missing: use --to DIR to write a data directory for Apache ZooKeeper, " +
					"or --path ZNODE to export a subtree as text")
			}
			cfg, _, err := t.File.Load()
			if err != nil {
				return err
			}
			return result.export(cfg, to, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	t.Bind(cmd, target.Session)
	cmd.Flags().StringVar(&to, "to", "", "the file or DIRECTORY/ to write (with --path), or else the target dataDir, which must not already contain ZooKeeper data")
	cmd.Flags().StringVar(&path, "path", "", "export this subtree of a running ensemble, as text or files")
	cmd.Flags().BoolVar(&versions, "versions", false, "with --path: also write the versions of data and ACLs, which an import then preserves")
	return output.WithJSON(cmd, &result)
}

func (r *exportResult) export(cfg *config.Config, to string, out, errs io.Writer) error {
	if pid, running, err := datadir.LockHolder(cfg.DataDir); err == nil && running {
		return fmt.Errorf("a server (process %d) is running on %s: stop it first, or the export would miss later writes", pid, cfg.DataDir)
	}
	dir, err := filepath.Abs(to)
	if err != nil {
		return err
	}
	stopped, err := logreplay.ReadOfflineData(cfg, persistence.Options{}, output.ProblemLog(errs))
	if err = errors.Join(err, datadir.ReturnToOwner(cfg)); err != nil {
		return err
	}
	e, err := importer.Export(dir, stopped.Tree, stopped.AcceptedEpoch, stopped.CurrentEpoch)
	if err != nil {
		return err
	}
	*r = exportResult{File: e.SnapshotPath, Znodes: e.Nodes, Zxid: adminapi.Zxid(e.Zxid), Sessions: e.Sessions}
	fmt.Fprintf(out, "%s: %d znodes and %d sessions at zxid %v.\n", e.SnapshotPath, e.Nodes, e.Sessions, e.Zxid)
	if _, err := os.Stat(filepath.Join(dir, "myid")); err != nil && len(cfg.Servers) > 0 {
		fmt.Fprintf(out, "A server of an ensemble does not start from this export until you write its server id to %s.\n", filepath.Join(dir, "myid"))
	}
	if e.UnresumableSessions > 0 {
		fmt.Fprintf(out,
			"%d sessions will not continue there, since Apache ZooKeeper derives passwords from session ids; their clients get new sessions.\n",
			e.UnresumableSessions)
	}
	if e.TTLNodes > 0 {
		fmt.Fprintf(out, "There are %d TTL nodes: start the server with -Dzookeeper.extendedTypesEnabled=true, or it deletes them.\n", e.TTLNodes)
	}
	if e.Containers > 0 {
		fmt.Fprintf(out, "There are %d containers: a server of 3.4 deletes them.\n", e.Containers)
	}
	return nil
}
