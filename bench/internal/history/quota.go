package history

import (
	"fmt"
	"strconv"
	"strings"
)

// In this part of the workload, sessions create, change and delete znodes in two subtrees with quotas, one of which has
// ephemeral znodes. They also increment a counter znode by compare-and-set.

const (
	QuotaLimitedPath  = Root + "/quotaed"
	CounterPath       = Root + "/counter"
	QuotaRoot         = "/zookeeper/quota"
	QuotaStatsName    = "/zookeeper_stats"
	limitsName        = "/zookeeper_limits"
	quotaMaxZnodes    = 50  // maximum number of znodes in the subtree with a quota
	quotaMaxDataBytes = 200 // maximum data size of a znode in that subtree, in bytes
)

// noLimits is the data of the quota znodes. It sets no limit, but makes the servers track the subtree's usage.
const noLimits = "count=-1,bytes=-1"

// quotaPaths are the paths of the znodes that set the quotas.
func quotaPaths() []string {
	paths := []string{QuotaRoot + Root}
	for _, of := range []string{QuotaLimitedPath, liveSessionsPath} {
		paths = append(paths, QuotaRoot+of, QuotaRoot+of+limitsName, QuotaRoot+of+QuotaStatsName)
	}
	return paths
}

// quotaOp returns a random operation on the subtree with a quota: a create, write or delete of a child, or a getChildren.
func (w *worker) quotaOp() Op {
	if w.rnd.IntN(4) == 0 {
		return Op{Kind: QuotaList, Path: QuotaLimitedPath}
	}
	return Op{Kind: []Kind{QuotaCreate, QuotaWrite, QuotaDelete}[w.rnd.IntN(3)], Path: fmt.Sprintf("%s/%d", QuotaLimitedPath, w.rnd.IntN(quotaMaxZnodes)),
		Value: strings.Repeat("x", w.rnd.IntN(quotaMaxDataBytes))}
}

// counterOp returns an operation that reads the counter znode, or increments it by compare-and-set from the version that
// the session last saw.
func (w *worker) counterOp() Op {
	if w.rnd.IntN(2) == 0 {
		return Op{Kind: StaleRead, Path: CounterPath}
	}
	return Op{Kind: Increment, Path: CounterPath, ExpectedVersion: w.knownVersions[CounterPath], Value: strconv.Itoa(int(w.knownVersions[CounterPath]) + 1)}
}
