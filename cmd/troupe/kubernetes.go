package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"troupe/actors/admin/httpapi/local"
	"troupe/cluster/health"
	"troupe/cmd/troupe/container"
	"troupe/cmd/troupe/kube"
	"troupe/persistence/durable"
	"troupe/wire"
)

// The Helm chart sets these variables.
const (
	statefulSetVariable     = "TROUPE_STATEFULSET"      // the name of the pod's StatefulSet
	generatedSecretVariable = "TROUPE_GENERATED_SECRET" // the Secret in which the pods generate the quorum secret
	sizeVariable            = "TROUPE_ENSEMBLE_SIZE"    // the number of replicas at the last Helm operation
)

const sizeCheckInterval = 10 * time.Second

// chartPod holds what the entrypoint knows about its pod while it starts a server of the Helm chart.
type chartPod struct {
	*script
	name   string // name of the StatefulSet
	set    *kube.StatefulSet
	apiErr error // why the StatefulSet could not be read
}

// openChartPod reads the StatefulSet's current size and the generated quorum secret from the Kubernetes API, and adds
// them to env. It returns nil if this process does not run in a pod of the Helm chart.
func (s *script) openChartPod(env *container.Environment) (*chartPod, error) {
	p := &chartPod{script: s, name: os.Getenv(statefulSetVariable)}
	if p.name == "" {
		return nil, nil
	}
	ctx, size := context.Background(), os.Getenv(sizeVariable)
	var api *kube.Client
	if api, p.apiErr = kube.InCluster(kube.ServiceAccountDir); p.apiErr == nil {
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

// followStatefulSetSize restarts the pod's container if the StatefulSet is scaled while the server still waits to
// bootstrap or join. Otherwise the server would wait for pods that no longer exist. It returns once the server is a
// member. It runs in the server's process, because the entrypoint's goroutines do not survive exec.
func followStatefulSetSize(ctx context.Context, configPath string, log io.Writer) {
	name, size := os.Getenv(statefulSetVariable), os.Getenv(sizeVariable)
	if name == "" {
		return
	}
	api, err := kube.InCluster(kube.ServiceAccountDir)
	if err != nil {
		return // the container's entrypoint has already logged a warning about this error
	}
	for changed := false; ; {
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
			return
		}
		set, err := api.StatefulSet(ctx, name)
		again := changed // restart only if the new size is seen twice, since a Helm rollback changes the size briefly
		if changed = err == nil && set.Spec.Replicas > 0 && fmt.Sprint(set.Spec.Replicas) != size; changed && again {
			fmt.Fprintf(log, "troupe: restarting: the StatefulSet was scaled from %s to %d before this server became a member\n", size, set.Spec.Replicas)
			if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
				printError(log, err)
			}
			return
		}
	}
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
	transport, err := local.NewTransport(ctx, cfg.DataDir, timeout)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://localhost/health", nil)
	if err != nil {
		return nil, err
	}
	request.Close = true
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	report := &health.Report{}
	if err := json.NewDecoder(response.Body).Decode(report); err != nil || report.Status == "" {
		return nil, fmt.Errorf("/health: %s", response.Status)
	}
	return report, nil
}

// preStop is the pod's preStop hook. It always succeeds, since Kubernetes stops the server either way.
func (s *script) preStop([]string) int {
	log := s.errs
	// Kubernetes discards a hook's output, so it goes to the log of the container's first process.
	if podLog, err := os.OpenFile("/proc/1/fd/2", os.O_WRONLY|os.O_APPEND, 0); err == nil {
		defer podLog.Close()
		log = io.MultiWriter(log, podLog)
	}
	hostname, err := os.Hostname()
	var api *kube.Client
	if err == nil {
		api, err = kube.InCluster(kube.ServiceAccountDir)
	}
	if err == nil {
		err = api.PreStop(context.Background(), podServer(hostname, zooCfg(s.confDir(), ""), log))
	}
	if err != nil {
		printError(log, fmt.Errorf("preStop: the hook failed, but the server is stopping anyway: %w", err))
	}
	return 0
}

// podServer returns the callbacks with which the preStop hook queries and controls this container's server.
func podServer(hostname, configPath string, log io.Writer) kube.PreStopServer {
	return kube.PreStopServer{
		Hostname: hostname,
		Log:      log,
		Health:   func(ctx context.Context) (*health.Report, error) { return localHealth(ctx, configPath) },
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
func (s *script) helmHook(args []string) int {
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

// staging returns where the pod stages a restore: on its backup volume if it has one, so that the data volume does not fill up.
func staging() kube.RestoreStagingDir {
	if _, err := os.Stat(backupVolume); err == nil {
		return backupVolume + "/staged"
	}
	return kube.RestoreStagingDir(filepath.Join(podDataDir(), "staged"))
}

func podDataDir() string { return cmp.Or(os.Getenv("ZOO_DATA_DIR"), "/data") }
