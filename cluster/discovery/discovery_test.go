package discovery

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

const list = "server.1=zk1:2888:3888:participant;2181\nserver.2=zk2:2888:3888:participant;2181\n"

// member returns the NodeInfo of a member whose ProcessID equals its server id.
func member(id wire.ServerID, advertised string) *peermsg.NodeInfo {
	c := &peermsg.NodeInfo{ProcessID: uint64(id), IsMember: true, ID: id, ClusterID: "a", Membership: list, CallerHost: "10.0.0.9"}
	if advertised != "" {
		c.ServerLine = advertised + ":3888;2181"
	}
	return c
}

func changed(c *peermsg.NodeInfo, change func(*peermsg.NodeInfo)) *peermsg.NodeInfo {
	change(c)
	return c
}

func answer(address string, c *peermsg.NodeInfo) ProbeResult {
	return ProbeResult{Address: address, Info: c}
}

func TestLocate_IdentifiesMembersByServerIDNotAddress(t *testing.T) {
	down := []Peer{{ID: 2, ConfiguredAddress: "b:1", DialedAddress: "b:1"}, {ID: 3, ConfiguredAddress: "c:1", DialedAddress: "c:1"}}
	clone := changed(member(2, "x:1"), func(c *peermsg.NodeInfo) { c.ProcessID = 99 })
	leftover := changed(member(2, "x:1"), func(c *peermsg.NodeInfo) { c.ProcessID, c.ClusterID = 99, "" })
	for name, c := range map[string]struct {
		peers  []Peer
		probes []ProbeResult
		want   string
	}{
		"unchanged":         {down, []ProbeResult{answer("b:1", member(2, "b:1")), {Address: "c:1"}}, "2 at b:1;"},
		"swapped":           {down, []ProbeResult{answer("b:1", member(3, "b:1")), answer("c:1", member(2, "c:1"))}, "2 moves to c:1;3 moves to b:1;"},
		"seed is an alias":  {down, []ProbeResult{answer("10.0.0.2:1", member(2, "b:1")), answer("b:1", member(2, "b:1"))}, "2 at b:1;"},
		"name lags behind":  {down, []ProbeResult{answer("10.0.0.2:1", member(2, "new:1")), {Address: "new:1"}}, "2 at 10.0.0.2:1;"},
		"earlier release":   {down, []ProbeResult{answer("10.0.0.2:1", member(2, "")), answer("b:1", member(2, ""))}, "2 at b:1;"},
		"other ensemble":    {down, []ProbeResult{answer("x:1", changed(member(2, "x:1"), func(c *peermsg.NodeInfo) { c.ClusterID = "b" }))}, ""},
		"no cluster id yet": {down, []ProbeResult{answer("x:1", changed(member(2, "x:1"), func(c *peermsg.NodeInfo) { c.ClusterID = "" }))}, "2 moves to x:1;"},
		"no id, other list": {down, []ProbeResult{answer("x:1",
			changed(member(2, "x:1"), func(c *peermsg.NodeInfo) { c.ClusterID, c.Membership = "", "server.1=y:1:2\n" }))}, ""},
		"no id, and a twin": {down, []ProbeResult{answer("x:1", leftover), answer("b:1", member(2, "b:1"))}, "2 at b:1;"},
		"clone of linked one": {[]Peer{{ID: 2, ConfiguredAddress: "b:1", DialedAddress: "b:1", ProcessID: 2}},
			[]ProbeResult{answer("x:1", clone), answer("b:1", member(2, "b:1"))}, "2 at b:1;"},
	} {
		got := ""
		for _, l := range Locate(*member(1, "a:1"), c.peers, c.probes) {
			if l.AddressChange != nil {
				got += fmt.Sprintf("%d moves to %s;", l.ID, l.AddressChange.Line.CanonicalAddress())
			} else {
				got += fmt.Sprintf("%d at %s;", l.ID, l.Address)
			}
		}
		if got != c.want {
			t.Errorf("%s: Locate = %q, want %q", name, got, c.want)
		}
	}
}

