package subtree

import (
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"troupe/bench/tests/servertest/inmemory"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/client"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// superLine makes super:test the super user.
const superLine = "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU="

func server(t *testing.T) client.Options {
	return client.Options{Servers: []string{inmemory.Start(t, zktest.Config("extendedTypesEnabled=true", superLine)).Addr()}}
}

func connect(t *testing.T, o client.Options, auth ...string) *Conn {
	c := must(Dial(t.Context(), o, auth))
	t.Cleanup(c.Close)
	return c
}

func walk(t *testing.T, c *Conn, root string) (all []Node) {
	t.Helper()
	if err := c.Walk(t.Context(), root, nil, func(n Node, _ wire.Stat) error { all = append(all, n); return nil }); err != nil {
		t.Fatal(err)
	}
	return all
}

func newPlan(ctx context.Context, c *Conn, nodes []Node, o Options) (*Plan, error) {
	return NewPlan(ctx, c, NodesOf(slices.Clone(nodes)), o)
}

func apply(t *testing.T, c *Conn, nodes []Node, o Options) Result {
	t.Helper()
	return must(must(newPlan(t.Context(), c, nodes, o)).Apply(t.Context()))
}

func open(path, data string) Node { return Node{Path: path, Data: []byte(data), ACL: wire.OpenACL} }

var private = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "app:aGFzaA=="}}}

// sample has more znodes than fit one multi, in the order of Walk.
func sample() []Node {
	nodes := []Node{{Path: "/app", Data: []byte("top"), ACL: private, Version: 4, Aversion: 1, NextSequence: 900}}
	for i := range 300 {
		dir := fmt.Sprintf("/app/d%03d", i)
		nodes = append(nodes, Node{Path: dir, ACL: wire.OpenACL, Kind: wire.Container, NextSequence: 7}, open(dir+"/x", dir))
	}
	return append(nodes, Node{Path: "/app/ttl", Data: []byte{}, ACL: wire.ReadACL, Kind: wire.TTL, TTL: 3600000})
}

// withoutAversions clears the ACL versions of nodes, which change when a staging ACL is replaced.
func withoutAversions(nodes []Node) []Node {
	for i := range nodes {
		nodes[i].Aversion = 0
	}
	return nodes
}

func TestApply_CopiesDataACLsKindsAndCounters(t *testing.T) { atOnceAndInBatches(t, testCopy) }

func testCopy(t *testing.T) {
	for _, auth := range [][]string{nil, {"digest:operator:secret"}} {
		o := server(t)
		if got := apply(t, connect(t, o, auth...), sample(), Options{ExactSequenceCounters: true}); got.Created != len(sample()) || len(got.Conflicts) > 0 {
			t.Errorf("as %v: result = %+v, want %d created", auth, got, len(sample()))
		}
		super := connect(t, o, "digest:super:test")
		if got, want := withoutAversions(walk(t, super, "/app")), withoutAversions(sample()); !reflect.DeepEqual(got, want) {
			t.Errorf("as %v: got %d znodes from %+v, want %d from %+v", auth, len(got), got[:3], len(want), want[:3])
		}
		if p := must(newPlan(t.Context(), super, sample(), Options{Overwrite: true})); !p.Empty() || p.UnchangedCount != len(sample()) {
			t.Errorf("second plan = %v, want an empty one", actions(p))
		}
		if err := connect(t, o).Walk(t.Context(), "/", nil, func(Node, wire.Stat) error { return nil }); !errors.Is(err, wire.NoAuth) {
			t.Errorf("walk without permission: got %v, want NoAuth", err)
		}
	}
}

func TestApply_AloneAnnouncesAWrite(t *testing.T) {
	o, isAnnounced := server(t), false
	o.OnWrite = func() { isAnnounced = true }
	p := must(newPlan(t.Context(), connect(t, o), []Node{open("/app", "wanted")}, Options{}))
	if isAnnounced {
		t.Error("planning has announced a write")
	}
	must(p.Apply(t.Context()))
	if !isAnnounced {
		t.Error("applying has announced no write")
	}
}

func TestApply_DoesNotOverwriteClientWritesMadeAfterPlanning(t *testing.T) {
	atOnceAndInBatches(t, testClientWrites)
}

