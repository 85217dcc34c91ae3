package tree

import (
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/data/tree/znode"
)

// In each quotaWarningPeriod, a quota is logged at most once, and at most maxWarnings quotas are logged.
const quotaWarningPeriod = time.Minute

// quotaWarner logs the quotas that are exceeded.
type quotaWarner struct {
	tree *znode.Tree
	log  zerolog.Logger
	now  func() time.Time

	periodEnd time.Time
	logged    map[string]bool // in this period
}

// check is called after the limits or the usage of the quota on path have changed.
func (w *quotaWarner) check(path string) {
	now := w.now()
	if now.After(w.periodEnd) {
		w.logged = nil
	}
	if w.logged[path] || len(w.logged) >= maxWarnings {
		return
	}
	excess, exceeded := w.tree.ExceededLimit(path)
	if !exceeded {
		return
	}
	if w.logged == nil {
		w.logged = map[string]bool{}
		w.periodEnd = now.Add(quotaWarningPeriod)
	}
	w.logged[path] = true
	w.log.Warn().Str("code", "quota_exceeded").Str("path", pathForLog(path)).Str("limit", excess.Limit).
		Bool("hard", excess.Hard).Int64("max", excess.Max).Int64("used", excess.Used).
		Msg("Quota exceeded. Writes are refused only by a hard quota, and only with enforceQuota=true")
}
