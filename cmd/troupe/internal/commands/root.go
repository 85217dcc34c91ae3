package commands

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/sys/flagusage"
	"troupe/actors/telemetry/version"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

const rootHelp = `Troupe is a coordination server that speaks the ZooKeeper client protocol. It
works with existing ZooKeeper clients, and reads an existing zoo.cfg.

Run a server in the foreground, with its data in ./troupe-data, and open a shell:

  troupe server
  troupe cli

Run a command on one machine at a time:

  troupe lock /locks/backup -- ./backup.sh

Run a server in the background, as with zkServer.sh:

  troupe check zoo.cfg
  troupe start zoo.cfg
  troupe status zoo.cfg
  troupe stop zoo.cfg

Run an ensemble of three servers on this machine:

  troupe ensemble --servers 3

List the pages of the manual, or search it:

  troupe help contents
  troupe help rolling restart

Exit status: 0 success, 1 failure, 2 invalid command line.`

// NewRoot returns the command "troupe", without its subcommands.
func NewRoot() *cobra.Command {
	root := &cobra.Command{
		Use:               "troupe",
		Short:             "A coordination server that speaks the ZooKeeper client protocol",
		Long:              rootHelp,
		Version:           version.Number,
		Args:              knownCommand,
		RunE:              func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		SilenceUsage:      true,
		SilenceErrors:     true,
		CompletionOptions: cobra.CompletionOptions{HiddenDefaultCmd: true},
	}
	root.SetFlagErrorFunc(explainFlagError)
	printHelp := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		flagusage.OmitSwitchValues(cmd.LocalFlags())
		flagusage.OmitSwitchValues(cmd.InheritedFlags())
		printHelp(cmd, args)
	})
	cobra.EnableCommandSorting = false
	return root
}

// AddGroup adds commands that "troupe --help" lists under one title.
func AddGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, c := range commands {
		c.GroupID = title
	}
	root.AddCommand(commands...)
}

// explainFlagError returns a usage error. In 'troupe ls -R /', the mistake is the command and not its flag.
func explainFlagError(cmd *cobra.Command, err error) error {
	if args := cmd.Flags().Args(); !cmd.HasParent() && len(args) > 0 {
		return knownCommand(cmd, args)
	}
	return output.WithCode(output.Usage, err)
}

// knownCommand returns an error if the first argument is no command. The error names the command that the user has meant.
func knownCommand(root *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	meant := subcommandsNamed(root, args[0])
	if len(meant) == 0 {
		root.SuggestionsMinimumDistance = max(1, min(2, len(args[0])/2)) // or all short words would count as similar
		meant = root.SuggestionsFor(args[0])
	}
	if len(meant) == 0 {
		return output.Usagef("unknown command %q", args[0])
	}
	return output.Usagef("unknown command %q; did you mean %s?", args[0], strings.Join(meant, " or "))
}

// subcommandsNamed returns the quoted command lines of the second-level commands that have a name.
func subcommandsNamed(root *cobra.Command, name string) (lines []string) {
	for _, parent := range root.Commands() {
		names := strings.Fields(parent.Annotations[output.SubcommandsAnnotation])
		for _, child := range parent.Commands() {
			if child.IsAvailableCommand() {
				names = append(names, child.Name())
			}
		}
		if slices.Contains(names, name) {
			lines = append(lines, fmt.Sprintf("'%s %s'", parent.CommandPath(), name))
		}
	}
	return lines
}
