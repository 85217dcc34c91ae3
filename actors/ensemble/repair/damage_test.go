package repair

import (
	"strings"
	"testing"

	"troupe/actors/config"
	"troupe/cluster/membership"
	rules "troupe/cluster/repair"
)

func TestExplain_NamesTheNetworkBeforeDataLossIfPeersDoNotAnswer(t *testing.T) {
	d := &Damage{cfg: &config.Config{MyID: 1, Servers: []membership.Server{{ID: 1}, {ID: 2}, {ID: 3}}}}
	text := d.explainNoQuorum(rules.Decision{Survey: rules.Survey{{Server: 2, State: rules.Unreachable}}})
	if before, _, found := strings.Cut(text, AcceptDataLossFlag); !found || !strings.Contains(before, "the firewall and the source address") {
		t.Errorf("got %q, want the firewall and the source address before the flag", text)
	}
}
