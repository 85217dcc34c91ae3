//go:build integration

package architecture

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"io"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"troupe/actors/actortest/testcache"
	"troupe/actors/telemetry/version"
)

// root is the top of the repository.
const root = "../../.."

// pkg is a package as 'go list' describes it.
type pkg struct {
	ImportPath string
	Dir        string
	Standard   bool
	GoFiles    []string
	Imports    []string
	Deps       []string
	Module     *struct{ Path string }
}

// top returns the top-level directory of a package of this module, or "".
func (p *pkg) top() string {
	path, ours := strings.CutPrefix(p.ImportPath, version.Module+"/")
	if !ours {
		return ""
	}
	folder, _, _ := strings.Cut(path, "/")
	return folder
}

// module returns this module's packages and all their dependencies.
func module(t *testing.T) map[string]*pkg {
	t.Helper()
	if err := testcache.Disable(); err != nil {
		t.Fatal(err)
	}
	all, err := listed()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

var listed = sync.OnceValues(func() (map[string]*pkg, error) {
	cmd := exec.Command("go", "list", "-deps", "-json=ImportPath,Dir,Standard,GoFiles,Imports,Deps,Module", "./...")
	cmd.Dir = root
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w: %s", err, stderr.String())
	}
	all := make(map[string]*pkg)
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p pkg
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		all[p.ImportPath] = &p
	}
	return all, nil
})

// ours calls f for each package of this module, in order.
func ours(all map[string]*pkg, f func(*pkg)) {
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if all[path].Module != nil && all[path].Module.Path == version.Module {
			f(all[path])
		}
	}
}

// TestArch_ImportsRunOneWay: wire <- {persistence, cluster} <- actors <- bench <- cmd.
func TestArch_ImportsRunOneWay(t *testing.T) {
	below := map[string][]string{
		"wire":        {"wire"},
		"persistence": {"wire", "persistence"},
		"cluster":     {"wire", "cluster"},
		"actors":      {"wire", "persistence", "cluster", "actors"},
		"bench":       {"wire", "persistence", "cluster", "actors", "bench"},
		"cmd":         {"wire", "persistence", "cluster", "actors", "bench", "cmd"},
	}
	all := module(t)
	seen := map[string]bool{}
	ours(all, func(p *pkg) {
		allowed, known := below[p.top()]
		if !known {
			t.Errorf("%s is not in a known top-level directory", p.ImportPath)
		}
		seen[p.top()] = true
		for _, i := range p.Imports {
			if dep := all[i]; dep != nil && dep.top() != "" && !slices.Contains(allowed, dep.top()) {
				t.Errorf("%s must not import %s", p.ImportPath, i)
			}
		}
	})
	if len(seen) != len(below) {
		t.Errorf("checked only the top-level directories %v, want %d", slices.Sorted(maps.Keys(seen)), len(below))
	}
}

// layers are the directories of actors, lowest first. Each may import only those before it.
var layers = []string{"sys", "inject", "protoactor", "supervise", "state", "telemetry", "security", "config", "admission", "data", "ensemble", "clientconn", "admin"}

// TestArch_LayersImportOnlyLowerLayers also checks that each layer has a doc.go.
func TestArch_LayersImportOnlyLowerLayers(t *testing.T) {
	floor := func(path string) int {
		room, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(path, "troupe/actors/"), "internal/"), "/")
		return slices.Index(layers, room)
	}
	all, documented := module(t), 0
	ours(all, func(p *pkg) {
		at := floor(p.ImportPath)
		if at < 0 {
			return // the package actors wires the layers together, and actortest is for tests
		}
		if slices.Contains(p.GoFiles, "doc.go") && p.ImportPath == "troupe/actors/"+layers[at] {
			documented++
		}
		for _, i := range p.Imports {
			if strings.HasPrefix(i, "troupe/actors/") && (floor(i) > at || floor(i) < 0) {
				t.Errorf("%s imports %s, which is a higher layer", p.ImportPath, i)
			}
		}
	})
	if documented != len(layers) {
		t.Errorf("%d of %d layers have a doc.go", documented, len(layers))
	}
}

// TestArch_WireHasNoDependencies allows only the standard library.
func TestArch_WireHasNoDependencies(t *testing.T) {
	all := module(t)
	for _, i := range all["troupe/wire"].Imports {
		if !all[i].Standard {
			t.Errorf("wire may import only the standard library, not %s", i)
		}
	}
	for _, banned := range []string{"net", "os", "time"} {
		if slices.Contains(all["troupe/wire"].Imports, banned) {
			t.Errorf("wire must not import %s", banned)
		}
	}
}

