package apache

import (
	"strings"
	"syscall"
	"testing"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/wire/peermsg"
)

func TestInPlaceCutover_NeedsProofForEveryOldServer(t *testing.T) {
	const one, withObserver = "server.1=a:2888:3888\n", "server.1=a:2888:3888\nserver.2=b:2888:3888:observer\n"
	done := peermsg.InPlaceProgress{HasClientPorts: true, OldServerMode: "leader"}
	for _, c := range []struct {
		old      string
		progress peermsg.InPlaceProgress
		err      error
		want     string
	}{
		{old: one, progress: done},
		{old: withObserver, progress: done, want: "old server 2 at b has no new server"},
		{old: one, err: syscall.ECONNREFUSED, want: "may still accept clients"},
		{old: "", progress: peermsg.InPlaceProgress{OldServerMode: "leader"}, want: "not known to have"},
		{old: one, progress: peermsg.InPlaceProgress{HasClientPorts: true}, want: "does not serve"},
	} {
		machine := Peer{Line: membership.Server{ID: 1}, InPlace: c.progress, Err: c.err}
		got := strings.Join(inPlaceObstacles(parseOldMembership(c.old, "a:2888"), []Peer{machine}), ". ")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestDryRun_WarnsIfCuratorWouldAdoptOldAddresses(t *testing.T) {
	c := &config.Config{Servers: []membership.Server{{ID: 1, Host: "new", ClientPort: 2181}}}
	for line, want := range map[string]bool{"old:2888:3888;2181": true, "old:2888:3888": false, "new:2888:3888;2181": false, "new:2888:3888;2180": true} {
		if got := curatorWarning(parseOldMembership("server.1="+line, "old:2888"), c); (got != "") != want {
			t.Errorf("%s: got %q, want a warning = %t", line, got, want)
		}
	}
}