func testClientWrites(t *testing.T) {
	for _, canRaise := range []bool{true, false} {
		ctx, c := t.Context(), connect(t, server(t))
		apply(t, c, []Node{open("/a/set", "old"), open("/a/recreated", "old"), open("/a/acl", "wanted"), open("/a/deleted", "wanted"),
			open("/a/plain", "old")}, Options{})
		p := must(newPlan(ctx, c, []Node{open("/a/set", "wanted"), open("/a/recreated", "wanted"), {Path: "/a/acl", Data: []byte("wanted"), ACL: wire.ReadACL},
			open("/a/deleted/x/y", "wanted"), open("/a/plain", "wanted"), open("/a/created", "wanted"), open("/a/created/x", "wanted")},
			Options{Overwrite: true}))
		p.PreservesVersions = canRaise // without it, only ZooKeeper's operations are sent
		must(c.conn.Multi(ctx, &wire.SetData{Path: "/a/set", Data: []byte("client"), Version: -1}, &wire.Delete{Path: "/a/deleted", Version: -1},
			&wire.Delete{Path: "/a/recreated", Version: -1}, &wire.Delete{Path: "/a/acl", Version: -1}))
		for _, path := range []string{"/a/recreated", "/a/acl", "/a/created"} {
			must(c.conn.Create(ctx, path, []byte("client"), wire.OpenACL, wire.ModePersistent))
		}
		want := Result{Created: 1, Overwritten: 1, Conflicts: []string{"/a/acl", "/a/created", "/a/deleted/x", "/a/deleted/x/y", "/a/recreated", "/a/set"}}
		if got := must(p.Apply(ctx)); !reflect.DeepEqual(got, want) {
			t.Errorf("result = %+v, want %+v", got, want)
		}
		for _, n := range walk(t, c, "/a")[1:] {
			if ours := n.Path == "/a/plain" || n.Path == "/a/created/x"; ours != (string(n.Data) == "wanted") || !slices.Equal(n.ACL, wire.OpenACL) {
				t.Errorf("%s has %q and %v, want the plan's data: %t", n.Path, n.Data, n.ACL, ours)
			}
		}
	}
}

// cutConn is a connection that calls cut after each large write, that is, after each multi of a plan.
type cutConn struct {
	net.Conn
	cut func(net.Conn)
}

func (c cutConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if len(b) > 16<<10 {
		c.cut(c.Conn)
	}
	return n, err
}

func cutting(o client.Options, cut func(net.Conn)) client.Options {
	o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return cutConn{c, cut}, err
	}
	return o
}

// applyInBatches makes every plan too large for one request.
func applyInBatches(t *testing.T) {
	old := maxAtomicBytes
	maxAtomicBytes = 0
	t.Cleanup(func() { maxAtomicBytes = old })
}

func atOnceAndInBatches(t *testing.T, test func(*testing.T)) {
	t.Run("at once", test)
	t.Run("in batches", func(t *testing.T) {
		applyInBatches(t)
		test(t)
	})
}

func TestApply_SurvivesLostRepliesAndCanBeRerun(t *testing.T) { atOnceAndInBatches(t, testLostReplies) }

