package kube

import (
	"strings"
	"testing"
)

func TestRollback_RevertsReplicaCountOnlyIfHelmChangedIt(t *testing.T) {
	for _, c := range []struct {
		name      string
		live      int
		liveValue string
		target    HelmRevision
		keep      bool
	}{
		{"never scaled", 3, "3", HelmRevision{Replicas: 3, ReplicasValue: 3}, false},
		{"scaled up by kubectl", 5, "3", HelmRevision{Replicas: 3, ReplicasValue: 3}, true},
		{"scaled back by kubectl", 3, "3", HelmRevision{Replicas: 5, ReplicasValue: 3}, true},
		{"scaled by Helm", 5, "5", HelmRevision{Replicas: 3, ReplicasValue: 3}, false},
		{"scaled by Helm, then by kubectl", 7, "5", HelmRevision{Replicas: 3, ReplicasValue: 3}, true},
	} {
		live := &StatefulSet{Metadata: metadata{Annotations: map[string]string{replicasAnnotation: c.liveValue}}}
		live.Spec.Replicas = c.live
		if got := keepsReplicas(live, c.target); got != c.keep {
			t.Errorf("%s: keepsReplicas = %t, want %t", c.name, got, c.keep)
		}
	}
}

// claimsOf parses claims such as "data=8Gi datalog=1Gi=fast".
func claimsOf(text string) (claims []claim) {
	for word := range strings.FieldsSeq(text) {
		var c claim
		parts := strings.Split(word+"=", "=")
		c.Metadata.Name, c.Spec.Resources.Requests.Storage, c.Spec.StorageClassName = parts[0], parts[1], parts[2]
		claims = append(claims, c)
	}
	return claims
}

func TestCompareClaims_RefusesVolumeChangesThatWouldOrphanData(t *testing.T) {
	for _, c := range []struct {
		live, want      string
		differ, refused bool
	}{
		{"data=8Gi", "data=8192Mi", false, false},
		{"data=1536Mi", "data=1.5Gi", false, false},
		{"data=8Gi", "data=8G", true, false},
		{"data=8Gi", "backups=1Gi data=8Gi", true, false},
		{"backups=1Gi data=8Gi", "data=8Gi", true, false},
		{"data=8Gi", "data=8Gi datalog=1Gi", false, true},
		{"data=8Gi datalog=1Gi", "data=8Gi", false, true},
		{"data=8Gi", "data=8Gi=fast", false, true},
	} {
		if differ, err := compareClaims(claimsOf(c.live), claimsOf(c.want)); differ != c.differ || (err != nil) != c.refused {
			t.Errorf("%s to %s: differ = %t, error = %v; want %t, refused = %t", c.live, c.want, differ, err, c.differ, c.refused)
		}
	}
}
