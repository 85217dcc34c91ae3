package helpcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/security/authn"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
)

const digestLong = `Hash a password for the digest scheme. For the user super, the output is the
superDigest line for zoo.cfg, which gives that user all permissions. For any
other user, it is the id for an ACL entry.

The command prompts for the password, unless --auth-file or $TROUPE_AUTH has it.
If you pass a zoo.cfg, its DigestAuthenticationProvider.digestAlg selects the hash.`

const digestExample = `  troupe digest zoo.cfg                                             # asks for the password of super
  troupe digest zoo.cfg --auth-file super.login >> zoo.cfg          # the file has digest:super:PASSWORD
  troupe digest zoo.cfg --auth digest:bob`

func newDigest() *cobra.Command {
	var c target.ConfigFile
	var login remote.AuthFlags
	var asJSON bool
	var result struct {
		Lines []string `json:"lines"`
	}
	cmd := &cobra.Command{
		Use:     "digest",
		Short:   "Hash a password for the super user or for a digest ACL",
		Long:    digestLong,
		Example: digestExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := c.LoadPartial()
			if err != nil {
				return err
			}
			all, err := login.Read(cmd.ErrOrStderr())
			if err == nil && len(all) == 0 {
				login.Credentials = []string{"digest:super"}
				all, err = login.Read(cmd.ErrOrStderr())
			}
			if err != nil {
				return err
			}
			for _, one := range all {
				user, is := strings.CutPrefix(one, "digest:")
				if !is {
					return output.Usagef("only the digest scheme has password hashes: want digest:NAME:PASSWORD, not %s:…",
						strings.SplitN(one, ":", 2)[0])
				}
				if _, password, _ := strings.Cut(user, ":"); password == "" {
					return output.Usagef("the password is empty: choose one, or anybody could authenticate as this user")
				}
				result.Lines = append(result.Lines, digestLine(user, cfg.DigestAlg))
				if !asJSON {
					fmt.Fprintln(cmd.OutOrStdout(), result.Lines[len(result.Lines)-1])
				}
			}
			if asJSON {
				return output.PrintSuccess(cmd.OutOrStdout(), result)
			}
			return nil
		},
	}
	c.Bind(cmd)
	login.Bind(cmd, "the user, as in digest:super:PASSWORD")
	output.BindJSON(cmd, &asJSON)
	return cmd
}

// digestLine hashes credentials of the form name:password. It returns the superDigest line for the user "super", and
// the ACL id for any other user.
func digestLine(user, algorithm string) string {
	ids, _ := (&authn.Settings{DigestAlg: algorithm}).Authenticate("digest", []byte(user)) // cannot fail: the digest scheme accepts every user
	if strings.HasPrefix(user, "super:") {
		return "DigestAuthenticationProvider.superDigest=" + ids[0].ID
	}
	return "digest:" + ids[0].ID
}
