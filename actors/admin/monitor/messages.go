package monitor

import (
	"cmp"
	"slices"

	"troupe/actors/data/memory"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/health"
	"troupe/wire"
)

// Messages returns a report's problems and warnings in the form that the console translates. Those whose source has no
// code come as text only.
func (f *ServerInfo) Messages(r health.Report) []health.Message {
	known := make(map[string][]health.Message)
	for _, m := range r.MemberMessages() {
		known[m.Text] = []health.Message{m}
	}
	_, notice := f.State.Warnings.ByEffect()
	for _, why := range append(f.State.Warnings.All(), notice, reason.MemoryPressure.New(memory.UsedPercent())) {
		known[why.Text] = why.Messages()
	}
	all, texts := []health.Message{}, slices.Concat(r.Problems, r.Warnings)
	if r.LeaderID == wire.Nobody && !r.FollowsZooKeeper { // the only problem is this server's status
		all = append(all, cmp.Or(f.State.Status(), reason.Starting.New()).Messages()...)
		texts = r.Warnings
	}
	for _, text := range texts {
		if known[text] == nil {
			known[text] = []health.Message{{Text: text}}
		}
		all = append(all, known[text]...)
	}
	return all
}
