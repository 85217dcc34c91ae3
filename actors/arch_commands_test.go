package actors

import (
	"strings"
	"testing"

	"troupe/actors/telemetry/version"
)

// commandLayer returns the layer of a package below cmd/troupe. A package may import its own layer, and lower ones.
func commandLayer(dir string) int {
	switch top, _, _ := strings.Cut(dir, "/"); top {
	case "output", "progress":
		return 0
	case "target", "remote", "daemon", "ports": // the target, and how it reaches a server
		return 1
	case "commands":
		return 3
	}
	return 2 // the packages that do the work
}

func TestArch_CommandsImportOnlyLowerLayers(t *testing.T) {
	prefix, groups := version.Module+"/cmd/troupe/", 0
	isGroup := func(dir string) bool { return strings.HasPrefix(dir, "commands/") && strings.HasSuffix(dir, "cmd") }
	ours(module(t), func(p *pkg) {
		from, isBelow := strings.CutPrefix(p.ImportPath, prefix)
		if !isBelow {
			return
		}
		if isGroup(from) {
			groups++
		}
		for _, i := range p.Imports {
			switch to, isBelow := strings.CutPrefix(i, prefix); {
			case !isBelow:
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
