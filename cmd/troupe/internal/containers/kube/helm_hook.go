package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"
)

const (
	// replicasAnnotation is the StatefulSet annotation that records the Helm value "replicas" of the active revision.
	replicasAnnotation = "troupe/replicas"
	// keepAnnotation is set on the StatefulSet during a Helm rollback. It has the replica count to preserve and the
	// rollback's start as a Unix time, as in "5@1767225600".
	keepAnnotation = "troupe/keep-replicas"
	// rollbackTimeout limits how long pods obey keepAnnotation, since an interrupted rollback leaves it behind.
	rollbackTimeout = 2 * time.Minute
)

// HelmRevision describes the StatefulSet of the Helm revision that is being applied.
type HelmRevision struct {
	Name          string
	Replicas      int             // spec.replicas in the revision's manifest
	ReplicasValue int             // the chart value "replicas"
	Claims        json.RawMessage // the StatefulSet's volumeClaimTemplates
	FixedClaims   bool            // the hook has no permission to change volumes
}

// RunHelmHook runs a Helm hook, such as "pre-upgrade".
func (c *Client) RunHelmHook(ctx context.Context, event string, r HelmRevision, log io.Writer) error {
	switch event {
	case "pre-upgrade", "pre-rollback":
		if err := c.syncClaims(ctx, r, log); err != nil {
			return err
		}
		return c.releaseReplicas(ctx, r, event == "pre-rollback")
	case "post-upgrade":
		return c.attachClaims(ctx, r.Name, log)
	case "post-rollback":
		return c.restoreReplicas(ctx, r.Name, log)
	}
	return fmt.Errorf("unknown hook %q", event)
}

// keepsReplicas reports whether a rollback must preserve the live replica count. A rollback may undo a change of the
// count only if Helm made it, and not, for example, kubectl scale.
func keepsReplicas(live *StatefulSet, r HelmRevision) bool {
	value := live.Metadata.Annotations[replicasAnnotation]
	setByHelm := value == strconv.Itoa(live.Spec.Replicas) && value != strconv.Itoa(r.ReplicasValue)
	return live.Spec.Replicas != r.Replicas && !setByHelm
}

func keptReplicas(set *StatefulSet) (replicas int, since time.Time, ok bool) {
	var seconds int64
	_, err := fmt.Sscanf(set.Metadata.Annotations[keepAnnotation], "%d@%d", &replicas, &seconds)
	return replicas, time.Unix(seconds, 0), err == nil
}

// rollingBack reports whether a Helm rollback is in progress, and the replica count that it must preserve.
func (s *StatefulSet) rollingBack() (replicas int, ok bool) {
	replicas, since, ok := keptReplicas(s)
	return replicas, ok && time.Since(since) < rollbackTimeout
}

// releaseReplicas removes spec.replicas from field managers such as 'kubectl scale', with which Helm's server-side
// apply would conflict. A rollback applies a stored manifest, which resets the replica count, so the live count is
// saved in keepAnnotation for restoreReplicas.
func (c *Client) releaseReplicas(ctx context.Context, r HelmRevision, rollback bool) error {
	for {
		set, err := c.StatefulSet(ctx, r.Name)
		if statusOf(err) == http.StatusNotFound {
			return nil
		} else if err != nil {
			return err
		}
		for _, entry := range set.Metadata.ManagedFields {
			fields, _ := entry["fieldsV1"].(map[string]any)
			if spec, ok := fields["f:spec"].(map[string]any); ok && (entry["manager"] != "helm" || entry["operation"] != "Apply") {
				delete(spec, "f:replicas")
				if len(spec) == 0 {
					delete(fields, "f:spec")
				}
			}
		}
		var keep any // nil removes the annotation
		if rollback && keepsReplicas(set, r) {
			keep = fmt.Sprintf("%d@%d", set.Spec.Replicas, time.Now().Unix())
		}
		err = c.call(ctx, http.MethodPatch, "statefulsets/"+r.Name, object{"metadata": object{"resourceVersion": set.Metadata.ResourceVersion,
			"managedFields": set.Metadata.ManagedFields, "annotations": object{keepAnnotation: keep}}}, nil)
		if statusOf(err) != http.StatusConflict {
			return err
		}
	}
}

// restoreReplicas scales the StatefulSet back to the replica count that releaseReplicas saved before a rollback.
func (c *Client) restoreReplicas(ctx context.Context, name string, log io.Writer) error {
	set, err := c.StatefulSet(ctx, name)
	if err != nil {
		return err
	}
	keep, _, ok := keptReplicas(set)
	if !ok {
		return nil
	}
	fmt.Fprintf(log, "keeping %d replicas\n", keep)
	if err := c.scale(ctx, name, keep); err != nil {
		return err
	}
	// Keep the replica-count annotation until the pods that the Helm rollback deleted are gone. They need it to
	// distinguish the rollback from a deliberate restart of all servers. The controller deletes the highest ordinal
	// first, and that pod stops first.
	err = poll(ctx, func() (bool, error) {
		p, err := c.pod(ctx, fmt.Sprintf("%s-%d", name, set.Spec.Ordinals.Start+max(keep, 1)-1))
		return p == nil || !p.Metadata.terminating(), err
	})
	if err != nil {
		return err
	}
	return c.call(ctx, http.MethodPatch, "statefulsets/"+name, object{"metadata": object{"annotations": object{keepAnnotation: nil}}}, nil)
}

// hasVolumes reports whether a pod has a volume for each claim template.
func (p *pod) hasVolumes(templates []claim) bool {
	return !slices.ContainsFunc(templates, func(t claim) bool {
		return !slices.ContainsFunc(p.Spec.Volumes, func(v struct{ Name string }) bool { return v.Name == t.Metadata.Name })
	})
}
