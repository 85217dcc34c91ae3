package main

import (
	"context"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cli"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/commands"
	"troupe/cmd/troupe/internal/commands/backupcmd"
	"troupe/cmd/troupe/internal/commands/diagnosecmd"
	"troupe/cmd/troupe/internal/commands/ensemblecmd"
	"troupe/cmd/troupe/internal/commands/helpcmd"
	"troupe/cmd/troupe/internal/commands/migratecmd"
	"troupe/cmd/troupe/internal/commands/recipecmd"
	"troupe/cmd/troupe/internal/commands/repaircmd"
	"troupe/cmd/troupe/internal/commands/servercmd"
	"troupe/cmd/troupe/internal/commands/sitecmd"
	"troupe/cmd/troupe/internal/commands/testcmd"
	"troupe/cmd/troupe/internal/commands/znodecmd"
	"troupe/cmd/troupe/internal/containers/entrypoint"
	"troupe/cmd/troupe/internal/wrapped"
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
	return binary{NewRoot: newRoot, NormalizeFlags: cli.NormalizeFlags}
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
