package kube

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// optionalClaim is the only volume that can be added to or removed from a running ensemble: the others hold the servers' data.
const optionalClaim = "backups"

// dryRunSuffix forms the unused name under which a StatefulSet's replacement is validated. The hook's Role lists it.
const dryRunSuffix = "-dry-run"

// requestedBytes returns the requested size, which is a quantity such as 8Gi or 1500M.
func (c claim) requestedBytes() float64 {
	quantity := c.Spec.Resources.Requests.Storage
	number := strings.TrimRight(quantity, "kKMGTPEim")
	value, _ := strconv.ParseFloat(number, 64) // the API server and the chart's schema have validated it
	suffix, base := quantity[len(number):], 1000.0
	switch {
	case suffix == "":
		return value
	case suffix == "m":
		return value / 1000
	case strings.HasSuffix(suffix, "i"):
		base = 1024
	}
	return value * math.Pow(base, float64(1+strings.Index("KMGTPE", strings.ToUpper(suffix[:1]))))
}

func findClaim(claims []claim, name string) (claim, bool) {
	i := slices.IndexFunc(claims, func(c claim) bool { return c.Metadata.Name == name })
	if i < 0 {
		return claim{}, false
	}
	return claims[i], true
}

// compareClaims reports whether two lists of volume claim templates differ. It returns an error if the change would
// leave a server's data on a volume that is no longer used.
func compareClaims(live, want []claim) (differ bool, err error) {
	for _, c := range slices.Concat(live, want) {
		name := c.Metadata.Name
		before, had := findClaim(live, name)
		after, has := findClaim(want, name)
		switch {
		case had != has && name != optionalClaim:
			return false, fmt.Errorf("the volume %s cannot be added or removed by a Helm upgrade: "+
				"install a new release with the volumes that you need, and restore a backup into it", name)
		case had && has && before.Spec.StorageClassName != after.Spec.StorageClassName:
			return false, fmt.Errorf("the storage class of the volume %s cannot be changed: restore a backup into a new Helm release", name)
		}
		differ = differ || had != has || before.requestedBytes() != after.requestedBytes()
	}
	return differ, nil
}

// syncClaims gives the live StatefulSet the claim templates of a revision, and expands its volumes. It can be rerun after a failure.
func (c *Client) syncClaims(ctx context.Context, r HelmRevision, log io.Writer) error {
	var want []claim
	if err := json.Unmarshal(r.Claims, &want); err != nil {
		return err
	}
	set, err := c.StatefulSet(ctx, r.Name)
	if statusOf(err) == http.StatusNotFound {
		return nil // the StatefulSet does not exist yet, and Helm will create it
	} else if err != nil {
		return err
	}
	differ, err := compareClaims(set.Spec.VolumeClaimTemplates, want)
	if err != nil {
		return err
	}
	if differ && r.FixedClaims {
		return errors.New("the volumes cannot be changed while the chart value hooks.changeVolumes is false")
	}
	if differ {
		if err := c.expandClaims(ctx, set, want, log); err != nil {
			return err
		}
		fmt.Fprintln(log, "recreating the StatefulSet with the new volume claim templates; the pods keep running")
		if err := c.recreate(ctx, r, want); err != nil {
			return err
		}
	}
	return c.attachClaims(ctx, r.Name, log)
}

// expandClaims raises the size of each existing claim to that of its template. A volume never shrinks.
func (c *Client) expandClaims(ctx context.Context, set *StatefulSet, templates []claim, log io.Writer) error {
	for _, template := range templates {
		for _, pod := range set.podNames() {
			resource := "persistentvolumeclaims/" + template.Metadata.Name + "-" + pod
			var existing claim
			err := c.call(ctx, http.MethodGet, resource, nil, &existing)
			if statusOf(err) == http.StatusNotFound || err == nil && existing.requestedBytes() >= template.requestedBytes() {
				continue
			}
			size := template.Spec.Resources.Requests.Storage
			if err == nil {
				fmt.Fprintf(log, "expanding %s to %s\n", resource, size)
				err = c.call(ctx, http.MethodPatch, resource, object{"spec": object{"resources": object{"requests": object{"storage": size}}}}, nil)
			}
			if err != nil {
				return fmt.Errorf("cannot expand the volume %s to %s: %w", resource, size, err)
			}
		}
	}
	return nil
}

