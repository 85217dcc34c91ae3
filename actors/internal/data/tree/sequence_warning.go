package tree

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/sequence"
)

// reportHighCounters logs the sequence counters that are near their end, and sends them to the leader of a Commit.
func (t *Tree) reportHighCounters(c actor.Context, m *Commit) {
	report, isNeeded := t.o.Tree.ReportHighCounters(false)
	t.warnOfHighCounters(report)
	if (isNeeded || m.WantsReport) && m.Leader != nil {
		c.Send(m.Leader, report)
	}
}

// warnOfHighCounters logs the counters of a report.
func (t *Tree) warnOfHighCounters(report sequence.Report) {
	for _, counter := range report.Counters {
		w := limitWarning{path: counter.Path, exceeded: counter.IsExhausted()}
		if !t.counterWarnings.allow(w) {
			continue
		}
		log := t.o.Log.With().Str("path", pathForLog(counter.Path)).Int32("next_sequence", counter.Next).Logger()
		if w.exceeded {
			log.Warn().Str("code", "sequence_counter_wrapped").
				Msg("a znode's sequence counter is used up, so sequential creates under it are refused. " +
					"Stop its clients, delete the znode, and create it again")
		} else {
			log.Warn().Str("code", "sequence_counter_near_limit").
				Msg("a znode's sequence counter has reached 80 % of 2147483647, at which sequential creates under it are refused. " +
					"Stop its clients, delete the znode, and create it again")
		}
	}
}
