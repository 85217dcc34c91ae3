package membership

import (
	"net/netip"
	"strings"
	"testing"

	"troupe/wire/peermsg"
)

// machineAt returns the machine with a host's address. Names with the same first letter are one machine, and those with u
// do not resolve.
func machineAt(host string) Machine {
	lookup := func(host string) []netip.Addr {
		if ip, err := netip.ParseAddr(host); err == nil {
			return []netip.Addr{ip}
		}
		if host[0] == 'u' {
			return nil
		}
		return []netip.Addr{netip.AddrFrom4([4]byte{10, 0, 0, host[0]})}
	}
	return Machine{Lookup: lookup, HasIP: func(ip netip.Addr) bool { return ip.IsLoopback() || ip == lookup(host)[0] }}
}

func TestHold_LastsOnlyWithoutEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		logged, lastFile, file, host string
		otherPorts, allIPs, holds    bool
	}{
		"copies":                        {logged: "1=a 2=b", lastFile: "1=a 2=b", file: "1=x 2=y", host: "x", holds: true},
		"copies with new ids":           {logged: "1=a 2=b", file: "11=0.0.0.0 12=y", host: "x", holds: true},
		"copies at wildcards":           {logged: "1=a 2=b", lastFile: "1=0.0.0.0", file: "1=0.0.0.0 2=y", host: "x", holds: true},
		"another copy does not resolve": {logged: "1=a 2=b", file: "1=x 2=unknown", host: "x", holds: true},
		"no member resolves":            {logged: "1=u1 2=u2", file: "1=x 2=y", host: "x", holds: true},
		"copies at other ports":         {logged: "1=a 2=b", file: "1=a 2=b", host: "a", otherPorts: true, allIPs: true, holds: true},
		"a copy at a second address":    {logged: "1=a 2=b", file: "1=x 2=y", host: "a", holds: true},
		"the copy of a removed server":  {logged: "3=c 4=d", file: "1=x 2=y", host: "x", holds: true},
		"a copy corrects one member":    {logged: "1=127.0.0.1 2=b", file: "1=x 2=y", host: "x", allIPs: true, holds: true},
		"only loopback resolves":        {logged: "1=127.0.0.1 2=u2", file: "1=x 2=y", host: "x", allIPs: true, holds: true},
		"this server has moved":         {logged: "1=a 2=b", file: "1=x 2=b", host: "x"},
		"other names":                   {logged: "1=a 2=b", file: "1=a.test 2=b.test", host: "a"},
		"a second network":              {logged: "1=a 2=b", file: "1=x 2=y", host: "a", allIPs: true},
		"all peers were replaced":       {logged: "1=a 4=d", file: "1=0.0.0.0 2=b", host: "a"},
		"the same behind NAT":           {logged: "1=a 4=d", lastFile: "1=0.0.0.0 2=b", file: "1=0.0.0.0 2=b", host: "n"},
		"a seeded server without DNS":   {logged: "1=a 2=b", lastFile: "1=u1 2=u2", file: "3=x 1=u1 2=u2", host: "x"},
		"a sole member has moved":       {logged: "1=a", file: "1=x", host: "x"},
		"the file corrects all peers":   {logged: "1=a 2=0.0.0.0", file: "1=x 2=y", host: "x"},
	} {
		committed := restart(t, c.logged, c.file)
		committed.LastFile = at(t, c.lastFile)
		if c.otherPorts {
			for i := range committed.File.Servers {
				committed.File.Servers[i].QuorumPort++
			}
		}
		pending := committed
		committed.Logged = committed.Last
		pending.Pending = []Membership{{}, pending.Last}
		machine := machineAt(c.host)
		machine.ListensOnAllIPs = c.allIPs
		for _, s := range []Start{committed, pending} {
			hold := s.Hold()
			for _, member := range s.Last.CorrectedBy(s.File).Servers {
				if holds := hold.Forbids(member.QuorumAddress()) && hold.RemainderOn(machine) != nil; holds != c.holds {
					t.Errorf("%s: the dial to %s is held: %t, want %t", name, member.Host, holds, c.holds)
				}
			}
		}
	}
}

func TestHold_EndsOnlyWithTheCallOfAMember(t *testing.T) {
	s := restart(t, "1=a 2=b", "11=x 12=y")
	s.Logged = s.Last
	for name, c := range map[string]struct {
		listing string
		ends    bool
	}{
		"a member that has added this server": {"1=a 2=b 11=x", true},
		"an empty server of the test system":  {"11=x 12=y", false},
		"another copy that calls back":        {"1=a 2=b", false},
	} {
		if ends := s.Hold().EndsWithCallFrom(at(t, c.listing)); ends != c.ends {
			t.Errorf("%s: ends the hold: %t, want %t", name, ends, c.ends)
		}
	}
}

