//go:build integration

package library

import (
	"strings"
	"testing"
)

func TestCheckOutput_ReportsTheFirstFailure(t *testing.T) {
	for output, want := range map[string]string{
		"read 4\nacked 5\nnotified\nread 6\nacked 7\nnotified": "has exited",
		"read 4\nacked 5\nnotified\nread 4":                    "has read version 4 after version 5 was acknowledged",
		"acked 5\nacked 3":                                     "has acked version 3 after version 5",
		"lost\nread x":                                         "has lost its ephemeral znode",
		"Traceback":                                            `has printed "Traceback"`,
	} {
		c := new(Client)
		c.checkOutput(strings.NewReader(output), c.checkLine)
		rounds, err := c.Progress()
		if rounds != strings.Count(output, "notified") || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("after %q: %d rounds, %v; want the error %q", output, rounds, err, want)
		}
	}
}
