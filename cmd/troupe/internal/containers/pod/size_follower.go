package pod

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/containers/kube"
)

// FollowStatefulSetSize keeps the server in step with the size of its StatefulSet. It runs in the server's process,
// because the entrypoint's goroutines do not survive exec.
func FollowStatefulSetSize(ctx context.Context, commands Commands, configPath string, log io.Writer) {
	f := sizeFollower{commands: commands, name: os.Getenv(statefulSetVariable), startSize: os.Getenv(sizeVariable), configPath: configPath, log: log}
	if f.name == "" {
		return
	}
	var err error
	f.api, err = kube.InCluster(kube.ServiceAccountDir)
	if err != nil {
		return // the container's entrypoint has already logged a warning about this error
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(sizeCheckInterval):
		}
		report, err := localHealth(ctx, configPath)
		if err != nil {
			continue // the server is still loading its data
		}
		if _, member := report.Member(report.ReportedBy); member {
			f.wasMember = true
			f.removeDeadMembers(ctx, report)
		} else if !f.wasMember {
			f.restartIfScaled(ctx)
		}
	}
}

// sizeFollower acts only on what two consecutive checks have seen, since a Helm rollback changes the size briefly.
type sizeFollower struct {
	commands                    Commands
	api                         *kube.Client
	name, startSize, configPath string
	log                         io.Writer

	wasMember bool
	wasScaled bool            // at the last check
	wereDead  []health.Member // at the last check
	lastError string
}

// restartIfScaled restarts the container of a server that still waits to bootstrap or join, and would otherwise wait
// for pods that no longer exist.
func (f *sizeFollower) restartIfScaled(ctx context.Context) {
	set, err := f.api.StatefulSet(ctx, f.name)
	scaled := err == nil && set.Spec.Replicas > 0 && fmt.Sprint(set.Spec.Replicas) != f.startSize
	if scaled && f.wasScaled {
		fmt.Fprintf(f.log, "troupe: restarting: the StatefulSet was scaled from %s to %d before this server became a member\n", f.startSize, set.Spec.Replicas)
		if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
			output.PrintError(f.log, err)
		}
	}
	f.wasScaled = scaled
}

// removeDeadMembers forces the members to leave that a scale-down has left behind.
func (f *sizeFollower) removeDeadMembers(ctx context.Context, report *health.Report) {
	dead, err := f.api.DeadMembers(ctx, f.name, report)
	for _, m := range dead {
		if slices.ContainsFunc(f.wereDead, func(earlier health.Member) bool { return earlier.ID == m.ID }) {
			var output strings.Builder
			if f.commands.Run(ctx, []string{"ensemble", "force-leave", fmt.Sprint(m.ID), f.configPath, "--wait=10s"}, io.Discard, &output) != 0 {
				err = errors.New(strings.TrimSpace(strings.TrimPrefix(output.String(), "troupe:")))
			}
		}
	}
	f.wereDead = dead
	if err != nil && err.Error() != f.lastError {
		fmt.Fprintf(f.log, "troupe: warning: cannot remove members that have no pod: %v\n", err)
	}
	f.lastError = fmt.Sprint(err)
}
