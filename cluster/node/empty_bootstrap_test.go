package node

import (
	"testing"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestEmptyServer_IsTheOnlyOneThatResetsItsEpochs(t *testing.T) {
	for name, c := range map[string]struct {
		disk zab.DiskState
		want bool
	}{
		"an empty log in an epoch": {zab.DiskState{CurrentEpoch: 1}, true},
		"an empty, intact log":     {zab.DiskState{LogIntact: true}, true},
		"a new disk":               {zab.DiskState{}, false},
		"a log with a record":      {whole, false},
		"the peer's own ensemble":  {zab.DiskState{CurrentEpoch: 1, LogIntact: true, ClusterID: "peer's"}, false},
	} {
		s := start(t, 0)
		s.PeerHasData("peer's")
		if got := has[ResetEpochs](s.OnLogFlushed(c.disk)); got != c.want {
			t.Errorf("%s: resets its epochs = %t, want %t", name, got, c.want)
		}
	}
}

// The log may have got records since the election.
func TestEmptyServer_KeepsItsEpochsWhileItHasALeader(t *testing.T) {
	s := start(t, 0)
	s.OnLogFlushed(zab.DiskState{CurrentEpoch: 1, LogIntact: true})
	s.Elected(1, other)
	_, effects := s.PeerHasData("old")
	s.does(effects)
}

func TestMayBootstrap_OnlyWhileANewServerElects(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(server)
		want bool
	}{
		"it is loading": {func(server) {}, false},
		"it is empty":   {func(s server) { s.OnLogFlushed(zab.DiskState{}) }, true},
		"it has data":   {func(s server) { s.OnLogFlushed(whole) }, false},
		"it has served": {func(s server) { s.serveOnce(); s.OnLogFlushed(zab.DiskState{}) }, false},
	} {
		s := start(t, 0)
		if c.do(s); s.MayBootstrap() != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestProbeFindsData_DelaysAStaticBootstrapOnlyForAVoterWithAnEnsemblesData(t *testing.T) {
	answer := func(id wire.ServerID, clusterID string, last wire.Zxid) *peermsg.SplitBrainInfo {
		return &peermsg.SplitBrainInfo{Server: id, ClusterID: clusterID, LastZxid: last}
	}
	for name, c := range map[string]struct {
		address           string
		peer              *peermsg.SplitBrainInfo
		disk              zab.DiskState
		selfManaged, want bool
	}{
		"a voter with data":    {address: "a", peer: answer(1, "e", 5), want: true},
		"no answer":            {address: "a"},
		"an empty voter":       {address: "a", peer: answer(1, "e", 0)},
		"standalone data":      {address: "a", peer: answer(1, "", 5)},
		"not a voter":          {address: "b", peer: answer(2, "e", 5)},
		"at another address":   {address: "b", peer: answer(1, "e", 5)},
		"this server's id":     {address: "self", peer: answer(self, "e", 5)},
		"this server has data": {address: "a", peer: answer(1, "e", 5), disk: whole},
		"self-managed":         {address: "a", peer: answer(1, "e", 5), selfManaged: true},
	} {
		m := New(Options{Self: self, SelfManaged: c.selfManaged})
		m.OnLogFlushed(c.disk)
		if got := m.ProbeFindsData(facts(1, self), c.address, c.peer); got != c.want {
			t.Errorf("%s: finds data = %t, want %t", name, got, c.want)
		}
	}
}
