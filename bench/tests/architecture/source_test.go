//go:build integration

package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

func parse(t *testing.T, p *pkg) (files []*ast.File) {
	t.Helper()
	if cached, ok := parsed.Load(p); ok {
		return cached.([]*ast.File)
	}
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	parsed.Store(p, files)
	return files
}

// parsed caches the results of parse, which several tests call for every package.
var parsed sync.Map

func TestArch_PackagesHaveSpecificNamesAndDocs(t *testing.T) {
	t.Parallel()
	ours(module(t), func(p *pkg) {
		name := p.ImportPath[strings.LastIndexByte(p.ImportPath, '/')+1:]
		if slices.Contains([]string{"util", "utils", "common", "helper", "helpers", "types", "misc", "shared"}, name) {
			t.Errorf("%s: the package name is too generic", p.ImportPath)
		}
		documented := false
		for _, f := range parse(t, p) {
			documented = documented || f.Doc != nil
		}
		if !documented {
			t.Errorf("%s has no package comment", p.ImportPath)
		}
	})
}

// unsafeException is the only file that uses another module's unexported parts. No released binary includes it.
const unsafeException = "actors/protoactor/remote_start_race.go"

// rawSyscallFiles share their own buffers with the kernel.
var rawSyscallFiles = []string{
	root + "/cmd/troupe/internal/cmdutil/remote/hide_passwords.go", // the kernel reads the command line from this process's memory
	root + "/cmd/troupe/internal/wrapped/inherited_linux.go",       // x/sys/unix has neither sigaction nor fork
	root + "/wire/recipe/lease_clock_linux.go",                     // programs that import the package need no other module in their go.sum
}

// TestArch_NoAccessToOtherModulesInternals forbids unsafe, linkname and reflection on unexported fields, in all files,
// whatever their build tags.
func TestArch_NoAccessToOtherModulesInternals(t *testing.T) {
	t.Parallel()
	looked, found := 0, false
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			return err
		}
		looked++
		why := internalAccess(f, slices.Contains(rawSyscallFiles, filepath.ToSlash(path)))
		if path == filepath.Join(root, unsafeException) {
			found = why != "" && f.Comments[0].List[0].Text == "//go:build race"
		} else if why != "" {
			t.Errorf("%s %s", path, why)
		}
		return nil
	})
	if err != nil || looked < 500 || !found {
		t.Errorf("checked %d files, error %v, found the race-only exception %s: %v; want at least 500, no error, true", looked, err, unsafeException, found)
	}
}

// internalAccess returns how a file could reach another module's unexported parts, or "". Reflection alone cannot
// modify or call an unexported field: that needs its address.
func internalAccess(f *ast.File, makesRawSyscalls bool) (how string) {
	var imports []string
	for _, i := range f.Imports {
		imports = append(imports, i.Path.Value)
	}
	// A raw system call needs the address of its buffer. Such a file imports no other module.
	rawSyscalls := makesRawSyscalls && !slices.ContainsFunc(imports, func(path string) bool { return strings.Contains(path, ".") })
	if slices.Contains(imports, `"unsafe"`) && !rawSyscalls {
		return "imports unsafe"
	}
	for _, group := range f.Comments {
		for _, c := range group.List {
			if strings.HasPrefix(c.Text, "//go:linkname") {
				return "uses linkname"
			}
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok && slices.Contains([]string{"NewAt", "UnsafePointer", "UnsafeAddr"}, s.Sel.Name) {
			how = "uses reflect's " + s.Sel.Name
		}
		return true
	})
	return how
}

// TestArch_NoTypeAliases ensures that a search for a message's name finds all its uses. Package serverlist keeps
// released names for other programs, so Troupe itself must not import it.
func TestArch_NoTypeAliases(t *testing.T) {
	t.Parallel()
	const releasedNames = "troupe/actors/config/serverlist"
	ours(module(t), func(p *pkg) {
		if slices.Contains(p.Imports, releasedNames) {
			t.Errorf("%s must import troupe/cluster/membership instead of %s", p.ImportPath, releasedNames)
		}
		if p.ImportPath == releasedNames {
			return
		}
		for _, f := range parse(t, p) {
			ast.Inspect(f, func(n ast.Node) bool {
				if s, ok := n.(*ast.TypeSpec); ok && s.Assign.IsValid() {
					t.Errorf("%s: %s is a type alias, which is not allowed", p.ImportPath, s.Name)
				}
				return true
			})
		}
	})
}

func TestArch_FilesAreShort(t *testing.T) {
	const longest = 500
	looked := 0
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		looked++
		b, err := os.ReadFile(path)
		if n := strings.Count(string(b), "\n"); n > longest {
			t.Errorf("%s has %d lines, want at most %d", path, n, longest)
		}
		return err
	})
	if err != nil || looked < 50 {
		t.Errorf("checked %d files, error %v; want at least 50", looked, err)
	}
}
