//go:build integration

package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"unicode"
)

// TestArch_DocCommentsStartWithTheDeclaredName finds doc comments that begin with a different identifier than the one they
// document, which happens after a rename. An ordinary capitalized word is allowed.
func TestArch_DocCommentsStartWithTheDeclaredName(t *testing.T) {
	t.Parallel()
	looked := 0
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") {
			return err
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, d := range file.Decls {
			name, doc := subject(d)
			first, _, _ := strings.Cut(strings.TrimSpace(doc.Text()), " ")
			first = strings.TrimRight(strings.Split(first, "\n")[0], ",:.")
			if name == "" || first == "" {
				continue
			}
			looked++
			if first != name && unicode.IsLower(rune(first[0])) {
				t.Errorf("%s: the comment on %s begins with %q, want the declared name", files.Position(d.Pos()), name, first)
			}
		}
		return nil
	})
	if err != nil || looked < 1000 {
		t.Errorf("checked %d comments, error %v; want at least 1000", looked, err)
	}
}

// subject returns the name and the doc comment of a declaration that declares a single identifier.
func subject(d ast.Decl) (name string, doc *ast.CommentGroup) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		return d.Name.Name, d.Doc
	case *ast.GenDecl:
		if d.Lparen.IsValid() || len(d.Specs) != 1 {
			return "", nil
		}
		switch s := d.Specs[0].(type) {
		case *ast.TypeSpec:
			return s.Name.Name, d.Doc
		case *ast.ValueSpec:
			return s.Names[0].Name, d.Doc
		}
	}
	return "", nil
}
