package main

import (
	"context"
	"io"
	"time"

	"troupe/actors/config"
	"troupe/cmd/troupe/backup"
	"troupe/cmd/troupe/cli"
	"troupe/cmd/troupe/daemon"
	"troupe/cmd/troupe/entrypoint"
	"troupe/cmd/troupe/output"
	"troupe/cmd/troupe/pod"
	"troupe/cmd/troupe/target"
)

// scriptCommands implements entrypoint.Commands: it gives the scripts access to this package's commands.
type scriptCommands struct{}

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

func (scriptCommands) CheckStart(configPath string, errs io.Writer) (*config.Config, error) {
	options := startOptions{ConfigFile: target.ConfigFile{Path: configPath}}
	return options.check(errs)
}

func (scriptCommands) Launch(cfg *config.Config, logPath string, wait time.Duration) (daemon.LaunchResult, error) {
	options := startOptions{ConfigFile: target.ConfigFile{Path: cfg.File}, wait: wait, logPath: logPath}
	return options.launch(cfg)
}

func (scriptCommands) Stop(ctx context.Context, cfg *config.Config, errs io.Writer) (pid int, err error) {
	if err := saveLostFiles(ctx, cfg, errs); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, defaultStopWait)
	defer cancel()
	return daemon.Terminate(ctx, cfg.DataDir)
}

func (scriptCommands) ParseRecoveryTarget(zxid, when string) (backup.RecoveryTarget, error) {
	return parseMoment(zxid, when)
}

func (scriptCommands) DryRunRestore(ctx context.Context, r pod.Restore, errs io.Writer) (*backup.RestoreResult, error) {
	cfg, _, err := (&target.ConfigFile{Path: r.ConfigPath}).Load()
	if err != nil {
		return nil, err
	}
	store, err := (&storeFlags{Options: r.S3}).open(ctx, r.From, errs)
	if err != nil {
		return nil, err
	}
	store.Timeline = r.Timeline
	done, err := backup.DryRunRestore(cfg, store, r.Target, output.ProblemLog(errs))
	if err == nil {
		warnOfRestored(errs, done)
		printDryRun(errs, done)
	}
	return done, err
}
