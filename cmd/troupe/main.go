package main

import (
	"context"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/cli"
	"troupe/cmd/troupe/cmdutil/remote"
	"troupe/cmd/troupe/commands"
	"troupe/cmd/troupe/commands/backupcmd"
	"troupe/cmd/troupe/commands/diagnosecmd"
	"troupe/cmd/troupe/commands/ensemblecmd"
	"troupe/cmd/troupe/commands/helpcmd"
	"troupe/cmd/troupe/commands/migratecmd"
	"troupe/cmd/troupe/commands/recipecmd"
	"troupe/cmd/troupe/commands/repaircmd"
	"troupe/cmd/troupe/commands/servercmd"
	"troupe/cmd/troupe/commands/sitecmd"
	"troupe/cmd/troupe/commands/testcmd"
	"troupe/cmd/troupe/commands/znodecmd"
	"troupe/cmd/troupe/containers/entrypoint"
	"troupe/cmd/troupe/wrapped"
)

// groupOther is the id and title of the last group of commands in 'troupe --help'.
const groupOther = "Other commands:"

func main() {
	remote.HidePasswordsInProcessList()
	wrapped.RunIfInvoked()
	os.Exit(entrypoint.Run(context.Background(), os.Args, newBinary()))
}

// binary is what the scripts of ZooKeeper, the image and the chart use of the commands.
type binary struct {
	commands.Tree
	servercmd.Scripts
	backupcmd.PodTasks
}

func newBinary() binary {
	return binary{Tree: commands.Tree{NewRoot: newRoot, NormalizeFlags: cli.NormalizeFlags}}
}

func newRoot() *cobra.Command {
	root := commands.NewRoot()
	commands.AddGroup(root, "Run a server:", append(servercmd.Commands(newBinary()), ensemblecmd.New())...)
	commands.AddGroup(root, "Deploy an ensemble:", sitecmd.Commands()...)
	commands.AddGroup(root, "Coordinate programs:", recipecmd.Commands()...)
	commands.AddGroup(root, "Work with znodes:", slices.Insert(znodecmd.Commands(), 0, cli.New())...)
	commands.AddGroup(root, "Back up, repair and migrate:", slices.Concat(backupcmd.Commands(), repaircmd.Commands(), migratecmd.Commands())...)
	commands.AddGroup(root, "Diagnose:", diagnosecmd.Commands()...)
	commands.AddGroup(root, "Test and measure:", testcmd.Commands()...)
	commands.AddGroup(root, groupOther, helpcmd.Commands()...)
	root.AddCommand(helpcmd.NewPages(root.Commands())...)
	root.SetHelpCommand(helpcmd.NewHelp())
	root.SetHelpCommandGroupID(groupOther)
	return root
}
