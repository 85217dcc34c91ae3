package znode

import (
	"fmt"
	"strconv"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// Names of the nodes under /zookeeper/quota<path>.
const (
	limitsName = "/zookeeper_limits"
	statsName  = "/zookeeper_stats"
)

func isLimits(path string) bool {
	return strings.HasPrefix(path, quotaPath+"/") && strings.HasSuffix(path, limitsName)
}

// quotaOf returns the nearest path at or above path that has quota limits, or "". lookup reads the tree. As in
// ZooKeeper, a quota on the root is ignored.
func quotaOf(path string, lookup func(string) (*schema.Znode, int)) (quota string) {
	full := quotaPath + path
	for end := len(quotaPath); end < len(full); {
		if next := strings.IndexByte(full[end+1:], '/'); next >= 0 {
			end += 1 + next
		} else {
			end = len(full)
		}
		if z, _ := lookup(full[:end]); z == nil {
			break // this prefix has no quota znode, so no longer prefix has one
		}
		if z, _ := lookup(full[:end] + limitsName); z != nil {
			quota = path[:end-len(quotaPath)]
		}
	}
	return quota
}

// quotaOf returns the quota path that governs path, taking the record's earlier operations into account.
func (e *evaluation) quotaOf(path string) string {
	if !e.view.HasQuotas() && !e.addsQuota {
		return ""
	}
	return quotaOf(path, e.lookup)
}

// checkQuota returns QuotaExceeded if a change would exceed a hard limit and the record has FlagEnforceQuota. As in
// ZooKeeper, all operations of a multi are checked against the limits and usage from before the multi.
func (e *evaluation) checkQuota(path string, bytes, count int64) wire.ErrorCode {
	if e.rec.Flags&schema.FlagEnforceQuota == 0 || !e.view.HasQuotas() {
		return wire.OK
	}
	quota := quotaOf(path, e.view.Lookup)
	if quota == "" {
		return wire.OK
	}
	limits, _ := e.view.Lookup(quotaPath + quota + limitsName)
	stats, _ := e.view.Lookup(quotaPath + quota + statsName)
	if stats == nil {
		return wire.OK
	}
	limit, ok := parseUsage(limits.Data)
	used, ok2 := parseUsage(stats.Data)
	switch {
	case !ok || !ok2:
		return e.fail(wire.MarshallingError, "the znodes of the quota on this path or above it are malformed")
	case count > 0 && limit.countHard > -1 && used.count+count > limit.countHard,
		bytes != 0 && limit.bytesHard > -1 && used.bytes+bytes > limit.bytesHard:
		e.overQuotaPath = path
		return e.fail(wire.QuotaExceeded, "the write would exceed the hard quota on this path or above it")
	}
	return wire.OK
}

// countQuota adds bytes and count to the usage in a quota's zookeeper_stats znode. That znode's zxids, version and
// times do not change, and no watch fires.
func (e *evaluation) countQuota(quota string, bytes, count int64) {
	if quota == "" || bytes == 0 && count == 0 {
		return
	}
	path := quotaPath + quota + statsName
	stats, children := e.lookup(path)
	if stats == nil {
		return
	}
	used, ok := parseUsage(stats.Data)
	if !ok {
		return
	}
	used.count += count
	used.bytes += bytes
	next := *stats
	next.Data = used.encode()
	e.emit(Change{ChangeMetadata, path, &next}, children)
}

// initQuotaStats initializes a new zookeeper_stats znode with the current usage of its quota's path, replacing the data that
// the client sent. It does nothing for other znodes.
func (e *evaluation) initQuotaStats(path string, z *schema.Znode) {
	if !strings.HasPrefix(path, quotaPath+"/") || !strings.HasSuffix(path, statsName) {
		return
	}
	of := strings.TrimSuffix(path[len(quotaPath):], statsName)
	u := newUsage()
	u.count, u.bytes = e.currentUsage(of)
	// The new stats znode lies inside the subtree that it measures, so count it too.
	if strings.HasPrefix(path, of+"/") {
		u.count, u.bytes = u.count+1, u.bytes+int64(len(z.Data))
	}
	z.Data = u.encode()
}

// currentUsage returns the number of nodes at and below path and the size of their data, including the record's earlier
// operations.
func (e *evaluation) currentUsage(path string) (count, bytes int64) {
	if z, _ := e.view.Lookup(path); z != nil {
		n, b := e.view.Descendants(path)
		count, bytes = int64(n)+1, b
	}
	for p, o := range e.overlay {
		if p != path && !strings.HasPrefix(p, path+"/") {
			continue
		}
		if z, _ := e.view.Lookup(p); z != nil {
			count, bytes = count-1, bytes-int64(len(z.Data))
		}
		if o.znode != nil {
			count, bytes = count+1, bytes+int64(len(o.znode.Data))
		}
	}
	return count, bytes
}

// quotaUsage is the parsed data of a quota znode, such as "count=4,bytes=9". In zookeeper_limits, hard limits may follow, as
// in "=;byteHardLimit=15;countHardLimit=4". A missing value is -1.
type quotaUsage struct{ count, bytes, bytesHard, countHard int64 }

func newUsage() quotaUsage { return quotaUsage{-1, -1, -1, -1} }

// parseUsage parses the data of a quota znode. ok is false for data that ZooKeeper cannot parse either.
func parseUsage(data []byte) (u quotaUsage, ok bool) {
	u = newUsage()
	if data == nil || strings.IndexAny(string(data), ",;") == 0 {
		return u, false
	}
	for _, pair := range strings.FieldsFunc(string(data), func(c rune) bool { return c == ',' || c == ';' }) {
		parts := strings.Split(strings.TrimRight(pair, "="), "=")
		if len(parts) < 2 {
			return u, false
		}
		n := int64(-1)
		if parts[1] != "" {
			var err error
			n, err = strconv.ParseInt(parts[1], 10, 64)
			if err != nil {
				return u, false
			}
		}
		switch parts[0] {
		case "count":
			u.count = n
		case "bytes":
			u.bytes = n
		case "byteHardLimit":
			u.bytesHard = n
		case "countHardLimit":
			u.countHard = n
		}
	}
	return u, true
}

func (u quotaUsage) encode() []byte {
	s := fmt.Sprintf("count=%d,bytes=%d", u.count, u.bytes)
	if u.bytesHard > -1 || u.countHard > -1 {
		s += fmt.Sprintf("=;byteHardLimit=%d;countHardLimit=%d", u.bytesHard, u.countHard)
	}
	return []byte(s)
}
