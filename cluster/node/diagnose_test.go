package node

import (
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// An empty server has joined a group that was then fenced and emptied. Starting "the others" cannot help it.
func TestDiagnose_EmptyServerOfAVanishedGroupIsToldToRejoin(t *testing.T) {
	config := quorum.Config{Voters: []wire.ServerID{other}, Observers: []wire.ServerID{self}}
	facts := Facts{Config: config, Addresses: map[wire.ServerID]string{self: "self:1", other: "gone:1"}}
	for name, c := range map[string]struct {
		members []string // of the serving ensemble that discovery finds
		want    Cause
	}{
		"the ensemble lacks this server": {[]string{"a:1", "b:1"}, Removed},
		"the ensemble lists this server": {[]string{"a:1", "self:1"}, NoQuorum},
	} {
		m := New(Options{Self: self, SelfManaged: true, ProbeInterval: time.Second})
		m.Probed(facts, "a:1", &peermsg.Lineage{Server: 2, Address: "a:1", Cluster: "e", Members: c.members, Serving: true})
		position := &zab.Position{}
		position.Resume(zab.CarryOver{Config: config})
		if got := m.Diagnose(position).Cause; got != c.want {
			t.Errorf("%s: cause = %d, want %d", name, got, c.want)
		}
		for range conflictTimeout / time.Second {
			m.Tick(facts)
		}
		if got := m.Diagnose(position).Cause; got != NoQuorum {
			t.Errorf("%s: cause = %d after the ensemble has stopped answering, want NoQuorum", name, got)
		}
	}
}
