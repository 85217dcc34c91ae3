//go:build integration

package architecture

import (
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"troupe/cluster/stall"
)

// TestArch_EveryActorHasADuty: without a duty, an actor could be stuck while its server goes on answering pings.
func TestArch_EveryActorHasADuty(t *testing.T) {
	t.Parallel()
	spawned := make(map[string]bool)
	ours(module(t), func(p *pkg) {
		if p.top() != "actors" || slices.Contains([]string{"actortest", "protoactor", "supervise"}, path.Base(p.ImportPath)) {
			return
		}
		files := parse(t, p)
		eachCall(files, func(_ *ast.FuncDecl, call *ast.CallExpr) {
			if name := types.ExprString(call.Fun); strings.HasPrefix(name, "actor.PropsFrom") || name == "protoactor.Props" {
				t.Errorf("%s calls %s; use supervise.Props, or the stall monitor does not see the actor", p.ImportPath, name)
			}
		})
		isProps := func(name string) bool { return name == "supervise.Props" || name == "supervise.GroupProps" }
		for _, kind := range stringArguments(t, files, isProps, 1) {
			spawned[kind] = true
			if _, listed := stall.Duties[kind]; !listed {
				t.Errorf("%s spawns an actor of kind %q, which is not in stall.Duties", p.ImportPath, kind)
			}
		}
	})
	for kind := range stall.Duties {
		if !spawned[kind] {
			t.Errorf("stall.Duties lists %q, but nothing spawns such an actor", kind)
		}
	}
}

// eachCall calls f for each call in the files, with the function that contains it.
func eachCall(files []*ast.File, f func(in *ast.FuncDecl, call *ast.CallExpr)) {
	for _, file := range files {
		for _, d := range file.Decls {
			in, _ := d.(*ast.FuncDecl)
			ast.Inspect(d, func(n ast.Node) bool {
				if call, ok := n.(*ast.CallExpr); ok {
					f(in, call)
				}
				return true
			})
		}
	}
}

// stringArguments returns the values that a package passes to some functions as the argument with an index. It follows
// constants, and the parameters of wrappers.
func stringArguments(t *testing.T, files []*ast.File, isCallee func(name string) bool, index int) (values []string) {
	eachCall(files, func(in *ast.FuncDecl, call *ast.CallExpr) {
		if !isCallee(types.ExprString(call.Fun)) || index >= len(call.Args) {
			return
		}
		argument := types.ExprString(call.Args[index])
		if i := parameterIndex(in, argument); i >= 0 {
			isWrapper := func(name string) bool { return name[strings.LastIndexByte(name, '.')+1:] == in.Name.Name }
			values = append(values, stringArguments(t, files, isWrapper, i)...)
			return
		}
		value, err := strconv.Unquote(resolveConstant(files, argument))
		if err != nil {
			t.Errorf("%s: the argument %s is not a string constant", types.ExprString(call.Fun), argument)
			return
		}
		values = append(values, value)
	})
	return values
}

func parameterIndex(f *ast.FuncDecl, name string) int {
	if f == nil {
		return -1
	}
	var names []string
	for _, field := range f.Type.Params.List {
		for _, n := range field.Names {
			names = append(names, n.Name)
		}
	}
	return slices.Index(names, name)
}

// resolveConstant returns the definition of a constant. It returns any other expression as it is.
func resolveConstant(files []*ast.File, expression string) string {
	resolved := expression
	for _, file := range files {
		ast.Inspect(file, func(n ast.Node) bool {
			if s, ok := n.(*ast.ValueSpec); ok && len(s.Values) == 1 && s.Names[0].Name == expression {
				resolved = types.ExprString(s.Values[0])
			}
			return true
		})
	}
	return resolved
}
