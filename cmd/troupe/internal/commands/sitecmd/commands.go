// Package sitecmd has the commands that write a site directory, and deploy it to the servers.
package sitecmd

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/site"
)

// Commands returns the commands, in the order of 'troupe --help'.
func Commands() []*cobra.Command {
	return []*cobra.Command{newInit(), newDeploy(), newUser(), newRenew()}
}

// result is the output of --json.
type result struct {
	Servers []site.ServerResult `json:"servers,omitempty"`
	Hosts   []string            `json:"hosts,omitempty"`
	Bundle  string              `json:"bundle,omitempty"`
	Renewed []string            `json:"renewed,omitempty"`
	Users   []site.Access       `json:"users,omitempty"`
}

// siteCommand is what the commands share that act on a site's servers.
type siteCommand struct {
	dir     string
	options site.DeployOptions
	result  result
}

// bind adds the shared flags to a command that has its RunE.
func (c *siteCommand) bind(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringVar(&c.dir, "site", ".", "the site directory")
	cmd.Flags().DurationVar(&c.options.Wait, "wait", 2*time.Minute, "how long to wait for each start, restart and backup")
	return output.WithJSON(cmd, &c.result)
}

func (c *siteCommand) withSite(use func(*site.Site) error) error {
	s, err := site.Open(c.dir)
	if err != nil {
		return err
	}
	err = use(s)
	if closeErr := s.Close(); closeErr != nil {
		return errors.Join(err, closeErr)
	}
	return err
}

// withServers calls use once the site's servers are inspected.
func (c *siteCommand) withServers(cmd *cobra.Command, use func(*site.Site, *site.Deployment) error) error {
	c.options.Out = cmd.OutOrStdout()
	return c.withSite(func(s *site.Site) error {
		d, err := s.Inspect(cmd.Context(), c.options)
		if err != nil {
			return err
		}
		err = use(s, d)
		c.result.Servers = d.Results()
		return err
	})
}

// oneUser checks the arguments of a command that takes a user's name.
func oneUser(_ *cobra.Command, args []string) error {
	if len(args) != 1 {
		return output.Usagef("give the name of one user")
	}
	return nil
}
