package pod

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/containers/kube"
	"troupe/wire"
)

// PreStop is the pod's preStop hook. It always succeeds, since Kubernetes stops the server either way.
func (p *Pod) PreStop(ctx context.Context) int {
	log := p.Errs
	// Kubernetes discards a hook's output, so it goes to the log of the container's first process.
	if podLog, err := os.OpenFile("/proc/1/fd/2", os.O_WRONLY|os.O_APPEND, 0); err == nil {
		defer podLog.Close()
		log = io.MultiWriter(log, podLog)
	}
	hostname, err := os.Hostname()
	if err == nil {
		api, apiErr := kube.InCluster(kube.ServiceAccountDir)
		if apiErr != nil {
			fmt.Fprintln(log, "troupe: preStop: warning:", apiErr)
		}
		err = kube.PreStop(ctx, api, p.server(ctx, hostname, log))
	}
	if err != nil {
		output.PrintError(log, fmt.Errorf("preStop: the hook failed, but the server is stopping anyway: %w", err))
	}
	return 0
}

// server returns the callbacks with which the preStop hook queries and controls this container's server.
func (p *Pod) server(ctx context.Context, hostname string, log io.Writer) kube.PreStopServer {
	configPath := p.Paths.ZooCfg()
	gracePeriod, err := time.ParseDuration(os.Getenv(gracePeriodVariable))
	if err != nil { // the pod is not from the chart, or its values have replaced the variable
		gracePeriod = defaultGracePeriod
	}
	_, err = os.Stat(filepath.Join(p.Paths.ConfDir, apiAccessFile))
	return kube.PreStopServer{
		GracePeriod:  gracePeriod,
		HadAPIAccess: err == nil,
		Hostname:     hostname,
		Log:          log,
		Health:       func(ctx context.Context) (*health.Report, error) { return localHealth(ctx, configPath) },
		LeaveEnsemble: func(limit context.Context) error {
			deadline, _ := limit.Deadline() // the command reports the outcome after --wait, so it must not be canceled then
			if p.Commands.Run(ctx, []string{"ensemble", "leave", "--wait", time.Until(deadline).String(), configPath}, log, log) != 0 {
				return errors.New("timed out waiting for the ensemble to apply the membership change")
			}
			return nil
		},
		TransferLeadership: func(to wire.ServerID) {
			p.Commands.Run(ctx, []string{"ensemble", "transfer-leadership", "--to", fmt.Sprint(to), "--wait", "15s", configPath}, log, log)
		},
	}
}

// HelmHook runs one of the chart's hooks. args has the event and the revision as JSON.
func (p *Pod) HelmHook(ctx context.Context, args []string) int {
	var revision kube.HelmRevision
	if len(args) != 2 || json.Unmarshal([]byte(args[1]), &revision) != nil {
		fmt.Fprintln(p.Errs, "usage: troupe-chart-hook EVENT REVISION")
		return 2
	}
	api, err := kube.InCluster(kube.ServiceAccountDir)
	if err == nil {
		err = api.RunHelmHook(ctx, args[0], revision, p.Out)
	}
	if err != nil {
		output.PrintError(p.Errs, err)
		return 1
	}
	return 0
}
