package peermsg

import (
	"testing"

	"troupe/wire/schema"
)

// lastOriginalKind is the highest peer message kind of the first release, commit 838eb4d.
const lastOriginalKind = 30

func TestMinClusterVersion_IsSetForEveryNewMessageKind(t *testing.T) {
	for kind, empty := range newMessages {
		v := MinClusterVersion(empty())
		if later := kind > lastOriginalKind; later != (v > schema.ClusterVersionFirst) || v > schema.MaxClusterVersion {
			t.Errorf("%T, kind %d, has MinClusterVersion %d; want the first version exactly for the original kinds, and none above the maximum",
				empty(), kind, v)
		}
	}
}
