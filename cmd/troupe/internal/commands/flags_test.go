package commands

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

func TestLongFlags_MayHaveOneDash(t *testing.T) {
	root := NewRoot()
	for name, flags := range map[string]string{"start": "config wait", "server": "config log-level", "ensemble": "servers dir", "cli": "server"} {
		cmd := &cobra.Command{Use: name}
		for flag := range strings.FieldsSeq(flags) {
			cmd.Flags().String(flag, "", "")
		}
		if name == "cli" {
			cmd.Annotations = map[string]string{output.SubcommandsAnnotation: "create"}
		}
		root.AddCommand(cmd)
	}
	for given, want := range map[string]string{
		"start -config a -wait=5s":       "start --config a --wait=5s",
		"start --config a -c b -cc":      "start --config a -c b -cc",
		"server -log-level debug -help":  "server --log-level debug --help",
		"server -- -config":              "server -- -config",
		"ensemble -servers 3 -dir -wait": "ensemble --servers 3 --dir -wait",
		"cli -server a:1 create -config": "cli -server a:1 create -config",
		"-version":                       "--version",
		"srever -config a":               "srever -config a",
	} {
		if got := strings.Join(normalizeLongFlags(root, strings.Fields(given)), " "); got != want {
			t.Errorf("%q: %q, want %q", given, got, want)
		}
	}
}
