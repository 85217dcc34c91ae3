package sitecmd

import (
	"math"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/quota"
	"troupe/cmd/troupe/internal/site"
)

func newUser() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "user",
		Short: "Add or remove a team of a site, or rotate its password",
		Long:  "Each of these commands changes the site directory, and deploys it. All are safe\nto repeat. See 'troupe help production'.",
		Args:  output.NoArguments,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newAdd(), newRemove(), newRotate(), newEnableGrants())
	return cmd
}

const addLong = `Add a team: issue its certificate, add its user and its grants, deploy, and create
its znodes with their quota. An existing user keeps its password, and gains the grants.

The directory users/NAME then has that team's secrets, and the settings for its
clients. In a site without grants, the command sets an ACL on the znodes instead.`

const addExample = `  troupe user add billing --grant /billing --quota znodes=100000,bytes=100MiB
  troupe user add reports --read /billing/rates`

func newAdd() *cobra.Command {
	var c siteCommand
	var team site.Team
	var limits string
	cmd := &cobra.Command{
		Use:     "add NAME",
		Short:   "Add a team, with its certificate, password, grants and quota",
		Long:    addLong,
		Example: addExample,
		Args:    oneUser,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			team.User = args[0]
			if team.Quota, err = parseQuota(limits); err != nil {
				return err
			}
			if err := team.Check(); err != nil {
				return err
			}
			return c.withServers(cmd, func(s *site.Site, d *site.Deployment) error {
				c.result.Bundle = s.Bundle(team.User)
				return d.AddUser(cmd.Context(), team)
			})
		},
	}
	cmd.Flags().StringArrayVar(&team.Write, "grant", nil, "a subtree that the team may read and write; may be repeated")
	cmd.Flags().StringArrayVar(&team.Read, "read", nil, "a subtree that the team may only read; may be repeated")
	cmd.Flags().StringVar(&limits, "quota", "", "the hard limits of each --grant, as in znodes=100000,bytes=100MiB")
	return c.bind(cmd)
}

func parseQuota(text string) (quota.Values, error) {
	limits := quota.Values{}
	for limit := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		name, value, _ := strings.Cut(strings.TrimSpace(limit), "=")
		znodes, countErr := strconv.ParseInt(value, 10, 32)
		bytes, sizeErr := humanize.ParseBytes(value)
		switch {
		case name == "znodes" && countErr == nil && znodes > 0:
			limits[quota.HardCount] = znodes
		case name == "bytes" && sizeErr == nil && bytes <= math.MaxInt64:
			limits[quota.HardBytes] = int64(bytes)
		default:
			return nil, output.Usagef("--quota has %q; want one or both limits, as in znodes=100000,bytes=100MiB", limit)
		}
	}
	return limits, nil
}

const removeLong = `Remove a team's user, its grants and its bundle, and deploy, which closes its
connections. The subtrees that only this team could write lose their quota, and keep
their znodes unless you pass --delete-znodes.`

func newRemove() *cobra.Command {
	var c siteCommand
	var deleteZnodes bool
	cmd := &cobra.Command{
		Use:     "remove NAME",
		Short:   "End a team's access",
		Long:    removeLong,
		Example: "  troupe user remove billing",
		Args:    oneUser,
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.withServers(cmd, func(_ *site.Site, d *site.Deployment) error {
				return d.RemoveUser(cmd.Context(), args[0], deleteZnodes)
			})
		},
	}
	cmd.Flags().BoolVar(&deleteZnodes, "delete-znodes", false, "also delete the subtrees that only this team could write")
	return c.bind(cmd)
}

const rotateLong = `Give a user a new password, and keep the old one valid. Once its clients have the
new one, --finish revokes the old one. That step refuses while a connection still
uses the old password. See 'troupe help rotation'.`

func newRotate() *cobra.Command {
	var c siteCommand
	var finish, force bool
	cmd := &cobra.Command{
		Use:     "rotate NAME",
		Short:   "Replace a user's password, without disconnecting its clients",
		Long:    rotateLong,
		Example: "  troupe user rotate billing\n  troupe user rotate billing --finish",
		Args:    oneUser,
		RunE: func(cmd *cobra.Command, args []string) error {
			if force && !finish {
				return output.Usagef("--force needs --finish")
			}
			return c.withServers(cmd, func(_ *site.Site, d *site.Deployment) error {
				if finish {
					return d.FinishRotation(cmd.Context(), args[0], force)
				}
				return d.BeginRotation(cmd.Context(), args[0])
			})
		},
	}
	cmd.Flags().BoolVar(&finish, "finish", false, "revoke the old password")
	cmd.Flags().BoolVar(&force, "force", false, "with --finish: close the connections that still use the old password")
	return c.bind(cmd)
}

const enableGrantsLong = `List what each user of a site without grants would lose if the servers enforced the
file 'grants'. Give each user its subtrees there, or with 'troupe user add'. Then pass
--yes, which enables the grants with a rolling restart. See 'troupe help site'.`

func newEnableGrants() *cobra.Command {
	c := siteCommand{options: site.DeployOptions{EnablesGrants: true}}
	var yes bool
	cmd := &cobra.Command{
		Use:     "enable-grants",
		Short:   "Confine the users of an existing site to their subtrees",
		Long:    enableGrantsLong,
		Example: "  troupe user enable-grants\n  troupe user enable-grants --yes",
		Args:    output.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.withServers(cmd, func(_ *site.Site, d *site.Deployment) (err error) {
				if c.result.Users, err = d.AccessUnderGrants(); err != nil {
					return err
				}
				if !yes {
					output.Notef(cmd.ErrOrStderr(), "no server was changed: pass --yes to enable the grants")
					return nil
				}
				return d.EnableGrants(cmd.Context())
			})
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "enable the grants")
	return c.bind(cmd)
}
