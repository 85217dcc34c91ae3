//go:build integration

package cli

import (
	"strings"
	"testing"
)

func TestFlags_AcceptZkCliSpelling(t *testing.T) {
	for given, want := range map[string]string{
		"cli -server a:1 get -s /a":                           "cli --server a:1 get -s /a",
		"cli -timeout 5000 -server=a:1 ls -R /":               "cli --timeout 5000 --server=a:1 ls -R /",
		"cli -s -server -server b":                            "cli -s -server --server b",
		"cli -waitforconnection -client-configuration f ls /": "cli --waitforconnection --client-configuration f ls /",
		"cli create -server x":                                "cli create -server x",
		"status -server":                                      "status -server",
	} {
		if got := strings.Join(NormalizeFlags(strings.Fields(given)), " "); got != want {
			t.Errorf("%q: %q, not %q", given, got, want)
		}
	}
}
