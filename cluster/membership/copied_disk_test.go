package membership

import (
	"net/netip"
	"testing"
)

func TestStart_AnUnresolvedNameExcusesOnlyAMember(t *testing.T) {
	ips := map[string][]netip.Addr{
		"a":      {netip.MustParseAddr("10.0.0.1")},
		"a.test": {netip.MustParseAddr("10.0.0.1")},
		"x":      {netip.MustParseAddr("10.0.0.11")},
	}
	for name, c := range map[string]struct {
		file    string
		refuses bool
	}{
		"the other copies are down": {"11=x 12=unknown", true},
		"a copy seeds a new server": {"11=x 1=a.test 2=unknown", false},
		"a copy replaces a member":  {"2=x 1=unknown", false},
	} {
		s := restart(t, "1=a 2=b", c.file)
		s.Logged = s.Last
		if err := s.CheckLoggedMachines(func(host string) []netip.Addr { return ips[host] }); (err != nil) != c.refuses {
			t.Errorf("%s: %v, want a refusal: %t", name, err, c.refuses)
		}
	}
}
