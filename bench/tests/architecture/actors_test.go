//go:build integration

package architecture

import (
	"fmt"
	"go/ast"
	"regexp"
	"strings"
	"testing"
)

// TestArch_ActorsHandleExactlyTheirDeclaredMessages checks that the messages that a package declares as accepted are exactly the cases of the
// type switch in its Receive.
func TestArch_ActorsHandleExactlyTheirDeclaredMessages(t *testing.T) {
	t.Parallel()
	looked := 0
	ours(module(t), func(p *pkg) {
		if p.top() != "actors" {
			return
		}
		accepted, handled, found := catalogue(parse(t, p))
		if !found {
			return
		}
		looked++
		for name := range accepted {
			if !handled[name] {
				t.Errorf("%s accepts %s, and its Receive does not handle it", p.ImportPath, name)
			}
		}
		for name := range handled {
			if !accepted[name] && !strings.Contains(name, ".") {
				t.Errorf("%s handles %s, which is not declared among its accepted messages", p.ImportPath, name)
			}
		}
	})
	if looked < 7 {
		t.Errorf("checked %d packages with actors, want at least 7", looked)
	}
}

// incoming matches the headings under which a package declares the messages that it receives.
var incoming = regexp.MustCompile(`^(Accepts|To itself|From its own goroutines|Messages from|Messages that the [\w ]+ (accepts|sends to itself))`)

// catalogue returns the messages that a package declares as accepted, and those that its Receive and receiveXxx methods
// handle. found reports whether the package has an actor.
func catalogue(files []*ast.File) (accepted, handled map[string]bool, found bool) {
	accepted, handled = map[string]bool{}, map[string]bool{}
	for _, f := range files {
		for _, d := range f.Decls {
			switch d := d.(type) {
			case *ast.GenDecl:
				for _, s := range d.Specs {
					spec, ok := s.(*ast.TypeSpec)
					if !ok {
						continue
					}
					if incoming.MatchString(d.Doc.Text()) {
						accepted[spec.Name.Name] = true
					}
				}
			case *ast.FuncDecl:
				if strings.HasPrefix(strings.ToLower(d.Name.Name), "receive") && d.Recv != nil {
					found = found || d.Name.Name == "Receive"
					cases(d, handled)
				}
			}
		}
	}
	return accepted, handled, found
}

// cases adds the types in a function's type switches to the given set.
func cases(fn *ast.FuncDecl, into map[string]bool) {
	ast.Inspect(fn, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.TypeSwitchStmt:
			for _, c := range n.Body.List {
				for _, e := range c.(*ast.CaseClause).List {
					into[typeName(e)] = true
				}
			}
		case *ast.TypeAssertExpr:
			if n.Type != nil {
				into[typeName(n.Type)] = true
			}
		}
		return true
	})
}

func typeName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.StarExpr:
		return typeName(e.X)
	case *ast.SelectorExpr:
		return typeName(e.X) + "." + e.Sel.Name
	case *ast.Ident:
		return e.Name
	}
	return fmt.Sprintf("%T", e)
}
