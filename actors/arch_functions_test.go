package actors

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// TestArch_FunctionsAreShort holds functions to 70 lines. Tests are left out: their tables of cases may be long.
func TestArch_FunctionsAreShort(t *testing.T) {
	const longest = 70
	looked := 0
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			looked++
			if n := files.Position(f.End()).Line - files.Position(f.Pos()).Line + 1; n > longest {
				t.Errorf("%s has %d lines (%s), want at most %d", f.Name, n, files.Position(f.Pos()), longest)
			}
		}
		return nil
	})
	if err != nil || looked < 1000 {
		t.Errorf("checked %d functions, error %v; want at least 1000", looked, err)
	}
}
