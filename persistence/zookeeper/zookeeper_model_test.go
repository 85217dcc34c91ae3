package zookeeper

import (
	"bufio"
	"bytes"
	"fmt"
	"hash/adler32"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/wire"
	"troupe/wire/schema"
)

// apache is a model of what an Apache ZooKeeper server does with its tree, its log and its snapshots.
type apache struct {
	*testing.T
	rand    *rand.Rand
	dir     string // path of the directory version-2
	tree    *plainTree
	last    wire.Zxid
	now     int64
	log     *os.File
	old     bool           // write as ZooKeeper before 3.6 does: without digests and lists of removed ephemerals
	opened  int            // number of sessions opened so far
	as      wire.SessionID // the session of the multi in progress; 0: there is none
	digests map[wire.Zxid]uint64
	name    string            // begins the name of each znode
	charset *strings.Replacer // encodes a path for the digest
}

func newApache(t *testing.T, seed uint64, old bool) *apache {
	dir := filepath.Join(t.TempDir(), versionDir)
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	a := &apache{T: t, rand: rand.New(rand.NewPCG(seed, 0)), dir: dir, tree: newPlainTree(), old: old, now: 1_700_000_000_000,
		digests: make(map[wire.Zxid]uint64), name: "n", charset: strings.NewReplacer()}
	t.Cleanup(func() {
		if a.log != nil {
			_ = a.log.Close()
		}
	})
	return a
}

// restart simulates a server restart: the next transaction begins a new log file and, if requested, a new epoch.
func (a *apache) restart(epoch bool) {
	if a.log != nil {
		require.NoError(a, a.log.Close())
		a.log = nil
	}
	if epoch {
		a.last = wire.MakeZxid(a.last.Epoch()+1, 0)
	}
}

// append logs a transaction.
func (a *apache) append(kind wire.OpCode, session wire.SessionID, body []byte) {
	if a.log == nil {
		f, err := os.Create(filepath.Join(a.dir, fmt.Sprintf("log.%x", uint64(a.last))))
		require.NoError(a, err)
		_, err = f.WriteString(logMagic + "\x00\x00\x00\x02" + strings.Repeat("\x00", 8))
		require.NoError(a, err)
		a.log = f
	}
	_, err := a.log.Write(record(a.last, a.now, kind, session, body, a.old, a.digest()))
	require.NoError(a, err)
	a.digests[a.last] = a.digest()
}

// record encodes a transaction as logs contain it.
func record(z wire.Zxid, now int64, kind wire.OpCode, session wire.SessionID, body []byte, old bool, digest uint64) []byte {
	e := wire.NewEncoder(nil)
	e.Int64(int64(session))
	e.Int32(7)
	e.Int64(int64(z))
	e.Int64(now)
	e.Int32(int32(kind))
	b := append(e.Bytes(), body...)
	if !old {
		d := wire.NewEncoder(nil)
		d.Int32(digestVersion)
		d.Int64(int64(digest))
		b = append(b, d.Bytes()...)
	}
	e = wire.NewEncoder(nil)
	e.Int64(int64(adler32.Checksum(b)))
	e.Buffer(b)
	return append(e.Bytes(), recordEndMarker)
}

// digest computes the tree's digest from all its znodes.
func (a *apache) digest() uint64 { return digestInCharset(a.tree, a.charset) }

func digestOf(t *plainTree) uint64 { return digestInCharset(t, strings.NewReplacer()) }

func digestInCharset(t *plainTree, charset *strings.Replacer) uint64 {
	var d TreeDigest
	for path, z := range t.nodes {
		d.Add(charset.Replace(path), z)
	}
	return d.utf8
}

func acls(e *wire.Encoder, list []wire.ACL) {
	e.Int32(int32(len(list)))
	for _, a := range list {
		e.Int32(int32(a.Perms))
		e.String(a.ID.Scheme)
		e.String(a.ID.ID)
	}
}

