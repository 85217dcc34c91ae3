// Package pod is what the binary does in the pods of the Helm chart: the Kubernetes part of a server's start, following the
// StatefulSet's size, the hooks, staged restores, the backup container and 'helm test'. Package kube talks to the API.
package pod

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"time"

	"troupe/actors/config"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/containers/kube"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/zkscript"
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

// Commands are the parts of the binary's own commands that a pod needs.
type Commands interface {
	zkscript.Commands
	// ParseRecoveryTarget parses the flags --zxid and --time.
	ParseRecoveryTarget(zxid, when string) (backup.RecoveryTarget, error)
	// DryRunRestore rebuilds a backup's state in memory, and describes it on errs.
	DryRunRestore(ctx context.Context, r Restore, errs io.Writer) (*backup.RestoreResult, error)
}

// Pod is this process's view of its pod.
type Pod struct {
	Paths     zkscript.Paths
	Commands  Commands
	Out, Errs io.Writer
}

// localHealth returns the ensemble's health as the container's server sees it.
func localHealth(ctx context.Context, configPath string) (*health.Report, error) {
	const timeout = 15 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cfg, err := config.LoadPartial(configPath)
	if err != nil {
		return nil, err
	}
	cfg.File = configPath
	admin, err := new(remote.Identity).LocalAdminClient(ctx, &cfg)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	report, err := admin.Health(ctx)
	return &report, err
}

// stagingDir returns where the pod stages a restore: on its backup volume if it has one, so that the data volume does not fill up.
func stagingDir() kube.RestoreStagingDir {
	if _, err := os.Stat(backupVolume); err == nil {
		return backupVolume + "/staged"
	}
	return kube.RestoreStagingDir(filepath.Join(dataDir(), "staged"))
}

func dataDir() string { return cmp.Or(os.Getenv("ZOO_DATA_DIR"), "/data") }
