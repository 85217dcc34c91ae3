package quorum

import (
	"testing"

	"troupe/wire"
)

func TestNameServers_FitsIntoASentence(t *testing.T) {
	for n, want := range []string{"no server", "server 2", "servers 2 and 3", "servers 2, 3 and 5"} {
		if got := NameServers([]wire.ServerID{2, 3, 5}[:n]); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
