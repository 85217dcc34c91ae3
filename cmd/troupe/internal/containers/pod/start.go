package pod

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"troupe/cmd/troupe/internal/containers/kube"
	"troupe/persistence/durable"
)

// Start is what the Kubernetes API says while a server of the Helm chart starts.
type Start struct {
	// Variables are the container's variables, with the StatefulSet's current size and the generated quorum secret.
	Variables []string
	// ServerVariables are those that the server's process needs, for FollowStatefulSetSize.
	ServerVariables map[string]string

	pod    *Pod
	name   string // name of the StatefulSet
	set    *kube.StatefulSet
	apiErr error // why the StatefulSet could not be read
}

// BeginStart completes the container's variables. It returns nil if this process does not run in a pod of the Helm chart.
func (p *Pod) BeginStart(ctx context.Context, variables []string) (*Start, error) {
	s := &Start{pod: p, name: os.Getenv(statefulSetVariable)}
	if s.name == "" {
		return nil, nil
	}
	// The StatefulSet decides who is a member, so a server that was removed while it had no pod comes back with its pod.
	s.Variables = append([]string{"ZOO_CFG_ensemble_rejoin=true"}, variables...)
	size := os.Getenv(sizeVariable)
	var api *kube.Client
	api, s.apiErr = kube.InCluster(kube.ServiceAccountDir)
	if s.apiErr == nil {
		// If the chart's size of 1 is stale, an empty server would bootstrap a separate ensemble. So wait for the API,
		// which may not be reachable yet on a node that has just booted.
		var timeout time.Duration
		if _, err := os.Stat(filepath.Join(dataDir(), "troupe")); err != nil && size == "1" {
			timeout = 2 * time.Minute
		}
		s.set, s.apiErr = api.AwaitStatefulSet(ctx, s.name, timeout)
		if timeout > 0 && kube.IsTransient(s.apiErr) {
			return nil, fmt.Errorf("this server is empty, and cannot read the StatefulSet to see whether it is the only one: %w. "+
				"If pods cannot use the Kubernetes API, set the chart value serviceAccount.automountServiceAccountToken=false", s.apiErr)
		}
	}
	if s.apiErr != nil {
		fmt.Fprintf(p.Errs, "troupe: warning: cannot read the StatefulSet, so the expected ensemble size is the chart's %s: %v\n", size, s.apiErr)
	} else {
		size = fmt.Sprint(s.set.Spec.Replicas)
		s.Variables = append(s.Variables, sizeVariable+"="+size)
		s.ServerVariables = map[string]string{sizeVariable: size}
		if err := os.WriteFile(filepath.Join(p.Paths.ConfDir, apiAccessFile), nil, 0o644); err != nil {
			fmt.Fprintln(p.Errs, "troupe: warning:", err)
		}
	}
	const fileVariable = "ZOO_CFG_quorumSecretFile"
	secret := os.Getenv(generatedSecretVariable)
	if _, err := os.Stat(os.Getenv(fileVariable)); secret == "" || err == nil {
		return s, nil
	}
	// Get the quorum secret through the API, because the kubelet takes about a minute to mount a generated Secret.
	var value []byte
	err := s.apiErr
	if err == nil {
		value, err = api.QuorumSecret(ctx, secret, s.name)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot generate the quorum secret: %w. If pods cannot use the Kubernetes API, set the chart value quorumSecret", err)
	}
	path := filepath.Join(p.Paths.ConfDir, "generated-quorum-secret")
	s.Variables = append(s.Variables, fileVariable+"="+path)
	return s, durable.WriteFile(path, value, 0o600)
}

// RestoreStaged runs the restore that was staged in this pod, if the StatefulSet's restore annotation has its id.
func (s *Start) RestoreStaged(ctx context.Context, configPath string) error {
	dir := stagingDir()
	plan, err := dir.RestorePlan()
	switch {
	case plan == nil:
		return err
	case s.apiErr != nil:
		return fmt.Errorf("cannot decide whether to apply the staged restore %s, because the StatefulSet's annotations cannot be read: %w", plan.ID, s.apiErr)
	case s.set.Metadata.Annotations[kube.RestoreAnnotation] != plan.ID:
		fmt.Fprintf(s.pod.Errs, "troupe: restore %s is staged but not committed: starting with the existing data\n", plan.ID)
		return nil
	}
	if s.pod.Commands.Run(ctx, slices.Concat([]string{"restore", configPath, "--replace"}, plan.Args), s.pod.Out, s.pod.Errs) != 0 {
		return fmt.Errorf("restore %s has failed. To cancel it and start the server with its existing data, remove the restore annotation: "+
			"kubectl annotate statefulset/%s %s-", plan.ID, s.name, kube.RestoreAnnotation)
	}
	return dir.MarkApplied(plan.ID)
}
