package grants

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"troupe/wire"
)

func tableOf(t testing.TB, lines ...string) *Table {
	t.Helper()
	all, err := Parse([]byte(strings.Join(append(lines, endMark), "\n")))
	if err != nil {
		t.Fatal(err)
	}
	return NewTable(all)
}

func isWithin(path, root string) bool {
	return root == "/" || path == root || strings.HasPrefix(path, root+"/")
}

// modelRights is the manual's rule, by comparing strings.
func modelRights(all []Grant, ids []wire.ID, path string) (rights Rights) {
	if path == "/zookeeper/config" {
		rights = Stat | Read
	}
	for _, g := range all {
		if !slices.Contains(ids, g.Identity) {
			continue
		}
		isInside, isAncestor := isWithin(path, g.Path), path != g.Path && isWithin(g.Path, path)
		if isInside || isWithin(path, strings.TrimSuffix("/zookeeper/quota"+g.Path, "/")) {
			rights |= Stat | Read
		}
		if isAncestor {
			rights |= Stat
		}
		if g.Access == ReadWrite && (isInside || isAncestor) {
			rights |= Create
		}
		if g.Access == ReadWrite && isInside {
			rights |= Write
		}
	}
	return rights
}

func randomPath(r *rand.Rand) (path string) {
	for range r.IntN(4) {
		path += []string{"/app", "/apple", "/app0000000001", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"}[r.IntN(6)]
	}
	if path == "" {
		return "/"
	}
	return path
}

func TestTable_AgreesWithTheModel(t *testing.T) {
	identities := []wire.ID{user("a"), user("b"), {Scheme: "x509", ID: "a"}}
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		all := make([]Grant, r.IntN(6))
		for i := range all {
			all[i] = Grant{Path: randomPath(r), Access: []Access{ReadOnly, ReadWrite}[r.IntN(2)], Identity: identities[r.IntN(3)]}
		}
		table := NewTable(all)
		for range 100 {
			ids, path := append([]wire.ID{{Scheme: "ip", ID: "a"}}, identities[r.IntN(4):]...), randomPath(r)
			for _, right := range []Rights{Stat, Read, Create, Write} {
				if got, want := table.Allows(ids, path, right), modelRights(all, ids, path)&right != 0; got != want {
					t.Fatalf("seed %d: %q allows %v the right %d on %s: %v, want %v", seed, all, ids, right, path, got, want)
				}
			}
		}
	}
}

func TestTable_MalformedPathsLeadNowhere(t *testing.T) {
	table := tableOf(t, "/teams/a rw sasl:a")
	for _, path := range []string{"", "teams/a", "//teams/a", "/teams/", "/teams//a", "/teams/./a", "/other/../teams/a", wire.NullPath} {
		if table.Allows([]wire.ID{user("a")}, path, Stat) {
			t.Errorf("%q is allowed", path)
		}
	}
}

func TestRequirement_EveryOperationOfAClientHasARule(t *testing.T) {
	table, root := tableOf(t, "/ rw sasl:a"), func(string) string { return "/" }
	checked := 0
	for op := wire.OpCode(-20); op < 1000; op++ {
		q := wire.NewRequest(op)
		if q == nil || op == wire.OpMulti {
			continue
		}
		checked++
		path, needed := Requirement(wire.WithPaths(q, root))
		isServersOwn := op == wire.OpCreateSession || op == wire.OpDeleteContainer
		if got := table.Allows([]wire.ID{user("a")}, path, needed); got == isServersOwn {
			t.Errorf("%v is allowed with a grant of everything: %v, want %v", op, got, !isServersOwn)
		}
	}
	if checked < 40 {
		t.Errorf("checked %d operations, want at least 40", checked)
	}
}