func TestLocate_NewMemberWithOldSnapshotFindsMovedPeers(t *testing.T) {
	own := changed(member(4, "d:1"), func(c *peermsg.NodeInfo) { c.ClusterID = "" })
	moved := changed(member(2, "x:1"), func(c *peermsg.NodeInfo) { c.Membership = "server.2=x:1:3888;2181\nserver.4=d:1:3888;2181\n" })
	got := Locate(*own, []Peer{{ID: 2, ConfiguredAddress: "zk2:2888", DialedAddress: "zk2:2888"}}, []ProbeResult{answer("x:1", moved)})
	if len(got) != 1 || got[0].Address != "x:1" {
		t.Errorf("Locate = %+v, want server 2 at x:1", got)
	}
}

func TestAdvertisedAddress_NeedsTheSameClusterID(t *testing.T) {
	for cluster, want := range map[string]string{"a": "x:1", "b": "", "": ""} {
		if got := AdvertisedAddress(*member(1, "a:1"), *changed(member(2, "x:1"), func(c *peermsg.NodeInfo) { c.ClusterID = cluster })); got != want {
			t.Errorf("AdvertisedAddress of cluster %q = %q, want %q", cluster, got, want)
		}
	}
}

func TestNewServer_WaitsForDNSBeforeAdvertisingAnIP(t *testing.T) {
	first := answer("zk1:2888", member(1, "zk1:2888"))
	for name, c := range map[string]struct {
		srv    bool
		other  ProbeResult
		waited time.Duration
		want   string
	}{
		"all names are others":   {other: answer("zk2:2888", member(2, "zk2:2888")), want: "10.0.0.9:2888"},
		"IP seed is down":        {other: ProbeResult{Address: "10.0.0.2:2888"}, want: "10.0.0.9:2888"},
		"SRV lacks this server":  {srv: true, other: answer("zk2:2888", member(2, "zk2:2888")), waited: time.Hour},
		"new name is unresolved": {other: ProbeResult{Address: "zk3:2888", Unresolved: true}, waited: time.Hour},
		"name may be stale":      {other: ProbeResult{Address: "zk2:2888"}, waited: DNSGracePeriod - 1},
		"a non-member is down":   {other: ProbeResult{Address: "zk3:2888"}, waited: DNSGracePeriod, want: "10.0.0.9:2888"},
		"member is gone":         {other: ProbeResult{Address: "zk2:2888", Unresolved: true}, waited: DNSGracePeriod, want: "10.0.0.9:2888"},
	} {
		if got := (AddressSelector{ProcessID: 9, SeedsFromSRV: c.srv, Port: "2888"}).FallbackAddress([]ProbeResult{first, c.other}, c.waited); got != c.want {
			t.Errorf("%s: FallbackAddress = %q, want %q", name, got, c.want)
		}
	}
}

func TestMemberAddress_KeepsWorkingAddressAndPrefersNames(t *testing.T) {
	self, other := member(1, ""), member(2, "")
	for name, c := range map[string]struct {
		listed        string
		seeds, others []ProbeResult
		want          string
	}{
		"listed name works":   {"zk1:1", []ProbeResult{answer("10.0.0.1:1", self)}, []ProbeResult{answer("zk1:1", self)}, "zk1:1"},
		"name replaces IP":    {"10.0.0.1:1", []ProbeResult{answer("zk1:1", self)}, []ProbeResult{answer("10.0.0.1:1", self)}, "zk1:1"},
		"swapped":             {"10.0.0.1:1", []ProbeResult{answer("10.0.0.1:1", other), answer("10.0.0.2:1", self)}, nil, "10.0.0.2:1"},
		"dual stack":          {"10.0.0.7:1", []ProbeResult{answer("[::1]:1", self), answer("10.0.0.1:1", self)}, nil, "10.0.0.1:1"},
		"not among the seeds": {"10.0.0.7:1", []ProbeResult{answer("10.0.0.2:1", other)}, []ProbeResult{answer("10.0.0.9:1", self)}, "10.0.0.9:1"},
		"own name lags":       {"zk1:1", []ProbeResult{answer("zk2:1", other)}, []ProbeResult{answer("10.0.0.9:1", self)}, "zk1:1"},
		"listed IP is a seed": {"10.0.0.1:1", []ProbeResult{answer("zk1:1", self), answer("10.0.0.1:1", self)}, nil, "10.0.0.1:1"},
		"a second name":       {"zk1:1", []ProbeResult{answer("alias:1", self)}, []ProbeResult{answer("zk1:1", self)}, "zk1:1"},
		"a second IP":         {"10.0.0.1:1", []ProbeResult{answer("10.0.0.7:1", self)}, []ProbeResult{answer("10.0.0.1:1", self)}, "10.0.0.1:1"},
		"two IPs, no seed":    {"10.0.0.1:1", nil, []ProbeResult{answer("10.0.0.1:1", self), answer("zk2:1", other), answer("10.0.0.9:1", self)}, "10.0.0.1:1"},
		"seen through NAT":    {"10.0.0.7:1", []ProbeResult{answer("10.0.0.2:1", other)}, nil, "10.0.0.7:1"},
		"wildcard line":       {"0.0.0.0:1", []ProbeResult{answer("10.0.0.1:1", self)}, []ProbeResult{answer("0.0.0.0:1", self)}, "10.0.0.1:1"},
	} {
		if got := (AddressSelector{ProcessID: 1, Port: "1"}).MemberAddress(c.listed, c.seeds, c.others); got != c.want {
			t.Errorf("%s: MemberAddress = %q, want %q", name, got, c.want)
		}
	}
}