// TestArch_OnlyPersistenceImportsLevelDB also checks that only actors imports Proto.Actor.
func TestArch_OnlyPersistenceImportsLevelDB(t *testing.T) {
	owners := map[string][]string{
		"github.com/syndtr/goleveldb":       {"persistence"},
		"github.com/asynkron/protoactor-go": {"actors"},
		"github.com/vmihailenco/msgpack":    {"wire"},
		"github.com/go-zookeeper/zk":        {},
		"github.com/anishathalye/porcupine": {"bench"},
		"github.com/HdrHistogram":           {"bench"},
		"gonum.org/v1/plot":                 {}, // it belongs to the release module
	}
	ours(module(t), func(p *pkg) {
		for _, i := range p.Imports {
			for library, who := range owners {
				if strings.HasPrefix(i, library) && !slices.Contains(who, p.top()) {
					t.Errorf("%s must not import %s", p.ImportPath, i)
				}
			}
		}
	})
}

// TestArch_BinaryHasNoTestCode keeps test-only packages out of the binary. The built-in test server needs faultfs and
// the injectable clock.
func TestArch_BinaryHasNoTestCode(t *testing.T) {
	all := module(t)
	for _, of := range []string{"testing", "troupe/actors/internal/actortest"} {
		if all[of] == nil || slices.Contains(all["troupe/cmd/troupe"].Deps, of) {
			t.Errorf("the test-only package %s is linked into the binary, or no longer exists", of)
		}
	}
}

// pure reports whether a package must be free of side effects.
func pure(p *pkg) bool {
	return p.top() == "cluster" || decidesOnSignals(p) || strings.HasPrefix(p.ImportPath, "troupe/actors/data/tree/") ||
		strings.HasPrefix(p.ImportPath, "troupe/actors/internal/data/tree/") ||
		p.ImportPath == "troupe/actors/clientconn/session/connection" || p.ImportPath == "troupe/actors/security/authn" ||
		p.ImportPath == "troupe/actors/security/grants"
}

// decidesOnSignals reports whether a package is a state machine of lock or register, which may use the names of signals.
func decidesOnSignals(p *pkg) bool {
	return strings.HasPrefix(p.ImportPath, "troupe/cmd/troupe/internal/wrapped/") || strings.HasPrefix(p.ImportPath, "troupe/cmd/troupe/internal/commands/recipecmd/")
}

// TestArch_PurePackagesHaveNoSideEffects forbids actors, files, sockets, clocks, randomness and goroutines in the state
// machine packages.
func TestArch_PurePackagesHaveNoSideEffects(t *testing.T) {
	all := module(t)
	looked := 0
	ours(all, func(p *pkg) {
		if !pure(p) {
			return
		}
		looked++
		for _, i := range p.Imports {
			switch {
			case strings.HasPrefix(i, version.Module+"/"):
				if dep := all[i]; dep.top() != "wire" && !pure(dep) {
					t.Errorf("%s imports %s, which is not pure", p.ImportPath, i)
				}
			case i == "syscall" && decidesOnSignals(p):
			case !all[i].Standard && i != "github.com/cespare/xxhash/v2",
				slices.Contains([]string{"net", "os", "io/fs", "syscall", "sync", "math/rand", "math/rand/v2", "crypto/rand", "context", "log", "log/slog"}, i),
				strings.HasPrefix(i, "net/") && i != "net/netip", strings.HasPrefix(i, "os/"):
				t.Errorf("the pure package %s must not import %s", p.ImportPath, i)
			}
		}
		for _, file := range parse(t, p) {
			ast.Inspect(file, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.GoStmt:
					t.Errorf("the pure package %s must not start a goroutine", p.ImportPath)
				case *ast.SelectorExpr:
					if x, ok := n.X.(*ast.Ident); ok && x.Name == "time" && slices.Contains([]string{"Now", "Since", "Until", "After",
						"AfterFunc", "NewTimer", "NewTicker", "Tick", "Sleep"}, n.Sel.Name) {
						t.Errorf("the pure package %s must not use time.%s", p.ImportPath, n.Sel.Name)
					}
					isSignal := n.Sel.Name == "Signal" || strings.HasPrefix(n.Sel.Name, "SIG")
					if x, ok := n.X.(*ast.Ident); ok && x.Name == "syscall" && !isSignal {
						t.Errorf("the pure package %s must not use syscall.%s", p.ImportPath, n.Sel.Name)
					}
				}
				return true
			})
		}
	})
	if looked < 5 {
		t.Errorf("checked %d pure packages, want at least 5", looked)
	}
}

// TestArch_OperatorCommandsDoNotImportTestHarness: only the commands that exist for testing (bench, chaos and
// test-server) may import a package of bench.
func TestArch_OperatorCommandsDoNotImportTestHarness(t *testing.T) {
	allowed := map[string][]string{
		"troupe/cmd/troupe/internal/commands/testcmd":  {"troupe/bench/chaos", "troupe/bench/command"},
		"troupe/cmd/troupe/internal/server/testserver": {"troupe/bench/zktest"},
	}
	all := module(t)
	ours(all, func(p *pkg) {
		if !strings.HasPrefix(p.ImportPath, "troupe/cmd/troupe") || p.ImportPath == "troupe/cmd/troupe/internal/commands/cmdtest" {
			return
		}
		for _, i := range p.Imports {
			if all[i].top() == "bench" && !slices.Contains(allowed[p.ImportPath], i) {
				t.Errorf("%s imports %s, which is part of the test harness", p.ImportPath, i)
			}
		}
	})
}