func (a *apache) begin() {
	a.last++
	a.now += a.rand.Int64N(50)
}

// paths returns the sorted paths of all znodes for which the callback returns true.
func (a *apache) paths(fits func(path string, z *schema.Znode) bool) (list []string) {
	for path, z := range a.tree.nodes {
		if fits(path, z) {
			list = append(list, path)
		}
	}
	slices.Sort(list)
	return list
}

func (a *apache) pick(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return list[a.rand.IntN(len(list))]
}

func ordinary(path string) bool { return path != "/" && !strings.HasPrefix(path, "/zookeeper") }

// step executes a random request.
func (a *apache) step() {
	switch n := a.rand.IntN(20); {
	case n < 2 || len(a.tree.sessions) == 0:
		a.open()
	case n < 9:
		a.begin()
		a.append(a.create())
	case n < 12:
		a.delete()
	case n < 15:
		a.begin()
		a.append(a.set())
	case n < 16:
		a.setACL()
	case n < 18:
		a.multi()
	case n < 19:
		a.close()
	default:
		a.begin()
		a.append(wire.OpError, a.session(), []byte{0xff, 0xff, 0xff, 0x9b})
	}
}

func (a *apache) open() {
	a.begin()
	a.opened++
	const uptimeMillis = 360_000
	server := [...]uint64{1, 128, 255}[a.opened%3] // the ids of the last two look like a TTL
	id := wire.SessionID(server<<56 | uptimeMillis<<16 | uint64(a.opened))
	a.tree.OpenSession(id, 4000)
	a.append(wire.OpCreateSession, id, []byte{0, 0, 0x0f, 0xa0})
}

func (a *apache) session() wire.SessionID {
	if a.as != 0 {
		return a.as
	}
	all := slices.Sorted(maps.Keys(a.tree.sessions))
	return all[a.rand.IntN(len(all))]
}

func (a *apache) randomACL() []wire.ACL {
	if a.rand.IntN(2) == 0 {
		return wire.OpenACL
	}
	return []wire.ACL{{Perms: wire.Perm(1 + a.rand.IntN(31)), ID: wire.ID{Scheme: "digest", ID: fmt.Sprintf("user%d:x", a.rand.IntN(50))}}}
}

// create creates a znode, or sets its data if it exists.
func (a *apache) create() (wire.OpCode, wire.SessionID, []byte) {
	parent := a.pick(a.paths(func(p string, z *schema.Znode) bool {
		return (p == "/" || ordinary(p)) && z.Kind != wire.Ephemeral && strings.Count(p, "/") < 4
	}))
	path := strings.TrimSuffix(parent, "/") + fmt.Sprintf("/%s%d", a.name, a.rand.IntN(12))
	if a.tree.nodes[path] != nil {
		return a.set()
	}
	session, list := a.session(), a.randomACL()
	z := &schema.Znode{Data: []byte(strings.Repeat("x", a.rand.IntN(30))), ACL: &list, Czxid: a.last, Mzxid: a.last, Pzxid: a.last, Ctime: a.now, Mtime: a.now}
	kind := [...]wire.OpCode{wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL}[a.rand.IntN(4)]
	e := wire.NewEncoder(nil)
	e.String(path)
	e.Buffer(z.Data)
	acls(e, list)
	p := *a.tree.nodes[parent]
	p.ChildrenCreated, p.Pzxid = p.ChildrenCreated+1, a.last
	a.tree.nodes[parent] = &p
	switch kind {
	case wire.OpCreateContainer:
		z.Kind = wire.Container
		e.Int32(p.ChildrenCreated)
	case wire.OpCreateTTL:
		z.Kind, z.OwnerOrTTL = wire.TTL, 1+a.rand.Int64N(1e9)
		e.Int32(p.ChildrenCreated)
		e.Int64(z.OwnerOrTTL)
	default:
		if a.rand.IntN(2) == 0 {
			z.Kind, z.OwnerOrTTL = wire.Ephemeral, int64(session)
		}
		e.Bool(z.Kind == wire.Ephemeral)
		e.Int32(p.ChildrenCreated)
	}
	a.tree.Insert(path, z)
	return kind, session, e.Bytes()
}

