package replica

import (
	"fmt"
	"time"

	"troupe/actors/ensemble/reason"
	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// holds summarizes this server's data for its Hello.
func (e *ensemble) holds() peermsg.DataSummary {
	log := e.m.log
	last := end(log)
	if last == 0 || !log.IsIntact() {
		return peermsg.DataSummary{}
	}
	h := peermsg.DataSummary{Ensemble: log.EnsembleID(), Last: last, Znodes: uint64(max(0, e.r.o.Metrics.Znodes.Load()))}
	_ = log.Scan(last, func(entry schema.Entry) error { // it fails if the record was trimmed; then the time is not known
		r, err := Decode(entry)
		if err == nil {
			h.LastWriteTime = r.Time
		}
		return err
	})
	return h
}

// CheckUnrelatedData implements peer.Ensemble.
func (e *ensemble) CheckUnrelatedData(h peermsg.Hello) error {
	if !node.HaveUnrelatedData(e.id(), h, e.includes) {
		return nil
	}
	// The message's first remedy keeps the first server's data, so put a serving server first, else the lower id. The
	// time of the last write says nothing about which data the operator wants.
	first, second := peermsg.Hello{Server: e.r.o.Config.MyID, Stored: e.holds(), Leaderless: e.r.o.Metrics.Role() == ""}, h
	if first.Leaderless && !second.Leaderless || first.Leaderless == second.Leaderless && second.Server < first.Server {
		first, second = second, first
	}
	return reason.ClusterIDMismatch.New(first.Server, described(first), second.Server, described(second))
}

func (e *ensemble) includes(last wire.Zxid) bool {
	ends, err := e.m.log.EpochEnds(0)
	return err != nil || node.MayIncludeStandaloneLog(e.m.log.TrimmedZxid(), ends, last) // on a read error, leave the check to the leader
}

func described(h peermsg.Hello) string {
	state, written := "serving with a quorum", "at an unknown time"
	if h.Leaderless {
		state = "not serving"
	}
	if h.Stored.Last == 0 {
		return state
	}
	if h.Stored.LastWriteTime != 0 {
		written = time.UnixMilli(h.Stored.LastWriteTime).UTC().Format(time.RFC3339)
	}
	return fmt.Sprintf("%s, %d znodes, zxid %v, last write %s", state, h.Stored.Znodes, h.Stored.Last, written)
}
