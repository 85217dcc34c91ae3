package server

import (
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/cluster/membership"
)

func TestIgnoresEditedLines_UnlessTheFilesCountOrTheServerWouldListenElsewhere(t *testing.T) {
	file := func(lines string) config.Config {
		l, err := membership.Parse(lines)
		require.NoError(t, err)
		return config.Config{MyID: 1, Servers: l.Servers}
	}
	running := file("server.1=a:1:2\nserver.2=b:1:2")
	stored := file("server.1=alias:1:2;2181\nserver.3=c:1:2;2181").List()
	for _, c := range []struct {
		source membership.Source
		next   string
		want   bool
	}{
		{source: membership.FromLog, next: "server.1=a:1:2\nserver.3=c:1:2", want: true},
		{source: membership.FromLog, next: "server.1=alias:1:2\nserver.3=c:1:2", want: true},
		{source: membership.FromLog, next: "server.1=a:9:2\nserver.3=c:1:2"},
		{source: membership.FromStoredRules, next: "server.1=a:1:2\nserver.3=c:1:2"},
	} {
		view := &membership.View{Self: 1, Membership: stored, Source: c.source}
		if got := ignoresEditedLines(view, running, file(c.next)); got != c.want {
			t.Errorf("source %d, lines %q: ignored: %t, want %t", c.source, c.next, got, c.want)
		}
	}
}
