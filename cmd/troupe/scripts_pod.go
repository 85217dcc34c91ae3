package main

import (
	"context"
	"io"

	"troupe/cmd/troupe/backup"
	"troupe/cmd/troupe/output"
	"troupe/cmd/troupe/pod"
	"troupe/cmd/troupe/target"
)

// podTasks gives the Helm chart's tasks the parts of these commands that they share: see pod.Commands.
type podTasks struct{}

func (podTasks) ParseRecoveryTarget(zxid, when string) (backup.RecoveryTarget, error) {
	return parseMoment(zxid, when)
}

func (podTasks) DryRunRestore(ctx context.Context, r pod.Restore, errs io.Writer) (*backup.RestoreResult, error) {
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
