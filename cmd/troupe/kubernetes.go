package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"troupe/cluster/health"
	"troupe/cmd/troupe/container"
	"troupe/cmd/troupe/kube"
	"troupe/cmd/troupe/remote"
	"troupe/persistence/durable"
	"troupe/wire"
)

// The Helm chart sets these variables.
const (
	statefulSetVariable     = "TROUPE_STATEFULSET"      // the name of the pod's StatefulSet
	generatedSecretVariable = "TROUPE_GENERATED_SECRET" // the Secret in which the pods generate the quorum secret
	sizeVariable            = "TROUPE_ENSEMBLE_SIZE"    // the number of replicas at the last Helm operation
	gracePeriodVariable     = "TROUPE_GRACE_PERIOD"     // the pod's terminationGracePeriodSeconds, as a duration
)

const (
	sizeCheckInterval  = 10 * time.Second
	defaultGracePeriod = 5 * time.Minute
	// apiAccessFile exists in the configuration directory if the pod could read its StatefulSet when it started.
	apiAccessFile = "kubernetes-api-access"
)

// chartPod holds what the entrypoint knows about its pod while it starts a server of the Helm chart.
type chartPod struct {
	*scriptRun
	name   string // name of the StatefulSet
	set    *kube.StatefulSet
	apiErr error // why the StatefulSet could not be read
}

// openChartPod reads the StatefulSet's current size and the generated quorum secret from the Kubernetes API, and adds
// them to env. It returns nil if this process does not run in a pod of the Helm chart.
func (s *scriptRun) openChartPod(env *container.Environment) (*chartPod, error) {
	p := &chartPod{scriptRun: s, name: os.Getenv(statefulSetVariable)}
	if p.name == "" {
		return nil, nil
	}
	// The StatefulSet decides who is a member, so a server that was removed while it had no pod comes back with its pod.
	env.Variables = append([]string{"ZOO_CFG_ensemble_rejoin=true"}, env.Variables...)
	ctx, size := context.Background(), os.Getenv(sizeVariable)
	var api *kube.Client
	api, p.apiErr = kube.InCluster(kube.ServiceAccountDir)
	if p.apiErr == nil {
		// If the chart's size of 1 is stale, an empty server would bootstrap a separate ensemble. So wait for the API,
		// which may not be reachable yet on a node that has just booted.
		var timeout time.Duration
		if _, err := os.Stat(filepath.Join(podDataDir(), "troupe")); err != nil && size == "1" {
			timeout = 2 * time.Minute
		}
		p.set, p.apiErr = api.AwaitStatefulSet(ctx, p.name, timeout)
	}
	if p.apiErr != nil {
		fmt.Fprintf(s.errs, "troupe: warning: cannot read the StatefulSet, so the expected ensemble size is the chart's %s: %v\n", size, p.apiErr)
	} else {
		size = fmt.Sprint(p.set.Spec.Replicas)
		env.Variables = append(env.Variables, sizeVariable+"="+size)
		if err := os.Setenv(sizeVariable, size); err != nil { // the server process later compares this variable with the StatefulSet's size
			return nil, err
		}
		if err := os.WriteFile(filepath.Join(s.confDir(), apiAccessFile), nil, 0o644); err != nil {
			fmt.Fprintln(s.errs, "troupe: warning:", err)
		}
	}
	const fileVariable = "ZOO_CFG_quorumSecretFile"
	secret := os.Getenv(generatedSecretVariable)
	if _, err := os.Stat(os.Getenv(fileVariable)); secret == "" || err == nil {
		return p, nil
	}
	// Get the quorum secret through the API, because the kubelet takes about a minute to mount a generated Secret.
	var value []byte
	err := p.apiErr
	if err == nil {
		value, err = api.QuorumSecret(ctx, secret, p.name)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot generate the quorum secret: %w. If pods cannot use the Kubernetes API, set the chart value quorumSecret", err)
	}
	path := filepath.Join(s.confDir(), "generated-quorum-secret")
	env.Variables = append(env.Variables, fileVariable+"="+path)
	return p, durable.WriteFile(path, value, 0o600)
}

