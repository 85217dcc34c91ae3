package sitecmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/site"
)

const deployLong = `Make the servers, or the named ones, match the site directory. The command uses your
ssh with its configuration, and sudo unless it logs in as root. It is safe to repeat.

The first deployment of a new site starts the servers, waits for their health, closes
the root znode, and starts the backup. Later ones reload. If a setting needs a restart,
they restart one server at a time, and only while the ensemble can do without it.

The command never starts an empty ensemble again, changes the membership, or deletes
data. It changes nothing if a file was edited on a server, or if another copy of the
directory has deployed since this one. See 'troupe help production'.`

const deployExample = `  troupe deploy --dry-run
  troupe deploy
  troupe deploy --start zk4`

func newDeploy() *cobra.Command {
	var c siteCommand
	var listHosts bool
	cmd := &cobra.Command{
		Use:     "deploy [HOST...]",
		Short:   "Make the servers match a site directory",
		Long:    deployLong,
		Example: deployExample,
		RunE: func(cmd *cobra.Command, hosts []string) error {
			c.options.Hosts = hosts
			switch {
			case listHosts:
				return c.withSite(func(s *site.Site) error {
					c.result.Hosts = s.Hosts()
					_, err := fmt.Fprintln(cmd.OutOrStdout(), strings.Join(s.Hosts(), "\n"))
					return err
				})
			case c.options.Start && c.options.CopyOnly:
				return output.Usagef("--copy-only starts no server, so it excludes --start")
			case (c.options.Start || c.options.Overwrite) && len(hosts) == 0:
				return output.Usagef("--start and --overwrite need the servers' names")
			}
			return c.withServers(cmd, func(_ *site.Site, d *site.Deployment) error { return d.Run(cmd.Context()) })
		},
	}
	flags := cmd.Flags()
	flags.BoolVar(&c.options.DryRun, "dry-run", false, "show what would change, without any secret")
	flags.BoolVar(&c.options.CopyOnly, "copy-only", false, "copy the files, and neither reload, restart nor start a server")
	flags.BoolVar(&c.options.Start, "start", false, "also start the named servers, which needs a quorum of others that serves")
	flags.BoolVar(&c.options.Overwrite, "overwrite", false, "replace the named servers' files, even if they did not come from this directory")
	flags.BoolVar(&listHosts, "hosts", false, "only print the site's servers")
	return c.bind(cmd)
}

const renewLong = `Issue all certificates of the site again, or those of the named servers and users,
and deploy. Each keeps its subject, and is valid for a year. No client is
disconnected. The previous files end in .old. See 'troupe help rotation'.`

func newRenew() *cobra.Command {
	var c siteCommand
	return c.bind(&cobra.Command{
		Use:     "renew [NAME...]",
		Short:   "Renew a site's certificates",
		Long:    renewLong,
		Example: "  troupe renew\n  troupe renew billing",
		RunE: func(cmd *cobra.Command, owners []string) error {
			return c.withServers(cmd, func(_ *site.Site, d *site.Deployment) (err error) {
				c.result.Renewed, err = d.Renew(cmd.Context(), owners)
				return err
			})
		},
	})
}
