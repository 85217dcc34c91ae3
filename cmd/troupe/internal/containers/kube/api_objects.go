package kube

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// object is a generic JSON object, used where unknown fields must survive a read-modify-write.
type object map[string]any

type metadata struct {
	Name, UID, ResourceVersion string
	Annotations                map[string]string
	DeletionTimestamp          time.Time // the end of the grace period
	DeletionGracePeriodSeconds int
	ManagedFields              []object
}

func (m metadata) terminating() bool { return !m.DeletionTimestamp.IsZero() }

// deletedAt returns when the deletion was requested, to the second.
func (m metadata) deletedAt() time.Time {
	return m.DeletionTimestamp.Add(-time.Duration(m.DeletionGracePeriodSeconds) * time.Second)
}

// StatefulSet has the fields of a StatefulSet that this package reads.
type StatefulSet struct {
	Metadata metadata
	Spec     struct {
		Replicas             int
		Ordinals             struct{ Start int }
		Selector             struct{ MatchLabels map[string]string }
		Template             struct{ Spec podSpec }
		VolumeClaimTemplates []claim
	}
}

// podNames returns the names of the pods that should exist, in the order of their ordinals.
func (s *StatefulSet) podNames() []string {
	names := make([]string, s.Spec.Replicas)
	for i := range names {
		names[i] = fmt.Sprintf("%s-%d", s.Metadata.Name, s.Spec.Ordinals.Start+i)
	}
	return names
}

// scaledAway reports whether a pod's name belongs to the StatefulSet, and lies outside its current range of ordinals.
func (s *StatefulSet) scaledAway(pod string) bool {
	set, _, ok := splitPodName(pod)
	return ok && set == s.Metadata.Name && !slices.Contains(s.podNames(), pod)
}

type podSpec struct {
	TerminationGracePeriodSeconds int
	Volumes                       []struct{ Name string }
	Containers                    []struct {
		Name string
		Args []string
	}
}

type pod struct {
	Metadata metadata
	Spec     podSpec
	Status   struct {
		Conditions []struct{ Type, Status string }

		InitContainerStatuses, ContainerStatuses []containerStatus
	}
}

type containerStatus struct {
	Name  string
	State struct{ Waiting struct{ Reason string } }
}

func (p *pod) ready() bool {
	for _, c := range p.Status.Conditions {
		if c.Type == "Ready" {
			return c.Status == "True"
		}
	}
	return false
}

// claim is a PersistentVolumeClaim, or a template for one.
type claim struct {
	Metadata metadata
	Spec     struct {
		StorageClassName string
		Resources        struct{ Requests struct{ Storage string } }
	}
}

// splitPodName returns the StatefulSet and the ordinal of a pod. The name may be followed by a domain.
func splitPodName(host string) (set string, ordinal int, ok bool) {
	name, _, _ := strings.Cut(host, ".")
	i := strings.LastIndexByte(name, '-')
	ordinal, err := strconv.Atoi(name[i+1:])
	return name[:max(i, 0)], ordinal, i > 0 && err == nil
}

// StatefulSet fetches the named StatefulSet from the Kubernetes API.
func (c *Client) StatefulSet(ctx context.Context, name string) (*StatefulSet, error) {
	set := &StatefulSet{}
	return set, c.call(ctx, http.MethodGet, "statefulsets/"+name, nil, set)
}

// AwaitStatefulSet gets a StatefulSet, and retries for some time while the API is unreachable.
func (c *Client) AwaitStatefulSet(ctx context.Context, name string, timeout time.Duration) (*StatefulSet, error) {
	for deadline := time.Now().Add(timeout); ; {
		set, err := c.StatefulSet(ctx, name)
		if !IsTransient(err) || ctx.Err() != nil || time.Now().After(deadline) {
			return set, err
		}
	}
}

// pod fetches the named pod from the Kubernetes API. It returns nil if the pod does not exist.
func (c *Client) pod(ctx context.Context, name string) (*pod, error) {
	p := &pod{}
	err := c.call(ctx, http.MethodGet, "pods/"+name, nil, p)
	if statusOf(err) == http.StatusNotFound {
		return nil, nil
	}
	return p, err
}

func (c *Client) scale(ctx context.Context, name string, replicas int) error {
	return c.call(ctx, http.MethodPatch, "statefulsets/"+name+"/scale", object{"spec": object{"replicas": replicas}}, nil)
}