// followStatefulSetSize keeps the server in step with the size of its StatefulSet. It runs in the server's process,
// because the entrypoint's goroutines do not survive exec.
func followStatefulSetSize(ctx context.Context, configPath string, log io.Writer) {
	f := sizeFollower{name: os.Getenv(statefulSetVariable), startSize: os.Getenv(sizeVariable), configPath: configPath, log: log}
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
			printError(f.log, err)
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
			if run([]string{"ensemble", "force-leave", fmt.Sprint(m.ID), f.configPath, "--wait=10s"}, io.Discard, &output) != 0 {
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

// localHealth returns the ensemble's health as the container's server sees it.
func localHealth(ctx context.Context, configPath string) (*health.Report, error) {
	const timeout = 15 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cfg, err := (&configFlag{path: configPath}).loadPartial()
	if err != nil {
		return nil, err
	}
	admin, err := new(remote.Identity).LocalAdminClient(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	report, err := admin.Health(ctx)
	return &report, err
}

// preStop is the pod's preStop hook. It always succeeds, since Kubernetes stops the server either way.
func (s *scriptRun) preStop([]string) int {
	log := s.errs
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
		err = kube.PreStop(context.Background(), api, podServer(hostname, s.confDir(), log))
	}
	if err != nil {
		printError(log, fmt.Errorf("preStop: the hook failed, but the server is stopping anyway: %w", err))
	}
	return 0
}

// podServer returns the callbacks with which the preStop hook queries and controls this container's server.
func podServer(hostname, confDir string, log io.Writer) kube.PreStopServer {
	configPath := zooCfg(confDir, "")
	gracePeriod, err := time.ParseDuration(os.Getenv(gracePeriodVariable))
	if err != nil { // an earlier chart does not set the variable
		gracePeriod = defaultGracePeriod
	}
	_, err = os.Stat(filepath.Join(confDir, apiAccessFile))
	return kube.PreStopServer{
		GracePeriod:  gracePeriod,
		HadAPIAccess: err == nil,
		Hostname:     hostname,
		Log:          log,
		Health:       func(ctx context.Context) (*health.Report, error) { return localHealth(ctx, configPath) },
		LeaveEnsemble: func(ctx context.Context) error {
			deadline, _ := ctx.Deadline()
			if run([]string{"ensemble", "leave", "--wait", time.Until(deadline).String(), configPath}, log, log) != 0 {
				return errNotYet
			}
			return nil
		},
		TransferLeadership: func(to wire.ServerID) {
			run([]string{"ensemble", "transfer-leadership", "--to", fmt.Sprint(to), "--wait", "15s", configPath}, log, log)
		},
	}
}

// helmHook runs one of the chart's hooks. Its arguments are the event and the revision as JSON.
func (s *scriptRun) helmHook(args []string) int {
	var revision kube.HelmRevision
	if len(args) != 2 || json.Unmarshal([]byte(args[1]), &revision) != nil {
		fmt.Fprintln(s.errs, "usage: helm-hook.sh EVENT REVISION")
		return 2
	}
	api, err := kube.InCluster(kube.ServiceAccountDir)
	if err == nil {
		err = api.RunHelmHook(context.Background(), args[0], revision, s.out)
	}
	if err != nil {
		printError(s.errs, err)
		return 1
	}
	return 0
}

// podStagingDir returns where the pod stages a restore: on its backup volume if it has one, so that the data volume does not fill up.
func podStagingDir() kube.RestoreStagingDir {
	if _, err := os.Stat(backupVolume); err == nil {
		return backupVolume + "/staged"
	}
	return kube.RestoreStagingDir(filepath.Join(podDataDir(), "staged"))
}

func podDataDir() string { return cmp.Or(os.Getenv("ZOO_DATA_DIR"), "/data") }