func TestHold_ForbidsOnlyTheLoggedMembersOfAPossibleCopy(t *testing.T) {
	logged := at(t, "1=a 2=b 3=c")
	for name, c := range map[string]struct {
		start Start
		file  string
		holds bool
	}{
		"it has served":           {Start{Last: logged}, "1=x 2=y", true},
		"it was restored":         {Start{LastFile: logged}, "1=x 2=y", true},
		"it has never served":     {Start{}, "1=x 2=y", false},
		"it is self-managed":      {Start{Last: logged, SelfManaged: true}, "1=a 2=b 3=c", true},
		"the file names a member": {Start{Last: logged}, "1=x 2=y 3=c", false},
	} {
		c.start.Self = 1
		c.start.Logged = logged
		c.start.File = at(t, c.file)
		hold := c.start.Hold()
		if b, y := hold.Forbids("b:2888"), hold.Forbids("y:2888"); b != c.holds || y {
			t.Errorf("%s: forbids b: %t, and y: %t; want %t, and false", name, b, y, c.holds)
		}
	}
}

func TestHold_OfASelfManagedServerEndsAmongItsMembers(t *testing.T) {
	stored := at(t, "1=10.0.0.1 2=10.0.0.2 3=10.0.0.3")
	hold := Start{Last: stored, Self: 1, SelfManaged: true, File: stored}.Hold()
	for name, c := range map[string]struct {
		ip, seeds string
		ends      bool
	}{
		"a copy":                           {ip: "10.9.0.1", seeds: "1=10.9.0.1 2=10.9.0.2"},
		"a member that has moved":          {ip: "10.9.0.1", seeds: "1=10.9.0.1 2=10.0.0.2", ends: true},
		"another name for a member":        {ip: "10.9.0.1", seeds: "2=second", ends: true},
		"a member whose seeds are retired": {ip: "10.0.0.1", seeds: "7=10.0.0.7", ends: true},
	} {
		m := Machine{
			HasIP: func(ip netip.Addr) bool { return ip.String() == c.ip },
			Seeds: func() Membership { return at(t, c.seeds) },
			Lookup: func(host string) []netip.Addr {
				return []netip.Addr{netip.MustParseAddr(strings.Replace(host, "second", "10.0.0.2", 1))}
			},
		}
		if ends := hold.RemainderOn(m) == nil; ends != c.ends {
			t.Errorf("%s: the hold ends: %t, want %t", name, ends, c.ends)
		}
	}
	if hold.EndsWithCallFrom(stored) {
		t.Error("the link of another copy ends the hold")
	}
}

// Copies of a and b have found each other at 10.9.0.1 and 10.9.0.2, and restart. The third member is still production's.
func TestHold_OfSelfManagedCopiesOutlastsTheirNewAddresses(t *testing.T) {
	production := at(t, "1=10.0.0.1 2=10.0.0.2 3=10.0.0.3")
	moved := at(t, "1=10.9.0.1 2=10.9.0.2 3=10.0.0.3")
	hold := Start{Last: moved, Held: production, Self: 1, SelfManaged: true, File: moved}.Hold()
	m := Machine{
		HasIP:  func(ip netip.Addr) bool { return ip.String() == "10.9.0.1" },
		Seeds:  func() Membership { return at(t, "1=10.9.0.1 2=10.9.0.2") },
		Lookup: func(host string) []netip.Addr { return []netip.Addr{netip.MustParseAddr(host)} },
	}
	for name, seeds := range map[string]string{"new machines": "1=10.8.0.1 2=10.8.0.2", "the former machines": "1=10.0.0.1 2=10.0.0.2"} {
		elsewhere := Machine{HasIP: func(netip.Addr) bool { return false }, Seeds: func() Membership { return at(t, seeds) }, Lookup: m.Lookup}
		if rest := hold.RemainderOn(elsewhere); !rest.Forbids("10.9.0.2:2888") {
			t.Errorf("a copy of the moved member on %s has the hold on %q, want one on the present members", name, rest.Addresses())
		}
	}
	hold = hold.RemainderOn(m)
	if !hold.Forbids("10.0.0.3:2888") || hold.Forbids("10.9.0.2:2888") {
		t.Errorf("got the hold on %q, want a lasting one on production", hold.Addresses())
	}
	for name, c := range map[string]struct {
		caller peermsg.NodeInfo
		ends   bool
	}{
		"a member":                        {peermsg.NodeInfo{Membership: production.String()}, true},
		"another copy":                    {peermsg.NodeInfo{Membership: moved.String(), HeldAddresses: hold.Addresses()}, false},
		"a copy whose members have moved": {peermsg.NodeInfo{Membership: at(t, "1=10.9.0.1 2=10.9.0.2").String()}, false},
	} {
		if ends := hold.EndsWithDiscoveryBy(c.caller); ends != c.ends {
			t.Errorf("%s: ends the hold: %t, want %t", name, ends, c.ends)
		}
	}
}
