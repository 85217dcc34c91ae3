package remote

import (
	"strings"
	"testing"
)

func TestPasswordIn_IsTheEndOfItsArgument(t *testing.T) {
	for line, want := range map[string]string{
		"--auth digest:ann:secret":    "secret",
		"--auth=sasl:ann:secret":      "secret",
		"addauth digest ann:secret":   "secret",
		"addauth digest:ann:secret":   "secret",
		"addauth digest:ann:secret x": "",
		"get /a:b:c":                  "",
	} {
		words := strings.Fields(line)
		if got := passwordIn(words[:len(words)-1], words[len(words)-1]); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
