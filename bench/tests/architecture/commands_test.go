//go:build integration

package architecture

import (
	"slices"
	"strings"
	"testing"

	"troupe/actors/telemetry/version"
)

// commandLayers lists the directories of cmd/troupe, lowest first, as its doc.go does in reverse. A package belongs to the
// first entry that contains it, and may import its own layer and lower ones.
var commandLayers = []string{"cmdutil/output", "cmdutil/progress", "cmdutil", "manual", "wrapped", "cli", "data",
	"containers/imageconfig", "migration", "zkscript", "containers", "ensemble", "site", "server", "commands"}

// commandLayer returns the layer of a package below cmd/troupe, or -1.
func commandLayer(dir string) int {
	return slices.IndexFunc(commandLayers, func(layer string) bool { return strings.HasPrefix(dir+"/", layer+"/") })
}

// belowCommand returns a package's directory within cmd/troupe, without internal.
func belowCommand(importPath string) (dir string, isInside bool) {
	dir, isInside = strings.CutPrefix(importPath, version.Module+"/cmd/troupe/")
	return strings.TrimPrefix(dir, "internal/"), isInside
}

func TestArch_CommandsImportOnlyLowerLayers(t *testing.T) {
	groups := 0
	isGroup := func(dir string) bool { return strings.HasPrefix(dir, "commands/") && strings.HasSuffix(dir, "cmd") }
	ours(module(t), func(p *pkg) {
		from, isInside := belowCommand(p.ImportPath)
		if !isInside {
			return
		}
		if commandLayer(from) < 0 {
			t.Errorf("%s is in none of the groups that cmd/troupe/doc.go lists", from)
		}
		if isGroup(from) {
			groups++
		}
		for _, i := range p.Imports {
			switch to, isInside := belowCommand(i); {
			case !isInside:
			case commandLayer(to) > commandLayer(from):
				t.Errorf("%s imports %s, which is a higher layer", from, to)
			case isGroup(to):
				t.Errorf("%s imports %s, but only main may import a group of commands", from, to)
			case to == "cli" && from != "zkscript":
				t.Errorf("%s imports the shell: print with package output", from)
			}
		}
	})
	if groups < 7 {
		t.Errorf("checked %d groups of commands, want at least 7", groups)
	}
}