func TestAdmitWrite_AnAncestorIsOpenEmptyAndPersistent(t *testing.T) {
	table, ids := tableOf(t, "/teams/a rw sasl:a", "/other/a r sasl:a"), []wire.ID{user("a")}
	closed := []wire.ACL{{Perms: wire.PermAll, ID: user("a")}}
	create := func(kind wire.OpCode, path string, mode wire.CreateMode) *wire.Create {
		return &wire.Create{Kind: kind, Path: path, Data: []byte("x"), ACL: closed, Mode: mode}
	}
	ancestor := func(kind wire.OpCode) *wire.Create {
		return &wire.Create{Kind: kind, Path: "/teams", Data: []byte{}, ACL: wire.OpenACL}
	}
	own := create(wire.OpCreateContainer, "/teams/a", wire.ModeContainer)
	for name, c := range map[string]struct {
		request, want wire.Request
		refusal       *Refusal
	}{
		"its own root": {request: own, want: own},
		"persistent":   {request: create(wire.OpCreate, "/teams", wire.ModePersistent), want: ancestor(wire.OpCreate)},
		"container":    {request: create(wire.OpCreateContainer, "/teams", wire.ModeContainer), want: ancestor(wire.OpCreate2)},
		"TTL":          {request: create(wire.OpCreateTTL, "/teams", wire.ModeTTL), want: ancestor(wire.OpCreate2)},
		"multi": {request: &wire.Multi{Ops: []wire.Request{create(wire.OpCreateIfNotExists, "/teams", wire.ModePersistent), own}},
			want: &wire.Multi{Ops: []wire.Request{ancestor(wire.OpCreateIfNotExists), own}}},
		"ephemeral":           {request: create(wire.OpCreate, "/teams", wire.ModeEphemeral), refusal: &Refusal{Path: "/teams", Needed: Write}},
		"sequential":          {request: create(wire.OpCreate, "/teams", wire.ModePersistentSequential), refusal: &Refusal{Path: "/", Needed: Write}},
		"its root's siblings": {request: create(wire.OpCreate, "/teams/a", wire.ModeTTLSequential), refusal: &Refusal{Path: "/teams", Needed: Write}},
		"above a read-only grant": {request: &wire.Multi{Ops: []wire.Request{own, create(wire.OpCreate, "/other", wire.ModePersistent)}},
			refusal: &Refusal{Index: 1, Path: "/other", Needed: Create}},
	} {
		before := wire.WithPaths(c.request, func(path string) string { return path })
		got, refusal := table.AdmitWrite(ids, c.request)
		if !reflect.DeepEqual(got, c.want) || !reflect.DeepEqual(refusal, c.refusal) {
			t.Errorf("%s: got %+v, refusal %+v; want %+v, refusal %+v", name, got, refusal, c.want, c.refusal)
		}
		if !reflect.DeepEqual(c.request, before) {
			t.Errorf("%s: the client's request was modified", name)
		}
	}
}

func TestLost_OnlyIfAccessShrinks(t *testing.T) {
	earlier, ids := tableOf(t, "/teams/a rw sasl:a", "/b rw sasl:b"), []wire.ID{user("a"), {Scheme: "x509", ID: "CN=a"}}
	for line, want := range map[string]bool{
		"/teams/a rw sasl:a":     false,
		"/teams rw sasl:a":       false,
		"/teams/a rw x509:CN=a":  false,
		"/teams/a r sasl:a":      true,
		"/teams/a/sub rw sasl:a": true,
		"/teams/a rw sasl:b":     true,
	} {
		if _, got := tableOf(t, line).Lost(earlier, ids); got != want {
			t.Errorf("%q: lost %v, want %v", line, got, want)
		}
	}
	if lost, found := tableOf(t).Lost(earlier, append(ids, wire.ID{Scheme: "super"})); found {
		t.Errorf("a super user has lost %q", lost)
	}
}

// BenchmarkCheck measures what a request costs, if each grant has its own user, and if one user has them all.
func BenchmarkCheck(b *testing.B) {
	for _, size := range []struct{ grants, users int }{{10, 10}, {10_000, 10_000}, {10_000, 1}} {
		var all []Grant
		var requests []wire.Request
		var ids [][]wire.ID
		for i := range size.grants {
			g := Grant{Path: fmt.Sprintf("/teams/team%d", i), Access: ReadWrite, Identity: user(fmt.Sprint("user", i%size.users))}
			all = append(all, g)
			requests = append(requests, &wire.GetData{Path: g.Path + "/config/database"})
			ids = append(ids, []wire.ID{{Scheme: "ip", ID: "192.0.2.1"}, {Scheme: "x509", ID: "CN=client"}, g.Identity})
		}
		table := NewTable(all)
		b.Run(fmt.Sprintf("grants=%d/users=%d", size.grants, size.users), func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i = (i + 1) % size.grants {
				if path, needed := Requirement(requests[i]); !table.Allows(ids[i], path, needed) {
					b.Fatal("refused")
				}
			}
		})
	}
}
