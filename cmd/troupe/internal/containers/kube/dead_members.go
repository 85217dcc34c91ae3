package kube

import (
	"context"
	"slices"
	"strings"

	"troupe/cluster/health"
)

// DeadMembers returns the members that a scale-down has left behind: they are down, their ordinal lies outside the
// StatefulSet, and their pod is gone. A pod that is Pending, or is killed, runs no preStop hook to leave the ensemble.
//
// It returns members only on the leader, and calls the API only while a member is down.
func (c *Client) DeadMembers(ctx context.Context, name string, report *health.Report) ([]health.Member, error) {
	down := downPeers(report)
	if len(down) == 0 {
		return nil, nil
	}
	set, err := c.StatefulSet(ctx, name)
	if err != nil {
		return nil, err
	}
	if _, rollingBack := set.rollingBack(); rollingBack || set.Spec.Replicas == 0 || set.Metadata.terminating() {
		return nil, nil
	}
	var dead []health.Member
	for _, m := range down {
		podName, _, _ := strings.Cut(m.Host, ".")
		if !set.scaledAway(podName) {
			continue
		}
		p, err := c.pod(ctx, podName)
		if err != nil && !isAccessDenied(err) { // the Role lists only so many pods
			return nil, err
		}
		if p == nil || err != nil {
			dead = append(dead, m)
		}
	}
	return dead, nil
}

// downPeers returns, on the leader, the members behind the same headless Service that are down.
func downPeers(report *health.Report) []health.Member {
	self, member := report.Member(report.ReportedBy)
	if !member || !self.Leader {
		return nil
	}
	_, ownDomain, _ := strings.Cut(self.Host, ".")
	return slices.DeleteFunc(slices.Clone(report.Members), func(m health.Member) bool {
		_, domain, _ := strings.Cut(m.Host, ".")
		return m.State != health.Down || domain != ownDomain
	})
}
