//go:build integration

package members

import (
	"testing"

	"troupe/cluster/membership"
)

func TestIsOtherName_NeedsTheSameMachineAndPort(t *testing.T) {
	member := membership.Server{Host: "127.0.0.1", QuorumPort: 2888}
	for _, c := range []struct {
		host string
		port int
		want bool
	}{{host: "localhost", port: 2888, want: true}, {host: "localhost", port: 2889}, {host: "127.0.0.2", port: 2888}} {
		typed := membership.Server{Host: c.host, QuorumPort: c.port}
		if got := isOtherName(t.Context(), member, typed); got != c.want {
			t.Errorf("%s:%d is another name: %t, want %t", c.host, c.port, got, c.want)
		}
	}
}
