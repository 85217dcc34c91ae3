//go:build integration

package grants_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// universe has the paths of the property, parents first. The names are prefixes of each other.
var universe = func() []string {
	paths := []string{"/"}
	for i := 0; strings.Count(paths[i], "/") < 3; i++ {
		for _, name := range []string{"a", "ab", "a0000000000"} {
			paths = append(paths, path.Join(paths[i], name))
		}
	}
	return paths
}()

var malformedPaths = []string{"", "a", "//a", "/a/", "/a/../ab", "/a/./a", "/a//a", "/zookeeper", "/zookeeper/quota"}

func isWithin(path, root string) bool { return path == root || strings.HasPrefix(path, root+"/") }

// scenario has one client's grants. It knows nothing of how the server decides.
type scenario struct {
	*rand.Rand
	access map[string]string // by path
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func (s scenario) isGranted(path, access string) bool {
	for root, has := range s.access {
		if isWithin(path, root) && strings.HasPrefix(has, access) {
			return true
		}
	}
	return false
}

func (s scenario) isAncestor(path string) bool {
	for root := range s.access {
		if !s.isGranted(path, "r") && (path == "/" || isWithin(root, path)) {
			return true
		}
	}
	return false
}

func (s scenario) isForeign(path string) bool { return !s.isGranted(path, "r") && !s.isAncestor(path) }

func (s scenario) path() string {
	if s.IntN(20) == 0 {
		return pick(s.Rand, malformedPaths...)
	}
	if p := pick(s.Rand, universe...); !s.isForeign(p) {
		return p
	}
	return pick(s.Rand, universe...)
}

func (s scenario) paths() []string { return []string{s.path(), s.path(), s.path()} }

func (s scenario) acl() []wire.ACL {
	return pick(s.Rand, wire.OpenACL, wire.OpenACL, wire.OpenACL, wire.ReadACL, []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}})
}

// multiPart returns an operation that a multi may have.
func (s scenario) multiPart() wire.Request {
	p := s.path()
	return pick[wire.Request](s.Rand, s.write(), s.write(), s.write(), &wire.Check{Path: p, Version: -1},
		&wire.RaiseVersions{Path: p, Version: 5}, &wire.SetACL{Path: p, ACL: s.acl(), Version: -1, InMulti: true})
}

func (s scenario) write() wire.Request {
	p, data := s.path(), []byte(fmt.Sprint(s.IntN(100)))
	mode := pick(s.Rand, wire.ModePersistent, wire.ModePersistent, wire.ModePersistentSequential, wire.ModeEphemeral, wire.ModeEphemeralSequential)
	return pick[wire.Request](s.Rand,
		&wire.Create{Kind: wire.OpCreate, Path: p, Data: data, ACL: s.acl(), Mode: mode},
		&wire.Create{Kind: wire.OpCreate2, Path: p, Data: data, ACL: s.acl(), Mode: mode},
		&wire.Create{Kind: wire.OpCreateIfNotExists, Path: p, Data: data, ACL: s.acl()},
		&wire.Create{Kind: wire.OpCreateContainer, Path: p, ACL: s.acl(), Mode: wire.ModeContainer},
		&wire.Create{Kind: wire.OpCreateTTL, Path: p, ACL: s.acl(), Mode: pick(s.Rand, wire.ModeTTL, wire.ModeTTLSequential), TTL: 1 << 30},
		&wire.SetData{Path: p, Data: data, Version: -1},
		&wire.Delete{Path: p, Version: -1},
		&wire.TryRemove{Path: p, Version: -1},
		&wire.RemoveRecursive{Path: p, Limit: 100},
		&wire.CheckNotExists{Path: p, Version: -1},
		&wire.CheckStat{Path: p, Version: -1})
}

// multiReadPart returns an operation that Keeper's multiRead may have.
func (s scenario) multiReadPart() wire.Request {
	p, watch := s.path(), s.IntN(2) == 0
	return pick[wire.Request](s.Rand, &wire.GetData{Path: p, Watch: watch}, &wire.GetChildren{Path: p, Watch: watch}, &wire.Exists{Path: p, Watch: watch},
		&wire.GetChildren{Path: p, WithStat: true}, &wire.ListChildren{Path: p, Watch: watch}, &wire.ListChildren{Path: p, More: true, Data: true})
}

