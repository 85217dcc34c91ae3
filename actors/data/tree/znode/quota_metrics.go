package znode

import (
	"strings"

	"troupe/actors/internal/data/tree/slab"
)

// Quota holds the limits and usage of a namespace, which is a top-level znode with its descendants. -1 means no limit.
type Quota struct {
	CountLimit, BytesLimit int64
	Count, Bytes           int64
	RefusedWrites          int64 // writes refused by a hard limit; filled in by the caller
}

// maxQuotaNodes limits the znodes below /zookeeper/quota that Quotas visits, to about 1,000 quotas. Clients can create
// any number there, and requests wait during the scan.
const maxQuotaNodes = 4000

// Quotas returns the sum of the quotas in each namespace. If a quota has a hard limit and a soft one,
// the hard one counts. As in ZooKeeper, a limit that is missing adds -1 to the sum.
func (t *Tree) Quotas() map[string]Quota {
	if !t.HasQuotas() {
		return nil
	}
	all, left := make(map[string]Quota), maxQuotaNodes
	t.addQuotas(t.find(quotaPath), "", all, &left)
	return all
}

// addQuotas recursively adds the quotas on path and its descendants to the per-namespace sums. n is the node for path
// under /zookeeper/quota, and left is the number of nodes that may still be visited.
func (t *Tree) addQuotas(n slab.NodeID, path string, to map[string]Quota, left *int) {
	for c := range t.nodes.ChildNodes(n) {
		*left--
		if *left < 0 {
			return
		}
		switch name := "/" + t.nodes.Name(c); name {
		case limitsName:
			t.addQuota(path, to)
		case statsName:
		default:
			t.addQuotas(c, path+name, to, left)
		}
	}
}

// addQuota adds the quota of a path to its namespace. The root is in no namespace.
func (t *Tree) addQuota(path string, to map[string]Quota) {
	limits, _ := t.Lookup(quotaPath + path + limitsName)
	stats, _ := t.Lookup(quotaPath + path + statsName)
	namespace, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	if limits == nil || stats == nil || namespace == "" {
		return
	}
	limit, ok := parseUsage(limits.Data)
	used, ok2 := parseUsage(stats.Data)
	if !ok || !ok2 {
		return
	}
	q := to[namespace]
	q.CountLimit += hardOrSoftLimit(limit.countHard, limit.count)
	q.BytesLimit += hardOrSoftLimit(limit.bytesHard, limit.bytes)
	q.Count += used.count
	q.Bytes += used.bytes
	to[namespace] = q
}

func hardOrSoftLimit(hard, soft int64) int64 {
	if hard > -1 {
		return hard
	}
	return soft
}
