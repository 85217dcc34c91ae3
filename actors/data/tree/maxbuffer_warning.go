package tree

import (
	"maps"
	"time"
)

// A znode is logged at most once in warningInterval for each severity, and at most maxWarnings lines are written in it.
const (
	warningInterval = time.Hour
	maxWarnings     = 100
)

type sizeWarning struct {
	path       string
	unreadable bool
}

// warnOfLargeZnodes logs the znodes that have come near jute.maxbuffer, or have exceeded it.
func (t *Tree) warnOfLargeZnodes() {
	maxBuffer := t.o.Keeper.MaxRequestSize
	for _, z := range t.o.Tree.TakeGrownZnodes() {
		maps.DeleteFunc(t.sizeWarnings, func(_ sizeWarning, at time.Time) bool { return time.Since(at) > warningInterval })
		w := sizeWarning{z.Path, z.ReplyBytes > maxBuffer}
		if _, logged := t.sizeWarnings[w]; logged || len(t.sizeWarnings) >= maxWarnings {
			continue
		}
		t.sizeWarnings[w] = time.Now()
		const maxPathBytes = 1000
		log := t.o.Log.With().Str("path", z.Path[:min(len(z.Path), maxPathBytes)]).Str("part", z.Part).Int("children", z.Children).
			Int("bytes", z.ReplyBytes).Int("percent", z.Percent).Int("jute.maxbuffer", maxBuffer).Logger()
		if w.unreadable {
			log.Warn().Str("code", "znode_over_maxbuffer").
				Msg("a znode's value or child list exceeds jute.maxbuffer, so Java clients cannot read it. " +
					"Shrink it, or raise jute.maxbuffer on the clients and the servers")
		} else {
			log.Warn().Str("code", "znode_near_maxbuffer").
				Msg("a znode's value or child list has reached 80 % of jute.maxbuffer, beyond which Java clients cannot read it. " +
					"'troupe top' lists the largest znodes")
		}
	}
}