func (s scenario) request() wire.Request {
	p := s.path()
	return pick[wire.Request](s.Rand, s.write(), s.write(), s.write(), s.write(), s.multiReadPart(), s.multiReadPart(), s.multiReadPart(),
		&wire.Multi{Ops: []wire.Request{s.multiPart(), s.multiPart()}},
		&wire.Multi{Ops: []wire.Request{s.multiPart()}},
		&wire.MultiRead{Ops: []wire.Request{&wire.GetData{Path: p}, &wire.GetChildren{Path: s.path()}}},
		&wire.SetACL{Path: p, ACL: s.acl(), Version: -1},
		&wire.GetACL{Path: p}, &wire.GetNodeKind{Path: p}, &wire.GetAllChildrenNumber{Path: p}, &wire.ListRecursive{Path: p, Limit: 100},
		&wire.GetEphemerals{Prefix: p}, &wire.Sync{Path: p}, &wire.WhoAmI{}, &wire.Reconfig{Leaving: "1", ConfigID: -1},
		&wire.AddWatch{Path: p, Mode: pick(s.Rand, wire.WatchPersistent, wire.WatchPersistentRecursive)},
		&wire.Watches{Kind: pick(s.Rand, wire.OpCheckWatches, wire.OpRemoveWatches), Path: p, Type: wire.WatcherAny},
		&wire.SetWatches{Kind: pick(s.Rand, wire.OpSetWatches, wire.OpSetWatches2), Relative: pick[wire.Zxid](s.Rand, 0, 1<<62),
			Data: s.paths(), Exist: s.paths(), Child: s.paths(), Persistent: []string{p}})
}

// world is a server with one client under test, and all that the client has seen.
type world struct {
	*site
	conn *client.Conn
	mu   sync.Mutex
	seen []string
}

func (w *world) see(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen = append(w.seen, text)
}

// begin gives the client its grants, an empty tree and a new session.
func (w *world) begin(s scenario) {
	var lines []string
	for root, access := range s.access {
		lines = append(lines, root+" "+access+" sasl:app")
	}
	if w.conn != nil {
		require.NoError(w.t, w.conn.Close(w.t.Context()))
	}
	w.setGrants(lines...)
	_, err := w.super.Features(w.t.Context())
	require.NoError(w.t, err)
	names, _, err := w.super.Children(w.t.Context(), "/", false)
	require.NoError(w.t, err)
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == "zookeeper" }) {
		w.administer(&wire.RemoveRecursive{Path: "/" + name, Limit: 1 << 20})
	}
	o := options(w.Addr, "app")
	o.OnEvent = func(e wire.WatchEvent) { w.see(fmt.Sprint("event ", e.Type, " ", e.Path)) }
	w.conn, w.seen = clienttest.Dial(w.t, o), nil
}

// administer sends a request of the super user, which may well fail.
func (w *world) administer(q wire.Request) {
	_, err := w.super.Do(w.t.Context(), q)
	if _, isAnswer := errors.AsType[wire.ErrorCode](err); err != nil && !isAnswer {
		w.t.Fatal(err)
	}
}

var (
	// varying are the fields that differ between any two servers.
	varying = regexp.MustCompile(`"(.zxid|.time|EphemeralOwner)":("[^"]*"|-?\d+)`)
	// childCounts are those by which an ancestor's Stat may show foreign znodes.
	childCounts = regexp.MustCompile(`"(Cversion|NumChildren)":\d+`)
)

// send sends the client's request, and records and returns the reply.
func (w *world) send(s scenario, q wire.Request) (text string) {
	reply, err := w.conn.Do(w.t.Context(), q)
	var body wire.Body
	if err == nil {
		body, err = reply.Body()
	}
	if _, isAnswer := errors.AsType[wire.ErrorCode](err); err != nil && !isAnswer {
		w.t.Fatalf("%v %+v: %v", q.Op(), q, err)
	}
	encoded, encodeErr := json.Marshal(body)
	require.NoError(w.t, encodeErr)
	text = fmt.Sprint(err, " ", varying.ReplaceAllString(string(encoded), ""))
	wire.WithPaths(q, func(path string) string {
		if s.isAncestor(path) {
			text = childCounts.ReplaceAllString(text, "")
		}
		return path
	})
	sorted := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("[],", r) })
	slices.Sort(sorted) // children have no order
	request, encodeErr := json.Marshal(q)
	require.NoError(w.t, encodeErr)
	w.see(fmt.Sprintf("%v %s: %q", q.Op(), request, sorted))
	return text
}