func (a *apache) remove(path string) {
	a.tree.RemoveSubtree(path, func(string, *schema.Znode) {})
	parent, _ := wire.SplitPath(path)
	p := *a.tree.nodes[parent]
	p.Pzxid = a.last
	a.tree.nodes[parent] = &p
}

func (a *apache) leaf() string {
	return a.pick(a.paths(func(p string, _ *schema.Znode) bool {
		return ordinary(p) && len(a.paths(func(q string, _ *schema.Znode) bool { return strings.HasPrefix(q, p+"/") })) == 0
	}))
}

func (a *apache) delete() {
	path := a.leaf()
	if path == "" {
		return
	}
	a.begin()
	a.remove(path)
	e := wire.NewEncoder(nil)
	e.String(path)
	a.append(wire.OpDelete, a.session(), e.Bytes())
}

func (a *apache) set() (wire.OpCode, wire.SessionID, []byte) {
	path := a.pick(a.paths(func(p string, _ *schema.Znode) bool { return p == "/" || ordinary(p) }))
	z := *a.tree.nodes[path]
	z.Data, z.Version, z.Mzxid, z.Mtime = []byte(fmt.Sprint(a.last)), z.Version+1, a.last, a.now
	a.tree.nodes[path] = &z
	e := wire.NewEncoder(nil)
	e.String(path)
	e.Buffer(z.Data)
	e.Int32(z.Version)
	return wire.OpSetData, a.session(), e.Bytes()
}

func (a *apache) setACL() {
	a.begin()
	path, list := a.pick(a.paths(func(p string, _ *schema.Znode) bool { return ordinary(p) || p == "/" })), a.randomACL()
	z := *a.tree.nodes[path]
	z.ACL, z.Aversion = &list, z.Aversion+1
	a.tree.nodes[path] = &z
	e := wire.NewEncoder(nil)
	e.String(path)
	acls(e, list)
	e.Int32(z.Aversion)
	a.append(wire.OpSetACL, a.session(), e.Bytes())
}

// multi executes a multi, which may fail.
func (a *apache) multi() {
	a.begin()
	a.as = a.session()
	defer func() { a.as = 0 }()
	fails := a.rand.IntN(3) == 0
	e, n := wire.NewEncoder(nil), 1+a.rand.IntN(3)
	e.Int32(int32(n))
	for i := range n {
		kind, body := wire.OpError, []byte{0, 0, 0, 0}
		if !fails {
			kind, _, body = a.create()
		} else if i == 0 {
			kind, body = wire.OpDelete, []byte("\x00\x00\x00\x05/none")
		}
		e.Int32(int32(kind))
		e.Buffer(body)
	}
	if fails && n == 1 {
		e = wire.NewEncoder(nil)
		e.Int32(0)
	}
	a.append(wire.OpMulti, a.session(), e.Bytes())
}

func (a *apache) close() {
	a.begin()
	id := a.session()
	owned := a.tree.Ephemerals(id)
	for _, path := range owned {
		a.remove(path)
	}
	a.tree.CloseSession(id)
	e := wire.NewEncoder(nil)
	if !a.old {
		e.Strings(owned)
	}
	a.append(wire.OpCloseSession, id, e.Bytes())
}

