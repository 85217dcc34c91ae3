package monitor

import (
	"math"

	"troupe/actors/data/tree/responder"
	"troupe/actors/state"
)

// peerStates has the names that mntr uses for the modes.
var peerStates = map[state.Role]string{state.RoleLeader: "leading", state.RoleFollower: "following", state.RoleObserver: "observing"}

// modeUnknown is ZooKeeper's name for a state that is none of the roles.
const modeUnknown state.Role = "unknown"

// provenMode is the mode for metrics. A leader that hears no quorum may have a successor, and alerts count the leaders.
func (s *Sample) provenMode() state.Role {
	if s.Mode == state.RoleLeader && !s.HasQuorum() {
		return modeUnknown
	}
	return s.Mode
}

// WriteMntr calls put with the name and value of each line of mntr's output. If d is nil, the metrics of the data tree
// are omitted.
func (f *ServerInfo) WriteMntr(d *responder.TreeStats, put func(name string, value any)) {
	s := f.Sample(d)
	put("version", f.Version)
	put("server_state", string(s.provenMode()))
	if doing, member := peerStates[s.provenMode()]; member {
		put("peer_state", doing+" - broadcast")
	}
	for i := range allMetrics {
		m := &allMetrics[i]
		m.read(s, func(key string, value any) {
			name := m.Name
			if key != "" {
				name = key + "_" + name
			}
			if v, ok := value.(SummaryValue); ok {
				v.flatten(m.Kind, name, put)
			} else {
				put(name, value)
			}
		})
	}
}

// flatten reports a summary as separate values (avg_, min_, max_, cnt_, sum_ and percentiles), as ZooKeeper's mntr does.
func (v SummaryValue) flatten(kind Kind, name string, put func(name string, value any)) {
	v.UnitDivisor = max(v.UnitDivisor, 1)
	avg := 0.0
	if v.Count > 0 {
		avg = float64(v.Sum) / float64(v.Count) / float64(v.UnitDivisor)
	}
	put("avg_"+name, avg)
	put("min_"+name, v.Min/v.UnitDivisor)
	put("max_"+name, v.Max/v.UnitDivisor)
	put("cnt_"+name, v.Count)
	put("sum_"+name, v.Sum/v.UnitDivisor)
	if kind != QuantileSummary {
		return
	}
	quantiles := make([]float64, 4)
	if v.Quantiles != nil {
		quantiles = v.Quantiles(0.5, 0.95, 0.99, 0.999)
	}
	for i, name := range []string{"p50_" + name, "p95_" + name, "p99_" + name, "p999_" + name} {
		q := quantiles[i] / float64(v.UnitDivisor)
		if math.IsNaN(q) {
			q = 0
		}
		put(name, int64(q))
	}
}