// outside describes the znodes that the client may not write, apart from the ancestors that it may create.
func (w *world) outside(s scenario) (all []string) {
	paths, err := w.super.ListRecursive(w.t.Context(), "/", 1<<20)
	require.NoError(w.t, err)
	for _, p := range append(paths, "/") {
		data, stat, err := w.super.Get(w.t.Context(), p, false)
		require.NoError(w.t, err)
		isPlainAncestor := len(data) == 0 && stat.Version+stat.Aversion == 0 && stat.EphemeralOwner == 0 &&
			slices.ContainsFunc(universe, func(below string) bool { return isWithin(below, p) && s.isGranted(below, "rw") })
		if !s.isGranted(p, "rw") && !isPlainAncestor {
			all = append(all, fmt.Sprintf("%s %q %v %v %d", p, data, stat.Czxid, stat.Mzxid, stat.Aversion))
		}
	}
	slices.Sort(all)
	return all
}

// TestOutsider_SeesAndChangesNothingOutsideItsGrants sends the same random requests to two servers. One has only the client's
// znodes. The other also has foreign ones, which keep changing. The client must not be able to tell them apart.
func TestOutsider_SeesAndChangesNothingOutsideItsGrants(t *testing.T) {
	t.Parallel()
	alone, shared := &world{site: newFiles(t).start()}, &world{site: newFiles(t).start()}
	succeeded := make(map[wire.OpCode]bool)
	for seed := range uint64(servertest.Rounds(8, 16)) {
		s := scenario{Rand: rand.New(rand.NewPCG(seed, 0)), access: make(map[string]string)}
		for range seed % 4 {
			s.access[pick(s.Rand, universe[1:13]...)] = pick(s.Rand, "rw", "rw", "r")
		}
		both := func(do func(*world)) { do(alone); do(shared) }
		both(func(w *world) { w.begin(s) })
		changeForeign := func(p string) {
			q := pick[wire.Request](s.Rand, &wire.Create{Path: p, Data: []byte("foreign"), ACL: s.acl()}, &wire.SetData{Path: p, Data: []byte("changed"), Version: -1},
				&wire.Create{Path: p, Data: []byte("foreign"), ACL: wire.OpenACL}, &wire.Delete{Path: p, Version: -1})
			if s.isForeign(p) && p != "/" {
				shared.administer(q)
			}
		}
		for _, p := range universe[1:] {
			if !s.isForeign(p) && s.IntN(4) > 0 {
				both(func(w *world) { w.administer(&wire.Create{Path: p, ACL: wire.OpenACL}) })
			}
			changeForeign(p)
			changeForeign(p)
		}
		const rounds, requests = 8, 40
		for round := range rounds {
			isKeeperClient := round > 0 // the multiRead differs
			if round == 1 {
				both(func(w *world) { w.send(s, &wire.GetData{Path: wire.FeaturesPath}) })
			}
			before := shared.outside(s)
			for range requests {
				q := s.request()
				if _, isMulti := q.(*wire.Multi); !isKeeperClient && (isMulti || q.Op().OfKeeper()) {
					continue
				}
				if isKeeperClient && q.Op() == wire.OpMultiRead {
					q = &wire.MultiRead{Ops: []wire.Request{s.multiReadPart(), s.multiReadPart()}}
				}
				alone.send(s, q)
				if strings.HasPrefix(shared.send(s, q), "<nil>") {
					succeeded[q.Op()] = true
				}
			}
			if after := shared.outside(s); !slices.Equal(after, before) {
				t.Fatalf("seed %d, grants %v: the client has changed\n%q to\n%q", seed, s.access, before, after)
			}
			for _, p := range universe {
				changeForeign(p)
				if s.isGranted(p, "r") && s.IntN(4) == 0 {
					both(func(w *world) { w.administer(&wire.SetData{Path: p, Data: []byte("own"), Version: -1}) })
				}
			}
			both(func(w *world) { w.send(s, &wire.Sync{Path: "/"}) })
			for i := range max(len(alone.seen), len(shared.seen)) {
				if i >= min(len(alone.seen), len(shared.seen)) || alone.seen[i] != shared.seen[i] {
					t.Fatalf("seed %d, grants %v: alone the client sees\n%q, beside other teams\n%q", seed, s.access, alone.seen[i:][:min(2, len(alone.seen)-i)],
						shared.seen[i:][:min(2, len(shared.seen)-i)])
				}
			}
		}
	}
	if len(succeeded) < 25 {
		t.Errorf("only %d kinds of request have ever succeeded, want at least 25: %v", len(succeeded), succeeded)
	}
}
