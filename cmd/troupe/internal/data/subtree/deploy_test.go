package subtree

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"troupe/bench/tests/servertest/inmemory"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/client"
)

var deployment = Options{Overwrite: true, Prune: true, AllOrNothing: true}

// files returns nodes without ACLs, each given as path=data.
func files(all ...string) (nodes []Node) {
	for _, one := range all {
		path, data, _ := strings.Cut(one, "=")
		nodes = append(nodes, Node{Path: path, Data: []byte(data)})
	}
	return nodes
}

// snapshot returns the data of a subtree's znodes, and the zxids after a given one at which they or their children were written.
func snapshot(t *testing.T, c *Conn, root string, after wire.Zxid) (data map[string]string, zxids map[wire.Zxid]bool) {
	t.Helper()
	data, zxids = make(map[string]string), make(map[wire.Zxid]bool)
	err := c.Walk(t.Context(), root, nil, func(n Node, s wire.Stat) error {
		data[n.Path], zxids[s.Mzxid], zxids[s.Pzxid] = string(n.Data), true, true
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	maps.DeleteFunc(zxids, func(z wire.Zxid, _ bool) bool { return z <= after })
	return data, zxids
}

func randomTree(random *rand.Rand, root string) (nodes []Node) {
	nodes = files(root + "=root")
	for i := 0; i < len(nodes); i++ {
		for _, name := range []string{"a", "a-b", "b", "é"} {
			if strings.Count(nodes[i].Path, "/") < 4 && random.IntN(2) == 0 {
				nodes = append(nodes, files(fmt.Sprintf("%s/%s=%d", nodes[i].Path, name, random.IntN(2)))...)
			}
		}
	}
	return nodes
}

func TestPrune_LeavesTheSourceAndTheEphemerals(t *testing.T) {
	setRunBytes(t, 500)
	atOnceAndInBatches(t, func(t *testing.T) {
		ctx, c := t.Context(), connect(t, server(t))
		for seed := range uint64(30) {
			random, root := rand.New(rand.NewPCG(seed, 0)), fmt.Sprint("/seed", seed)
			old, source, want := randomTree(random, root), randomTree(random, root), make(map[string]string)
			apply(t, c, append(files(root+"-neighbor"), old...), Options{})
			for _, n := range old {
				if random.IntN(8) > 0 {
					continue
				}
				want[must(c.conn.Create(ctx, n.Path+"/lock", nil, wire.OpenACL, wire.ModeEphemeral))] = ""
				for _, up := range old {
					if strings.HasPrefix(n.Path+"/", up.Path+"/") {
						want[up.Path] = string(up.Data)
					}
				}
			}
			for _, n := range source {
				want[n.Path] = string(n.Data)
			}
			reviewed, approved := must(newPlan(ctx, c, source, deployment)), deployment
			approved.Approved = must(ParseSavedPlan(strings.NewReader(planText(t, reviewed.Save(Origin{})))))
			result := apply(t, c, source, approved)
			got, zxids := snapshot(t, c, root, reviewed.Zxid)
			if !maps.Equal(got, want) || result.Deleted != reviewed.Count(Delete) || len(result.Conflicts) > 0 {
				t.Errorf("seed %d: %+v has left %v, want %v", seed, result, got, want)
			}
			if reviewed.IsAtomic() && len(zxids) > 1 || !reviewed.IsAtomic() && maxAtomicBytes > 0 {
				t.Errorf("seed %d: atomic = %t, with the transactions %v", seed, reviewed.IsAtomic(), zxids)
			}
			if again := must(newPlan(ctx, c, source, approved)); again.HasDrift() {
				t.Errorf("seed %d: the next plan is %q", seed, actions(again))
			}
			must(c.conn.Exists(ctx, root+"-neighbor", false))
		}
	})
}

func TestPrune_DeletesOnlyBelowWhatTheSourceLists(t *testing.T) {
	c := connect(t, server(t))
	apply(t, c, files("/a/x/old", "/a/other", "/b/y", "/c"), Options{})
	if got := actions(must(newPlan(t.Context(), c, files("/a/x", "/b/y"), deployment))); !slices.Equal(got, []string{"delete /a/x/old"}) {
		t.Errorf("plan = %q", got)
	}
	if got := actions(must(newPlan(t.Context(), c, files("/", "/b", "/b/y", "/c"), deployment))); len(got) != 4 || got[0] != "delete /a" {
		t.Errorf("plan = %q, want /a and its descendants, and nothing of /zookeeper", got)
	}
	for _, empty := range [][]Node{files("/a"), {{Path: "/a", IsBareDirectory: true}, {Path: "/a/x", IsBareDirectory: true}}} {
		if _, err := newPlan(t.Context(), c, empty, deployment); !errors.Is(err, errEmptySource) {
			t.Errorf("%+v: got %v, want a refusal", empty, err)
		}
	}
}

func TestDeployment_WritesNothingAfterAClientsWrite(t *testing.T) {
	set := func(path string) []wire.Request {
		return []wire.Request{&wire.SetData{Path: path, Data: []byte("client"), Version: -1}}
	}
	create := func(path string) *wire.Create {
		return &wire.Create{Kind: wire.OpCreate, Path: path, ACL: wire.OpenACL}
	}
	ctx, c := t.Context(), connect(t, server(t))
	for name, write := range map[string][]wire.Request{
		"sets a changed znode":     set("/a/changed"),
		"sets an identical znode":  set("/a/same"),
		"sets a pruned znode":      set("/a/old"),
		"creates a new znode":      {create("/a/new")},
		"creates below the pruned": {create("/a/old/child")},
		"replaces a pruned znode":  {&wire.Delete{Path: "/a/old", Version: -1}, create("/a/old")},
		"deletes an identical one": {&wire.Delete{Path: "/a/same", Version: -1}},
	} {
		for _, isTroupe := range []bool{true, false} { // without Troupe's operations, only ZooKeeper's are sent
			apply(t, c, files("/a=reset"), deployment)
			apply(t, c, files("/a", "/a/changed=1", "/a/same", "/a/old"), deployment)
			source := files("/a", "/a/changed=2", "/a/same", "/a/new=new")
			p, reviewed := must(newPlan(ctx, c, source, deployment)), deployment
			reviewed.Approved = p.Save(Origin{})
			p.PreservesVersions = isTroupe
			must(c.conn.Multi(ctx, write...))
			before := c.LastZxid()
			for _, result := range []Result{must(p.Apply(ctx)), apply(t, c, source, reviewed)} {
				if _, written := snapshot(t, c, "/a", before); !result.IsRefused || len(written) > 0 {
					t.Errorf("a client %s, Troupe = %t: got %+v and the transactions %v, want none", name, isTroupe, result, written)
				}
			}
		}
	}
}

func TestPlan_KeepsAConflictWhoseCauseHasVanished(t *testing.T) {
	ctx, c := t.Context(), connect(t, server(t))
	apply(t, c, files("/a"), Options{})
	created := open("/a", "")
	created.Reversal = &Reversal{WasCreated: true}
	deleted := open("/a/blocker", "old")
	deleted.Reversal = &Reversal{WasDeleted: true}
	for name, test := range map[string]struct {
		nodes   []Node
		options Options
		want    Action
	}{
		"the undo of a create": {nodes: []Node{created}, options: Options{Overwrite: true}, want: Conflict},
		"the undo of a delete": {nodes: []Node{deleted}, want: Conflict},
		"a deployment":         {nodes: files("/a", "/a/blocker=new", "/a/other"), options: deployment, want: Conflict},
		"a restore that skips": {nodes: []Node{open("/a/blocker", "old")}, want: Skip},
	} {
		must(c.conn.Create(ctx, "/a/blocker", nil, wire.OpenACL, wire.ModeEphemeral))
		first := must(newPlan(ctx, c, test.nodes, test.options))
		test.options.Approved = must(ParseSavedPlan(strings.NewReader(planText(t, first.Save(Origin{})))))
		must(c.conn.Do(ctx, &wire.Delete{Path: "/a/blocker", Version: -1}))
		second := must(newPlan(ctx, c, test.nodes, test.options))
		if first.Count(test.want) != 1 || second.Count(test.want) != 1 {
			t.Errorf("%s: the action %q is planned %d and then %d times, want once each", name, test.want, first.Count(test.want), second.Count(test.want))
		}
	}
}

func TestDeployment_ReportsALostReplyTruthfully(t *testing.T) {
	for _, isOverwritten := range []bool{false, true} {
		ctx, o := t.Context(), server(t)
		other := connect(t, o)
		apply(t, other, files("/a", "/a/big=old", "/a/old", "/a/same"), Options{})
		var armed atomic.Bool
		c := connect(t, cutting(o, func(socket net.Conn) {
			if armed.CompareAndSwap(true, false) {
				if _ = socket.Close(); isOverwritten {
					must(other.conn.Set(ctx, "/a/big", []byte("client"), -1))
				}
			}
		}))
		p := must(newPlan(ctx, c, files("/a", "/a/big="+strings.Repeat("x", 20<<10), "/a/new", "/a/same"), deployment))
		armed.Store(true)
		result, err := p.Apply(ctx)
		got, _ := snapshot(t, c, "/a", 0)
		_, hasOld := got["/a/old"]
		_, hasNew := got["/a/new"]
		isUnknown := isOverwritten && errors.Is(err, ErrOutcomeUnknown)
		if hasOld == hasNew || !isUnknown && (err != nil || result.IsRefused == hasNew) || isOverwritten != (got["/a/big"] == "client") {
			t.Errorf("overwritten = %t: got %+v, %v; the old znode exists: %t, the new one: %t", isOverwritten, result, err, hasOld, hasNew)
		}
	}
}

func TestKeepExisting_AcceptsAZnodeThatAppearsAfterPlanning(t *testing.T) {
	c := connect(t, server(t))
	p := must(newPlan(t.Context(), c, files("/a/x=default", "/a/y=default"), Options{KeepExisting: true}))
	apply(t, c, files("/a/x=client"), Options{})
	result := must(p.Apply(t.Context()))
	if got, _ := snapshot(t, c, "/a", 0); len(result.Conflicts) > 0 || got["/a/x"] != "client" || got["/a/y"] != "default" {
		t.Errorf("%+v has left %v", result, got)
	}
}

func TestPlan_IsAtomicUpToTheServersLimit(t *testing.T) {
	const limit = 20_000
	for _, lines := range [][]string{nil, {"keeper.features=none"}} { // an unpublished limit is probed
		o := client.Options{Servers: []string{inmemory.Start(t, zktest.Config(append(lines, fmt.Sprint("jute.maxbuffer=", limit))...)).Addr()}}
		apply(t, connect(t, o), files("/chroot"), Options{})
		o.Chroot = "/chroot"
		c, outcomes := connect(t, o), make(map[bool]bool)
		const sizes = 100
		for i := range sizes {
			if lines != nil && i%20 != 0 { // each refused probe costs a connection
				continue
			}
			root := fmt.Sprintf("/%03d", i)
			p := must(newPlan(t.Context(), c, files(root, root+"/a="+strings.Repeat("x", limit/2), root+"/b="+strings.Repeat("x", limit/2-250+i)), Options{}))
			result := must(p.Apply(t.Context()))
			if _, zxids := snapshot(t, c, root, p.Zxid); result.Created != 3 || p.IsAtomic() != (len(zxids) == 1) {
				t.Fatalf("%q, size %d: atomic = %t, but got %+v in %d transactions", lines, i, p.IsAtomic(), result, len(zxids))
			}
			outcomes[p.IsAtomic()] = true
		}
		if len(outcomes) != 2 {
			t.Errorf("%q: the plans are atomic: %v, so the sizes miss the limit", lines, outcomes)
		}
	}
}

func TestPlan_NodesWithoutAnACLFollowTheRuleForNewZnodes(t *testing.T) {
	atOnceAndInBatches(t, func(t *testing.T) {
		ctx, o := t.Context(), server(t)
		c, super := connect(t, o, "digest:operator:secret"), connect(t, o, "digest:super:test")
		createOnly := []wire.ACL{{Perms: wire.PermCreate | wire.PermRead, ID: wire.OpenACL[0].ID}}
		apply(t, super, []Node{{Path: "/a", ACL: createOnly}, open("/a/existing", "old")}, Options{})
		must(c.conn.Create(ctx, "/a/by-hand", nil, must(c.conn.ChildACL(ctx, "/a")), wire.ModePersistent))
		inherited := walk(t, super, "/a/by-hand")[0].ACL
		source := append(files("/a/dir/x", "/a/existing=new", "/a/existing/x", "/a/private/dir/x"), Node{Path: "/a/private", ACL: private})
		apply(t, c, source, Options{Overwrite: true, AllOrNothing: true})
		for path, want := range map[string][]wire.ACL{"/a": createOnly, "/a/dir": inherited, "/a/dir/x": inherited, "/a/existing": wire.OpenACL,
			"/a/existing/x": wire.OpenACL, "/a/private": private, "/a/private/dir": private, "/a/private/dir/x": private} {
			if got := walk(t, super, path)[0].ACL; !slices.Equal(got, want) {
				t.Errorf("%s has the ACL %v, want %v", path, got, want)
			}
		}
	})
}

func TestPrint_ShowsValuesOnlyInADiff(t *testing.T) {
	c := connect(t, server(t))
	apply(t, c, files("/a", "/a/binary=\x00", "/a/changed=kept\nsecret 1\n", "/a/old=secret 2\n"), Options{})
	print := func(diff bool) string {
		o, out := deployment, new(strings.Builder)
		o.Diff = diff
		must(newPlan(t.Context(), c, files("/a", "/a/binary=\xff", "/a/changed=kept\nsecret 3\x1b[2J\n", "/a/new=secret 4\n"), o)).Print(out)
		return out.String()
	}
	if plain := print(false); strings.Contains(plain, "secret") {
		t.Errorf("the plan has a value:\n%s", plain)
	}
	const want = "Binary values /a/binary and /a/binary differ\n" +
		"--- /a/changed\n+++ /a/changed\n@@ -1,2 +1,2 @@\n kept\n-secret 1\n+secret 3\\x1b[2J\n" +
		"--- /dev/null\n+++ /a/new\n@@ -0,0 +1 @@\n+secret 4\n" +
		"--- /a/old\n+++ /dev/null\n@@ -1 +0,0 @@\n-secret 2\n"
	if got := print(true); !strings.Contains(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
