package helpcmd

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"troupe/actors/telemetry/version"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/commands/helpcmd/license"
)

// versionResult is the output of 'troupe version --json'.
type versionResult struct {
	Version   string `json:"version"`
	Commit    string `json:"commit,omitempty"`
	Modified  bool   `json:"modified"`
	ZooKeeper string `json:"zookeeper"`
	Licenses  string `json:"licenses,omitempty"`
}

func newVersion() *cobra.Command {
	var licences bool
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Long: `Print the version of this binary, the commit that it was built from, and the
version of Apache ZooKeeper that it behaves like and reports to clients.`,
		Example: "  troupe version\n  troupe version --licenses",
		Args:    output.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			build := version.ReadBuild()
			r := versionResult{Version: version.Number, Commit: build.Revision, Modified: build.Modified, ZooKeeper: version.ZooKeeperVersion}
			var err error
			if licences {
				if r.Licenses, err = license.Text(); err != nil {
					return err
				}
			}
			if asJSON {
				return output.PrintSuccess(cmd.OutOrStdout(), r)
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), cmp.Or(r.Licenses, fmt.Sprintln(build)))
			return err
		},
	}
	cmd.Flags().BoolVar(&licences, "licenses", false, "print the licences of Troupe and of all linked modules")
	output.BindJSON(cmd, &asJSON)
	return cmd
}
