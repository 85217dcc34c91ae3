package backupcmd

import (
	"context"
	"io"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/containers/pod"
	"troupe/cmd/troupe/internal/data/backup"
)

// PodTasks gives the Helm chart's tasks the parts of these commands that they share: see pod.Commands.
type PodTasks struct{}

func (PodTasks) ParseRecoveryTarget(zxid, when string) (backup.RecoveryTarget, error) {
	return sharedflags.ParseMoment(zxid, when)
}

func (PodTasks) DryRunRestore(ctx context.Context, r pod.Restore, errs io.Writer) (*backup.RestoreResult, error) {
	cfg, _, err := (&target.ConfigFile{Path: r.ConfigPath}).Load()
	if err != nil {
		return nil, err
	}
	store, err := (&sharedflags.Store{Options: r.S3}).Open(ctx, r.From, errs)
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