// snapshot writes a fuzzy snapshot as ZooKeeper does. Between two znodes, it executes up to the given number of random
// requests.
func (a *apache) snapshot(busy int) string {
	name := filepath.Join(a.dir, fmt.Sprintf("snapshot.%x", uint64(a.last)))
	f, err := os.Create(name)
	require.NoError(a, err)
	defer f.Close()
	w := &juteWriter{sum: adler32.New()}
	w.out = bufio.NewWriter(&summed{f, w.sum})
	w.text(snapshotMagic + "\x00\x00\x00\x02" + strings.Repeat("\xff", 8))
	w.int32(int32(len(a.tree.sessions)))
	for id, timeout := range a.tree.sessions {
		w.int64(int64(id))
		w.int32(timeout)
	}
	numbers := w.acls(func(yield func(string, *schema.Znode) bool) {
		for path, z := range a.tree.nodes {
			if !yield(path, z) {
				return
			}
		}
	})
	a.visit(w, "/", numbers, busy)
	w.string(treeEndMarker)
	w.writeChecksum()
	if !a.old {
		w.int64(int64(a.last))
		w.int32(digestVersion)
		w.int64(int64(a.digest()))
		w.writeChecksum()
		w.int64(int64(a.last))
		w.writeChecksum()
	}
	require.NoError(a, w.err)
	require.NoError(a, w.out.Flush())
	return name
}

// visit writes a znode, and then each of its children that still exists when its turn comes.
func (a *apache) visit(w *juteWriter, path string, acls map[*[]wire.ACL]int64, busy int) {
	z := a.tree.nodes[path]
	if z == nil {
		return
	}
	number, known := acls[z.ACL]
	if !known {
		number = 1_000_000 // the ACL table was already written, and lacks this ACL
	}
	w.node(path, z, number, ownerOf(z))
	below := strings.TrimSuffix(path, "/") + "/"
	children := a.paths(func(p string, _ *schema.Znode) bool {
		return p != "/" && strings.HasPrefix(p, below) && !strings.Contains(p[len(below):], "/")
	})
	a.rand.Shuffle(len(children), func(i, j int) { children[i], children[j] = children[j], children[i] })
	for _, child := range children {
		for range a.rand.IntN(busy + 1) {
			a.step()
		}
		a.visit(w, child, acls, busy)
	}
}

type summed struct {
	f   *os.File
	sum interface{ Write([]byte) (int, error) }
}

func (s *summed) Write(b []byte) (int, error) {
	if _, err := s.sum.Write(b); err != nil {
		return 0, err
	}
	return s.f.Write(b)
}

// load loads the server's files.
func (a *apache) load() (*plainTree, *LoadResult, error) {
	f, err := FindFiles(filepath.Dir(a.dir), "")
	if err != nil || f == nil {
		return nil, nil, err
	}
	var tree *plainTree
	l, err := f.Load(func() Tree { tree = newPlainTree(); return tree }, func(Progress) {})
	return tree, l, err
}

// sameTree compares a loaded tree with the model server's. With logs from before ZooKeeper 3.6 it tolerates a lost
// pzxid: they do not list a closed session's ephemerals, and if the snapshot lacks those too, ZooKeeper itself loses
// the parent's pzxid.
func sameTree(t *testing.T, got, want *plainTree, old bool) {
	t.Helper()
	for path, w := range want.nodes {
		g := got.nodes[path]
		if g == nil {
			t.Errorf("znode %s is missing", path)
			continue
		}
		if !bytes.Equal(g.Data, w.Data) || !slices.Equal(*g.ACL, *w.ACL) {
			t.Errorf("%s: %q %v, want %q %v", path, g.Data, *g.ACL, w.Data, *w.ACL)
		}
		a, b := *g, *w
		a.Data, a.ACL, b.Data, b.ACL = nil, nil, nil, nil
		if old {
			a.Pzxid = min(a.Pzxid, b.Pzxid)
			b.Pzxid = a.Pzxid
		}
		if fmt.Sprint(a) != fmt.Sprint(b) {
			t.Errorf("%s: %+v, want %+v", path, a, b)
		}
	}
	for path := range got.nodes {
		if want.nodes[path] == nil {
			t.Errorf("%s should not be there", path)
		}
	}
	if !maps.Equal(got.sessions, want.sessions) {
		t.Errorf("sessions = %v, want %v", got.sessions, want.sessions)
	}
}
