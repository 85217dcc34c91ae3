package servercmd

import (
	"context"
	"io"
	"time"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/server/onlinerepair"
)

// Scripts gives ZooKeeper's scripts the parts of these commands that they share: see zkscript.Commands.
type Scripts struct{}

func (Scripts) CheckStart(configPath string, errs io.Writer) (*config.Config, error) {
	options := startOptions{Path: configPath}
	return options.check(errs)
}

func (Scripts) Launch(cfg *config.Config, logPath string, wait time.Duration) (daemon.LaunchResult, error) {
	options := startOptions{Path: cfg.File, wait: wait, logPath: logPath}
	return options.launch(cfg)
}

func (Scripts) Stop(ctx context.Context, cfg *config.Config, errs io.Writer) (pid int, err error) {
	if err := onlinerepair.SaveLostFiles(ctx, cfg, errs); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, defaultStopWait)
	defer cancel()
	return daemon.Terminate(ctx, cfg.DataDir)
}
