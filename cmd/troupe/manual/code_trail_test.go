package manual

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

var (
	trailRow = regexp.MustCompile(`(?m)^\| (\d+) \| (.*) \| (.*) \|$`)
	codeSpan = regexp.MustCompile("`([^`]+)`")
)

// functionsOf returns the source of a file's functions, by names such as Leader.commit.
func functionsOf(t *testing.T, path string) map[string]string {
	source, err := os.ReadFile("../../../" + path)
	require.NoError(t, err)
	file, err := parser.ParseFile(token.NewFileSet(), path, source, 0)
	require.NoError(t, err)
	all := make(map[string]string)
	for _, d := range file.Decls {
		if fn, ok := d.(*ast.FuncDecl); ok {
			name := fn.Name.Name
			if fn.Recv != nil {
				name = strings.TrimPrefix(types.ExprString(fn.Recv.List[0].Type), "*") + "." + name
			}
			all[name] = string(source[fn.Pos()-file.FileStart : fn.End()-file.FileStart])
		}
	}
	return all
}

// Each step's functions must be in the files that it names, and use the identifiers that it quotes.
func TestArchitecture_TrailsMatchTheCode(t *testing.T) {
	page, err := os.ReadFile("../../../.github/contributing/architecture.md")
	require.NoError(t, err)
	for _, heading := range []string{"The write path", "A failover"} {
		_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
		section, _, _ = strings.Cut(section, "\n## ")
		rows := trailRow.FindAllStringSubmatch(section, -1)
		if len(rows) < 8 {
			t.Errorf("%s has %d steps, want a whole trail", heading, len(rows))
		}
		for _, row := range rows {
			step, what, where := row[1], row[2], row[3]
			var path, code string
			var functions map[string]string
			for _, span := range codeSpan.FindAllStringSubmatch(where, -1) {
				if name := span[1]; strings.HasSuffix(name, ".go") {
					path = name
					functions = functionsOf(t, path)
				} else if functions[name] == "" {
					t.Errorf("%s, step %s: %s has no function %s", heading, step, path, name)
				} else {
					code += functions[name]
				}
			}
			if code == "" {
				t.Errorf("%s, step %s names no function", heading, step)
			}
			for _, span := range codeSpan.FindAllStringSubmatch(what, -1) {
				if !regexp.MustCompile(`\b` + regexp.QuoteMeta(span[1]) + `\b`).MatchString(code) {
					t.Errorf("%s, step %s: none of its functions uses %s", heading, step, span[1])
				}
			}
		}
	}
}
