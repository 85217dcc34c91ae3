package sitecmd

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"troupe/actors/sys/shellword"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/site"
)

const initLong = `Write a site directory for a secure ensemble on these hosts: a CA, certificates,
a super user, the quorum secret, the grants file and zoo.cfg. Servers and clients
must be able to resolve the hosts' names.

The command touches no server, and overwrites nothing. The files are plain text,
which you may edit, and distribute with 'troupe deploy' or with your own tools.
The directory is private, and Git ignores its secrets. See 'troupe help production'.`

const initExample = `  troupe init zk1 zk2 zk3
  troupe init zk1 zk2 zk3 --backup s3://backups/troupe --site production`

func newInit() *cobra.Command {
	var o site.InitOptions
	var result struct {
		Site string `json:"site"`
	}
	var dir string
	cmd := &cobra.Command{
		Use:     "init HOST...",
		Short:   "Write the configuration and credentials of a new, secure ensemble",
		Long:    initLong,
		Example: initExample,
		RunE: func(cmd *cobra.Command, hosts []string) (err error) {
			if len(hosts) == 0 {
				return output.Usagef("give the servers' host names, as in: troupe init zk1 zk2 zk3")
			}
			o.Hosts = hosts
			if result.Site, err = filepath.Abs(dir); err != nil {
				return err
			}
			if err := site.Init(dir, o); err != nil {
				return err
			}
			if len(hosts)%2 == 0 {
				output.Notef(cmd.ErrOrStderr(), "%d voters survive no more failures than %d", len(hosts), len(hosts)-1)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Wrote %s. Keep it safe: it has the CA's key and all passwords.\n"+
				"Install the package on the servers, and then run: cd %s && troupe deploy\n", result.Site, shellword.Quote(dir))
			return err
		},
	}
	cmd.Flags().StringVar(&dir, "site", "troupe-site", "the directory to write")
	cmd.Flags().StringVar(&o.Backup, "backup", "", "where the first host keeps continuous backups: its directory, or s3://BUCKET/PREFIX")
	cmd.Flags().StringVar(&o.SSHUser, "ssh-user", "", "log in to the servers as this user; default: as the configuration of ssh says")
	return output.WithJSON(cmd, &result)
}