func TestUsableProbes_DropOnlyTheUnreachableIPFamily(t *testing.T) {
	up := member(1, "")
	for name, c := range map[string]struct {
		probes []ProbeResult
		silent []string
	}{
		"no IPv6 route": {[]ProbeResult{answer("10.0.0.1:1", up), {Address: "[2001:db8::1]:1"}}, nil},
		"no IPv4 route": {[]ProbeResult{{Address: "10.0.0.1:1"}, answer("[2001:db8::1]:1", up)}, nil},
		"server is down": {[]ProbeResult{answer("10.0.0.1:1", up), {Address: "10.0.0.2:1"}, {Address: "[2001:db8::1]:1"},
			{Address: "[2001:db8::2]:1"}}, []string{"10.0.0.2:1"}},
		"only own IPv6 works": {[]ProbeResult{answer("10.0.0.1:1", up), answer("10.0.0.2:1", up), answer("[2001:db8::1]:1", up),
			{Address: "[2001:db8::2]:1"}}, nil},
		"down in both families": {[]ProbeResult{answer("10.0.0.1:1", up), {Address: "10.0.0.2:1"}, answer("[2001:db8::1]:1", up),
			{Address: "[2001:db8::2]:1"}}, []string{"10.0.0.2:1", "[2001:db8::2]:1"}},
		"down, and without IPv6": {[]ProbeResult{answer("10.0.0.1:1", up), {Address: "10.0.0.2:1"}, answer("[2001:db8::1]:1", up)}, []string{"10.0.0.2:1"}},
		"nobody answers":         {[]ProbeResult{{Address: "10.0.0.1:1"}, {Address: "[2001:db8::1]:1"}}, []string{"10.0.0.1:1", "[2001:db8::1]:1"}},
	} {
		var silent []string
		for _, p := range DropUnreachableIPFamily(c.probes) {
			if p.Info == nil {
				silent = append(silent, p.Address)
			}
		}
		if !slices.Equal(silent, c.silent) {
			t.Errorf("%s: silent addresses = %q, want %q", name, silent, c.silent)
		}
	}
}

// TestLocate_FindsRestoredMemberDespiteItsProvisionalClusterID: a restored server whose first leader failed keeps a
// cluster id that no other server has. It must still be found.
func TestLocate_FindsRestoredMemberDespiteItsProvisionalClusterID(t *testing.T) {
	const config = "server.1=a:1:2:participant;3\nserver.2=b:1:2:participant;3\n"
	own := peermsg.NodeInfo{ProcessID: 1, IsMember: true, ID: 1, ClusterID: "zookeeper-final", Membership: config}
	for _, imported := range []bool{true, false} {
		moved := peermsg.NodeInfo{ProcessID: 2, IsMember: true, ID: 2, ClusterID: "zookeeper-first", Membership: config, ServerLine: "c:1:2;3",
			DataImported: imported}
		if got := Locate(own, []Peer{{ID: 2, ConfiguredAddress: "b:1", DialedAddress: "b:1"}},
			[]ProbeResult{{Address: "c:1", Info: &moved}}); (len(got) == 1) != imported {
			t.Errorf("Locate = %+v for a server with only restored data = %t, want it found only then", got, imported)
		}
	}
}

func TestUsableProbes_KeepEveryAnswer(t *testing.T) {
	probes := []ProbeResult{answer("10.0.0.1:1", member(1, "")), answer("[2001:db8::1]:1", member(1, ""))}
	if got := DropUnreachableIPFamily(probes); !slices.Equal(got, probes) {
		t.Errorf("got %+v, want both", got)
	}
}

