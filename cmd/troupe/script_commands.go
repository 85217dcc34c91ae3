package main

import (
	"context"
	"io"

	"troupe/cmd/troupe/backup"
	"troupe/cmd/troupe/cli"
	"troupe/cmd/troupe/commands/backupcmd"
	"troupe/cmd/troupe/commands/servercmd"
	"troupe/cmd/troupe/entrypoint"
)

// scriptCommands implements entrypoint.Commands: it gives the scripts access to this package's commands.
type scriptCommands struct {
	servercmd.Scripts
	backupcmd.PodTasks
}

func (scriptCommands) Run(ctx context.Context, args []string, out, errs io.Writer) int {
	return run(ctx, args, out, errs)
}

func (scriptCommands) Parse(args []string, defaultConfig string) entrypoint.Command {
	root := newRoot()
	cmd, rest, err := root.Find(normalizeLongFlags(root, cli.NormalizeFlags(args)))
	if err != nil || cmd.Flags().Lookup("config") == nil {
		return entrypoint.Command{}
	}
	cmd.InitDefaultHelpFlag()
	flags := cmd.Flags()
	if cmd.ParseFlags(rest) != nil || flags.Changed("help") || cmd.ValidateArgs(flags.Args()) != nil {
		return entrypoint.Command{} // the command prints its help, or the error
	}
	c := entrypoint.Command{ConfigPath: flags.Lookup("config").Value.String()}
	if c.ConfigPath == "" {
		c.ConfigPath = defaultConfig
		c.HasNoConfig = flags.Changed("port")
	}
	switch cmd.CommandPath() {
	case "troupe server", "troupe start", "troupe restart":
		c.Purpose = entrypoint.StartsServer
	case "troupe check":
		c.Purpose = entrypoint.ChecksConfig
	case "troupe repair":
		c.Purpose = entrypoint.ChangesData
	case "troupe restore":
		c.Purpose = entrypoint.ChangesData
		if from := flags.Lookup("from").Value.String(); !backup.IsURL(from) {
			c.BackupDir = from
		}
	}
	return c
}