func testLostReplies(t *testing.T) {
	for _, abort := range []bool{false, true} {
		o := server(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var armed atomic.Bool
		c := connect(t, cutting(o, func(socket net.Conn) {
			if armed.CompareAndSwap(true, false) {
				if _ = socket.Close(); abort {
					cancel()
				}
			}
		}), "digest:operator:secret")
		p := must(newPlan(ctx, c, sample(), Options{ExactSequenceCounters: true}))
		armed.Store(true)
		got, err := p.Apply(ctx)
		if (err != nil) != abort || len(got.Conflicts) > 0 || !abort && got.Created != len(sample()) {
			t.Fatalf("abort = %t: got %+v, %v", abort, got, err)
		}
		if abort {
			if p.IsAtomic() { // fence the request, whose late commit would be a conflict on a znode that the operator cannot read
				must(0, c.reconnect(t.Context()))
			}
			apply(t, connect(t, o, "digest:operator:secret"), sample(), Options{ExactSequenceCounters: true})
		}
		if got := withoutAversions(walk(t, connect(t, o, "digest:super:test"), "/app")); !reflect.DeepEqual(got, withoutAversions(sample())) {
			t.Errorf("abort = %t: got %d znodes from %+v, want the sample", abort, len(got), got[0])
		}
	}
}

// The last multi of an interrupted run can be committed after the rerun has made its plan.
func TestApply_FinishesZnodesThatAnInterruptedRunCreatesLate(t *testing.T) {
	applyInBatches(t)
	ctx, o := t.Context(), server(t)
	plan := func() *Plan {
		return must(newPlan(ctx, connect(t, o, "digest:operator:secret"), sample(), Options{ExactSequenceCounters: true}))
	}
	interrupted, rerun := &applier{Plan: plan(), operator: wire.ID{Scheme: "auth"}}, plan()
	late := slices.Collect(interrupted.multis(&interrupted.writes))[0]
	must(interrupted.send(ctx, late))

	want := Result{Created: len(sample()) - len(late)}
	if got := must(rerun.Apply(ctx)); !reflect.DeepEqual(got, want) {
		t.Errorf("got %d created and %d conflicts, want %+v", got.Created, len(got.Conflicts), want)
	}
	if got := withoutAversions(walk(t, connect(t, o, "digest:super:test"), "/app")); !reflect.DeepEqual(got, withoutAversions(sample())) {
		t.Errorf("got %d znodes from %+v, want the sample", len(got), got[0])
	}
}

func TestBatch_CreatesContainerZnodeAndFirstChildInOneMulti(t *testing.T) {
	c := connect(t, server(t))
	a := &applier{Plan: must(newPlan(t.Context(), c, sample(), Options{}))}
	for steps := range a.multis(&a.writes) {
		if last := steps[len(steps)-1]; last.Kind == wire.Container {
			t.Errorf("a batch ends with the container %s", last.Path)
		}
	}
}

func TestNewPlan_RefusesReservedPaths(t *testing.T) {
	c := connect(t, server(t))
	for _, path := range []string{"/zookeeper", "/zookeeper/quota/a", "/keeper/api_version", "/a//b"} {
		if _, err := newPlan(t.Context(), c, []Node{open(path, "")}, Options{}); err == nil {
			t.Errorf("%s: got a plan, want an error", path)
		}
	}
}

func TestApply_WritesTheLargestDataThatAServerAccepts(t *testing.T) {
	for _, chroot := range []string{"", "/chroot"} {
		o := server(t)
		apply(t, connect(t, o), []Node{open("/chroot", "")}, Options{})
		o.Chroot = chroot
		c := connect(t, o)
		largest := func(fill string, version int32, excess int) []Node {
			const path = "/box/large"
			n := open(path, strings.Repeat(fill, defaultMaxRequest-setDataOverhead-len(chroot+path)+excess))
			n.Version = version
			return []Node{{Path: "/box", ACL: wire.OpenACL, Kind: wire.Container, NextSequence: 5}, n, open("/box/small", "x")}
		}
		if _, err := newPlan(t.Context(), c, largest("a", 0, 1), Options{}); err == nil || !strings.Contains(err.Error(), "jute.maxbuffer") {
			t.Errorf("chroot %q: plan with one byte too many: got %v, want a refusal", chroot, err)
		}
		for _, want := range [][]Node{largest("a", 3, 0), largest("b", 9, 0)} {
			result := apply(t, c, want, Options{ExactSequenceCounters: true, Overwrite: true})
			if got := walk(t, c, "/box"); !reflect.DeepEqual(got, want) || len(result.Conflicts) > 0 {
				t.Errorf("chroot %q: result = %+v, with %d bytes at version %d; want %d bytes at version %d",
					chroot, result, len(got[1].Data), got[1].Version, len(want[1].Data), want[1].Version)
			}
		}
	}
}

func TestApply_RerunWithUnchangedSinceFillsOnlyItsOwnEmptyZnode(t *testing.T) {
	ctx, c := t.Context(), connect(t, server(t))
	var nodes []Node
	for _, path := range []string{"/emptied", "/ours", "/theirs"} {
		nodes = append(nodes, Node{Path: path, Data: make([]byte, defaultMaxRequest-100), ACL: wire.OpenACL, Version: 1, Aversion: 1})
	}
	apply(t, c, []Node{open("/earlier", "")}, Options{}) // makes the plan's zxid nonzero
	interrupted := &applier{Plan: must(newPlan(ctx, c, nodes, Options{}))}
	for _, s := range slices.Concat(slices.Collect(interrupted.multis(&interrupted.writes))...)[:2] {
		create, _ := interrupted.requests(s)
		must(c.conn.Multi(ctx, create...))
	}
	must(c.conn.Do(ctx, &wire.SetData{Path: "/emptied", Version: -1}))
	must(c.conn.Create(ctx, "/theirs", nil, wire.OpenACL, wire.ModePersistent))

	apply(t, c, nodes, Options{Overwrite: true, UnchangedSince: interrupted.Zxid})
	for path, want := range map[string]int{"/emptied": 0, "/ours": len(nodes[1].Data), "/theirs": 0} {
		if got := len(walk(t, c, path)[0].Data); got != want {
			t.Errorf("%s has %d bytes, want %d", path, got, want)
		}
	}
}
