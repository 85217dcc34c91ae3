package znode

import "strings"

// QuotaExcess is a limit of a quota that the usage exceeds.
type QuotaExcess struct {
	Limit     string // "count" or "bytes"
	Hard      bool
	Max, Used int64
}

// Quota returns the path of the quota whose limits or usage the change writes, or "".
func (c *Change) Quota() string {
	below, ok := strings.CutPrefix(c.Path, quotaPath+"/")
	if !ok {
		return ""
	}
	for _, name := range []string{statsName, limitsName} {
		if path, ok := strings.CutSuffix(below, name); ok {
			return "/" + path
		}
	}
	return ""
}

// ExceededLimit returns a limit that the quota on path exceeds, a hard one if there is any.
func (t *Tree) ExceededLimit(path string) (QuotaExcess, bool) {
	limits, _ := t.Lookup(quotaPath + path + limitsName)
	stats, _ := t.Lookup(quotaPath + path + statsName)
	if limits == nil || stats == nil {
		return QuotaExcess{}, false
	}
	limit, limitValid := parseUsage(limits.Data)
	used, usageValid := parseUsage(stats.Data)
	if !limitValid || !usageValid {
		return QuotaExcess{}, false
	}
	for _, e := range []QuotaExcess{
		{Limit: "count", Hard: true, Max: limit.countHard, Used: used.count},
		{Limit: "bytes", Hard: true, Max: limit.bytesHard, Used: used.bytes},
		{Limit: "count", Max: limit.count, Used: used.count},
		{Limit: "bytes", Max: limit.bytes, Used: used.bytes},
	} {
		if e.Max > -1 && e.Used > e.Max {
			return e, true
		}
	}
	return QuotaExcess{}, false
}
