package helpcmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"troupe/actors/telemetry/version"
	"troupe/cmd/troupe/license"
	"troupe/cmd/troupe/output"
)

func newVersion() *cobra.Command {
	var licences bool
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Long: `Print the version of this binary, the commit that it was built from, and the
version of Apache ZooKeeper that it behaves like and reports to clients.`,
		Example: "  troupe version\n  troupe version --licenses",
		Args:    output.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if licences {
				text, err := license.Text()
				if err != nil {
					return err
				}
				_, err = fmt.Fprint(cmd.OutOrStdout(), text)
				return err
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), version.ReadBuild())
			return err
		},
	}
	cmd.Flags().BoolVar(&licences, "licenses", false, "print the licences of Troupe and of all linked modules")
	return cmd
}
