//go:build integration

package architecture

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/telemetry/version"
)

func isBelow(dir, parent string) bool { return strings.HasPrefix(dir+"/", parent+"/") }

func (p *pkg) relativeDir() string { return strings.TrimPrefix(p.ImportPath, version.Module+"/") }

// TestArch_BenchShipsAllButTestsAndCmd: bench/tests and bench/cmd only test or measure Troupe itself.
func TestArch_BenchShipsAllButTestsAndCmd(t *testing.T) {
	all := module(t)
	linked := all[version.Module+"/cmd/troupe"].Deps
	ours(all, func(p *pkg) {
		isOwnTest := isBelow(p.relativeDir(), "bench/tests") || isBelow(p.relativeDir(), "bench/cmd")
		switch ships := slices.Contains(linked, p.ImportPath); {
		case p.top() != "bench":
		case ships && isOwnTest:
			t.Errorf("%s is linked into the binary, but bench/tests and bench/cmd do not ship", p.ImportPath)
		case !ships && !isOwnTest:
			t.Errorf("%s does not ship: move it below bench/tests or bench/cmd", p.ImportPath)
		}
	})
}

// publicPaths keep their places, whoever imports them.
var publicPaths = []string{"actors", "actors/config/keeper", "actors/config/serverlist", "bench/zktest", "cmd/troupe/manual", "wire/client", "wire/recipe"}

// homeOf returns the directory whose subdirectory internal would hide a package.
func homeOf(dir string) string {
	for _, home := range []string{"bench/tests", "bench/cmd", "cmd/troupe"} {
		if isBelow(dir, home) {
			return home
		}
	}
	top, _, _ := strings.Cut(dir, "/")
	return top
}

// TestArch_PrivatePackagesAreInternal passes over a package that nobody imports: a program, tests, or the doc.go of a layer.
func TestArch_PrivatePackagesAreInternal(t *testing.T) {
	t.Parallel()
	importers := importersByDir(t)
	ours(module(t), func(p *pkg) {
		dir := p.relativeDir()
		if len(importers[dir]) == 0 || slices.Contains(publicPaths, dir) || slices.Contains(strings.Split(dir, "/"), "internal") {
			return
		}
		home := homeOf(dir)
		if !slices.ContainsFunc(importers[dir], func(from string) bool { return !isBelow(from, home) }) {
			t.Errorf("only %s imports %s: move it below %[1]s/internal", home, dir)
		}
	})
	if len(importers) < 100 {
		t.Errorf("found the importers of %d packages, want at least 100", len(importers))
	}
}

// importersByDir returns the other directories that import each package, with any build tags, in tests, and in other modules.
func importersByDir(t *testing.T) map[string][]string {
	t.Helper()
	importers := make(map[string][]string)
	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(name, ".go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		from := path.Dir(strings.TrimPrefix(filepath.ToSlash(name), root+"/"))
		for _, i := range file.Imports {
			if dir, isOurs := strings.CutPrefix(strings.Trim(i.Path.Value, `"`), version.Module+"/"); isOurs && dir != from {
				importers[dir] = append(importers[dir], from)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return importers
}