func TestNewServer_LearnsItsIPOnlyFromAnotherMember(t *testing.T) {
	s := AddressSelector{ProcessID: 9, Port: "1"}
	seeds := []ProbeResult{{Address: "10.0.0.1:1"}, {Address: "zk2:2888", Unresolved: true},
		answer("empty:1", &peermsg.NodeInfo{CallerHost: "10.0.0.9"}), answer("old:1", &peermsg.NodeInfo{IsMember: true})}
	if got := s.FallbackAddress(seeds, time.Hour); got != "" {
		t.Errorf("advertises %q before a member has seen it", got)
	}
	seeds = append(seeds, answer("zk1:2888", changed(member(1, ""), func(c *peermsg.NodeInfo) { c.CallerHost = "2001:db8::9" })))
	if got, want := s.FallbackAddress(seeds, time.Hour), "[2001:db8::9]:1"; got != want {
		t.Errorf("advertises %q, want %q", got, want)
	}
	if got := s.ObservedAddress([]ProbeResult{answer("localhost:1", member(9, ""))}); got != "" {
		t.Errorf("has learned %q from itself", got)
	}
}

func TestMemberAddress_ConfigurationOverridesTheObservedIP(t *testing.T) {
	probes := []ProbeResult{answer("zk2:1", member(2, "")), answer("10.0.0.9:1", member(1, ""))}
	for want, s := range map[string]AddressSelector{
		"public:1":   {ProcessID: 1, Port: "1", ConfiguredAddress: "public:1"},
		"10.0.0.7:1": {ProcessID: 1, Port: "1", SeedsFromSRV: true},
	} {
		if got := s.MemberAddress("10.0.0.7:1", nil, probes); got != want {
			t.Errorf("%+v: got %q, want %q", s, got, want)
		}
	}
}

func TestAdvertisedAddresses_CountOnlyFromMembersOfTheSameEnsemble(t *testing.T) {
	type info = peermsg.NodeInfo
	const third = "server.3=c:1:2\n"
	restored := func(backup, members string) info {
		return info{Restore: peermsg.RestorePoint{ID: backup}, Membership: members}
	}
	for name, c := range map[string]struct {
		own, other         info // servers 1 at a:1, and 2 at x:1
		asAnswer, asCaller bool
	}{
		"the same cluster id":                          {info{ClusterID: "a"}, info{ClusterID: "a"}, true, true},
		"a provisional cluster id":                     {info{ClusterID: "a", DataImported: true, Membership: list}, info{ClusterID: "b", Membership: list}, true, false},
		"only the same membership":                     {info{Membership: list}, info{Membership: list}, true, false},
		"only a third voter in common":                 {info{Membership: third}, info{Membership: third}, false, false},
		"the same backup and third voter":              {restored("r", third), restored("r", third), true, true},
		"only the same backup":                         {restored("r", list), restored("r", third), false, false},
		"another backup, the same third voter":         {restored("r", third), restored("s", third), false, false},
		"another backup, the same membership":          {restored("r", list), restored("s", list), true, false},
		"a non-member has had this address":            {info{Membership: third}, info{Membership: "server.2=a:1:2"}, false, false},
		"a non-member lists this server's new address": {info{Membership: list}, info{Membership: "server.1=a:1:2"}, false, false},
	} {
		c.own.ProcessID = 1
		c.own.ID = 1
		c.own.ServerLine = "a:1:2"
		c.other.IsMember = true
		c.other.ID = 2
		c.other.ServerLine = "x:1:2"
		asAnswer := slices.Contains(AddressesToProbe(c.own, []ProbeResult{answer("seed:1", &c.other)}), "x:1")
		if asCaller := AdvertisedAddress(c.own, c.other) == "x:1"; asAnswer != c.asAnswer || asCaller != c.asCaller {
			t.Errorf("%s: counts as an answer: %t, and as a caller: %t", name, asAnswer, asCaller)
		}
	}
	for name, change := range map[string]func(*info){
		"a server that has left": func(c *info) { c.IsMember = false },
		"a clone of this server": func(c *info) { c.ID = 1 },
	} {
		if got := AdvertisedAddress(*member(1, "a:1"), *changed(member(2, "x:1"), change)); got != "" {
			t.Errorf("%s counts, at %s", name, got)
		}
	}
}
