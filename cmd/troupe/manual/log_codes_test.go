package manual

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/ensemble/reason"
)

var codeRow = regexp.MustCompile("(?m)^\\| `(\\w+)` \\|")

func TestCodes_PageHasOneRowForEachStatusCode(t *testing.T) {
	rows := make(map[string]int)
	for _, row := range codeRow.FindAllStringSubmatch(pageNamed(t, "codes").Text(), -1) {
		rows[row[1]]++
	}
	reported := make(map[string]bool)
	for _, r := range reason.AllTemplates() {
		reported[fmt.Sprint(r.Code)] = true
	}
	for code := range reported {
		if rows[code] != 1 {
			t.Errorf("codes.md has %d rows for %s, want 1", rows[code], code)
		}
	}
	for code := range rows {
		if !reported[code] {
			t.Errorf("codes.md lists %s, which no status reports", code)
		}
	}
}

// The manual promises a code for every log event at level info or above.
func TestCodes_EveryLogEventHasOne(t *testing.T) {
	events := 0
	for _, dir := range []string{"actors", "persistence", "cmd/troupe"} {
		require.NoError(t, filepath.WalkDir(filepath.Join("..", "..", "..", dir), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			positions := token.NewFileSet()
			file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			ast.Inspect(file, func(n ast.Node) bool {
				isEvent, hasCode := inspectChain(n)
				if isEvent {
					events++
				}
				if isEvent && !hasCode {
					t.Errorf(`%s: the log event has no code; want .Str("code", "snake_case")`, positions.Position(n.Pos()))
				}
				return !isEvent
			})
			return nil
		}))
	}
	if events < 100 {
		t.Errorf("found %d log events in the source, want at least 100", events)
	}
}

// inspectChain reports whether a node is a chain of zerolog calls at level info or above, such as
// log.Warn().Str("code", "x").Msg("y"), and whether the chain sets a code.
func inspectChain(n ast.Node) (isEvent, hasCode bool) {
	call, isCall := n.(*ast.CallExpr)
	for outermost := true; isCall; outermost = false {
		method, isMethod := call.Fun.(*ast.SelectorExpr)
		if !isMethod {
			break
		}
		switch name := method.Sel.Name; {
		case name == "Str":
			key, isLiteral := call.Args[0].(*ast.BasicLit)
			hasCode = hasCode || isLiteral && key.Value == `"code"`
		case slices.Contains([]string{"Info", "Warn", "Error"}, name):
			isEvent = isEvent || !outermost && len(call.Args) == 0 // a lone x.Error() is an error's text
		}
		call, isCall = method.X.(*ast.CallExpr)
	}
	return isEvent, hasCode
}
