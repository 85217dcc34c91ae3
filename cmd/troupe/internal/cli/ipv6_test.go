//go:build integration

package cli

import (
	"cmp"
	"testing"
)

func TestBracketIPv6_FindsThePort(t *testing.T) {
	for _, c := range []struct{ connect, shell, zkCli string }{
		{"::1:2181", "[::1]:2181", "[::1]:2181"},
		{"a:1,fd00::1:12181/x:1", "a:1,[fd00::1]:12181/x:1", "a:1,[fd00::1]:12181/x:1"},
		{"0:0:0:0:0:0:0:1:2181", "[::1]:2181", "[::1]:2181"},
		{connect: "fd00::1:2181", zkCli: "[fd00::1]:2181"},
		{connect: "::1,fd00::5,fd00::1:a,[::1:2181],[::1]:1,10.0.0.1:2,a,"},
	} {
		for asZkCli, want := range map[bool]string{false: cmp.Or(c.shell, c.connect), true: cmp.Or(c.zkCli, c.connect)} {
			if got := bracketIPv6(c.connect, asZkCli); got != want {
				t.Errorf("bracketIPv6(%q, %t) = %q, want %q", c.connect, asZkCli, got, want)
			}
		}
	}
}
