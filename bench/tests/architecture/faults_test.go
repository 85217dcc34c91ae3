//go:build integration

package architecture

import (
	"go/ast"
	"go/types"
	"maps"
	"path"
	"slices"
	"testing"
)

// TestArch_OnlyTheFaultSocketInjectsFaults keeps every route, four-letter word and key of a released binary away from fault
// injection, which does nothing without inject.Enable.
func TestArch_OnlyTheFaultSocketInjectsFaults(t *testing.T) {
	t.Parallel()
	want := map[string][]string{
		"inject.Enable":        {"server.newFaultInjector"},
		"inject.DelayMessages": {"server.execute"},
		"newFaultInjector":     {"server.loadAndServe"},
	}
	got := make(map[string][]string)
	ours(module(t), func(p *pkg) {
		eachCall(parse(t, p), func(in *ast.FuncDecl, call *ast.CallExpr) {
			if name := types.ExprString(call.Fun); want[name] != nil {
				got[name] = append(got[name], path.Base(p.ImportPath)+"."+in.Name.Name)
			}
		})
	})
	if !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the callers are %v, want %v", got, want)
	}
}