// recreate replaces the StatefulSet, whose claim templates are immutable, and leaves its pods running.
func (c *Client) recreate(ctx context.Context, r HelmRevision, want []claim) error {
	resource := "statefulsets/" + r.Name
	var set struct{ Metadata, Spec object }
	if err := c.call(ctx, http.MethodGet, resource, nil, &set); err != nil {
		return err
	}
	managers := set.Metadata["managedFields"]
	for _, field := range []string{"uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"} {
		delete(set.Metadata, field)
	}
	set.Spec["volumeClaimTemplates"] = r.Claims
	if _, kept := findClaim(want, optionalClaim); !kept && removeVolumeMounts(set.Spec, optionalClaim) {
		// The OnDelete strategy keeps pods from restarting for this temporary pod template. Helm then applies the final
		// template, with the usual strategy.
		set.Spec["updateStrategy"] = object{"type": "OnDelete"}
	}
	// RBAC can limit a creation to one name only if it is a server-side apply.
	create := func(name, query string) error {
		set.Metadata["name"] = name
		replacement := object{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": set.Metadata, "spec": set.Spec}
		return c.call(ctx, methodApply, "statefulsets/"+name+"?fieldManager=troupe"+query, replacement, nil)
	}
	// Run validation and admission before anything is deleted.
	if err := create(r.Name+dryRunSuffix, "&dryRun=All"); err != nil {
		return err
	}
	if err := c.call(ctx, http.MethodDelete, resource+"?propagationPolicy=Orphan", nil, nil); err != nil {
		return err
	}
	err := poll(ctx, func() (bool, error) {
		current, err := c.StatefulSet(ctx, r.Name)
		switch {
		case err == nil: // either the old StatefulSet is still being deleted, or an earlier attempt has succeeded
			return !current.Metadata.terminating(), nil
		case statusOf(err) == http.StatusNotFound:
			err = create(r.Name, "")
		}
		if IsTransient(err) {
			return false, nil
		}
		return true, err
	})
	if err != nil {
		return fmt.Errorf("cannot recreate the StatefulSet after deleting it to change its volumes. "+
			"The pods are still running; run the Helm command again to recreate the StatefulSet: %w", err)
	}
	// Restore the earlier field managers, or Helm's next apply would conflict.
	return c.call(ctx, http.MethodPatch, resource, object{"metadata": object{"managedFields": managers}}, nil)
}

// removeVolumeMounts removes a volume's mounts from the pod template in a StatefulSet's spec, and reports whether there were any. The API server
// refuses a mount whose claim template is gone.
func removeVolumeMounts(spec object, volume string) (found bool) {
	template, _ := spec["template"].(map[string]any)
	pod, _ := template["spec"].(map[string]any)
	for _, key := range []string{"initContainers", "containers"} {
		containers, _ := pod[key].([]any)
		for _, c := range containers {
			container, _ := c.(map[string]any)
			mounts, _ := container["volumeMounts"].([]any)
			kept := slices.DeleteFunc(mounts, func(m any) bool {
				mount, _ := m.(map[string]any)
				return mount["name"] == volume
			})
			if len(kept) < len(mounts) {
				container["volumeMounts"], found = kept, true
			}
		}
	}
	return found
}

// attachClaims replaces the pods that lack a volume of the StatefulSet, one at a time. The controller tries to add the volume in
// place, fails, and then ignores all higher ordinals. Replacing the pods from the lowest ordinal up is the only order that works.
func (c *Client) attachClaims(ctx context.Context, name string, log io.Writer) error {
	set, err := c.StatefulSet(ctx, name)
	if err != nil {
		return err
	}
	for _, name := range set.podNames() {
		old, err := c.pod(ctx, name)
		if err != nil {
			return err
		}
		if old == nil || old.hasVolumes(set.Spec.VolumeClaimTemplates) {
			continue
		}
		fmt.Fprintf(log, "restarting %s to attach its new volume\n", name)
		if err := c.call(ctx, http.MethodDelete, "pods/"+name, nil, nil); err != nil {
			return err
		}
		err = poll(ctx, func() (bool, error) {
			p, err := c.pod(ctx, name)
			return p != nil && p.Metadata.UID != old.Metadata.UID && p.ready(), err
		})
		if err != nil {
			return fmt.Errorf("failed while waiting for pod %s to restart with its new volume: %w", name, err)
		}
	}
	return nil
}
