//go:build integration

package architecture

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// inspectModule visits the syntax of all packages of this module, without their tests.
func inspectModule(t *testing.T, visit func(p *pkg, packageName string, n ast.Node)) {
	ours(module(t), func(p *pkg) {
		for _, f := range parse(t, p) {
			ast.Inspect(f, func(n ast.Node) bool {
				visit(p, f.Name.Name, n)
				return true
			})
		}
	})
}

// qualified returns the name of a type as other packages write it.
func qualified(packageName string, typ ast.Expr) string {
	name := types.ExprString(typ)
	if strings.Contains(name, ".") {
		return name
	}
	return packageName + "." + name
}

// A nil bus drops events, and the compiler does not notice a field that a literal leaves out.
func TestArch_EveryEmitterIsGivenTheEventBus(t *testing.T) {
	busField := make(map[string]string)
	inspectModule(t, func(_ *pkg, packageName string, n ast.Node) {
		if spec, ok := n.(*ast.TypeSpec); ok {
			if s, ok := spec.Type.(*ast.StructType); ok {
				for _, field := range s.Fields.List {
					if types.ExprString(field.Type) == "*event.Bus" {
						busField[qualified(packageName, spec.Name)] = field.Names[0].Name
					}
				}
			}
		}
	})
	if busField["peer.Options"] == "" {
		t.Fatalf("the types with a bus are %v, want the peer's options among them", busField)
	}
	delete(busField, "actors.Options") // Start creates a bus
	delete(busField, "server.Process") // and so does Run
	inspectModule(t, func(p *pkg, packageName string, n ast.Node) {
		literal, ok := n.(*ast.CompositeLit)
		if !ok || literal.Type == nil || len(literal.Elts) == 0 {
			return
		}
		typ := qualified(packageName, literal.Type)
		setsBus := func(e ast.Expr) bool {
			field, ok := e.(*ast.KeyValueExpr)
			return !ok || types.ExprString(field.Key) == busField[typ]
		}
		if busField[typ] != "" && !slices.ContainsFunc(literal.Elts, setsBus) {
			t.Errorf("%s builds a %s without %s, so its events are lost; set it to nil if that is intended", p.ImportPath, typ, busField[typ])
		}
	})
}

// Go has no exhaustive switch. A driver that has nothing to do for an effect says so in a case of its own.
func TestArch_DriversHandleEveryEffect(t *testing.T) {
	effects := make(map[string][]string) // by the name of the state machine's package
	inspectModule(t, func(_ *pkg, packageName string, n ast.Node) {
		if fn, ok := n.(*ast.FuncDecl); ok && fn.Recv != nil && fn.Name.Name == "effect" {
			effects[packageName] = append(effects[packageName], packageName+"."+typeName(fn.Recv.List[0].Type))
		}
	})
	zabDrivers := 0
	inspectModule(t, func(p *pkg, _ string, n ast.Node) {
		fn, ok := n.(*ast.FuncDecl)
		if !ok || !strings.HasPrefix(fn.Name.Name, "perform") {
			return
		}
		handled := make(map[string]bool)
		cases(fn, handled)
		for machine, all := range effects {
			missing := slices.DeleteFunc(slices.Clone(all), func(effect string) bool { return handled[effect] })
			if len(missing) == len(all) {
				continue
			}
			if machine == "zab" {
				zabDrivers++
			}
			if len(missing) > 0 {
				t.Errorf("%s in %s has no case for %v", fn.Name.Name, p.ImportPath, missing)
			}
		}
	})
	if zabDrivers != 3 {
		t.Errorf("found %d drivers of Zab, want those of the leader, the follower and the simulator", zabDrivers)
	}
}

// A kind without a decoder breaks the link, and one without a case is dropped.
func TestArch_EveryPeerMessageIsDecodedAndHandled(t *testing.T) {
	var kinds []string
	decoded := make(map[string]bool)
	handled := make(map[string]bool)
	inspectModule(t, func(p *pkg, packageName string, n ast.Node) {
		switch n := n.(type) {
		case *ast.IndexExpr:
			if packageName == "peermsg" && typeName(n.X) == "newMessage" {
				decoded[typeName(n.Index)] = true
			}
		case *ast.FuncDecl:
			if packageName == "peermsg" && n.Name.Name == "kind" {
				kinds = append(kinds, typeName(n.Recv.List[0].Type))
			}
			if p.top() != "bench" && strings.HasSuffix(n.Name.Name, "Received") {
				cases(n, handled)
			}
		}
	})
	if len(kinds) == 0 {
		t.Fatal("found no kinds of peer messages")
	}
	for _, kind := range kinds {
		if !decoded[kind] {
			t.Errorf("peermsg.newMessages lacks %s", kind)
		}
		if !handled["peermsg."+kind] {
			t.Errorf("no Received or onReceived has a case for peermsg.%s", kind)
		}
	}
}
