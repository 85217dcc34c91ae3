//go:build integration

package backupcmd

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treeedit"
)

// modelTree has the znodes of a subtree, by path.
type modelTree map[string]leafState

func (m modelTree) hasChild(path string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(m)), func(other string) bool { return strings.HasPrefix(other, path+"/") })
}

// apply makes an edit as ZooKeeper would, and reports whether it succeeds.
func (m modelTree) apply(e leafEdit) bool {
	z := m[e.path]
	parent, _ := wire.SplitPath(e.path)
	switch {
	case e.kind == editCreate && !z.exists && m[parent].exists:
		m[e.path] = leafState{exists: true, data: e.data, perms: e.perms}
	case e.kind == editData && z.exists:
		m[e.path] = leafState{exists: true, data: e.data, perms: z.perms}
	case e.kind == editACL && z.exists:
		m[e.path] = leafState{exists: true, data: z.data, perms: e.perms}
	case e.kind == editDelete && z.exists && !m.hasChild(e.path):
		delete(m, e.path)
	default:
		return false
	}
	return true
}

func (e leafEdit) inMulti() wire.Request {
	return []wire.Request{
		editCreate: &wire.Create{Kind: wire.OpCreate, Path: e.path, Data: []byte(e.data), ACL: aclWith(e.perms)},
		editData:   &wire.SetData{Path: e.path, Data: []byte(e.data), Version: -1},
		editACL:    &wire.SetACL{Path: e.path, ACL: aclWith(e.perms), Version: -1, InMulti: true},
		editDelete: &wire.Delete{Path: e.path, Version: -1},
	}[e.kind]
}

// undoRun writes one subtree of a server, and keeps two models of it.
type undoRun struct {
	*rand.Rand
	t     *testing.T
	ctx   context.Context
	paths []string // parents first

	actual  modelTree
	without modelTree       // the change has never happened
	touched map[string]bool // by the change
	// disputed has the znodes that the change has touched and that another client has written since, and those whose later
	// creation or deletion was possible only because of the change.
	disputed map[string]bool
	versions map[string]int32 // the highest that each path has had
	values   int
}

// randomEdit returns an edit that succeeds, with a value that no other edit has.
func (u *undoRun) randomEdit() leafEdit {
	for {
		u.values++
		e := leafEdit{path: u.paths[u.IntN(len(u.paths))], kind: u.IntN(editKinds), data: fmt.Sprint("v", u.values), perms: wire.PermAll}
		if e.kind == editACL { // the other permissions do not concern the super user
			e.perms = wire.PermAdmin | wire.Perm(u.IntN(16))
		}
		if u.actual.apply(e) {
			return e
		}
	}
}

// write sends edits as one request.
func (u *undoRun) write(c *client.Conn, count int, isOfChange bool) {
	var ops []wire.Request
	for range count {
		e := u.randomEdit()
		ops = append(ops, e.inMulti())
		if isOfChange {
			u.touched[e.path] = true
		} else if !u.without.apply(e) || u.touched[e.path] {
			u.disputed[e.path] = true
		}
	}
	_, err := c.Multi(u.ctx, ops...)
	require.NoError(u.t, err)
	maps.Copy(u.versions, u.readVersions(c))
}

func (u *undoRun) readVersions(c *client.Conn) map[string]int32 {
	versions := make(map[string]int32)
	for _, path := range u.paths {
		if stat, err := c.Exists(u.ctx, path, false); err == nil {
			versions[path] = stat.Version
		}
	}
	return versions
}

// isRelated reports whether the existence of a disputed znode depends on that of a path, or the other way round.
func (u *undoRun) isRelated(path string) bool {
	for other := range u.disputed {
		if subtree.IsWithin(other, path) || subtree.IsWithin(path, other) {
			return true
		}
	}
	return false
}

// A session makes a change of one request or of many, while another client writes before, between and after them. The oracle
// is a model to which the change alone has never happened.
func TestModel_UndoRevertsOneChangeAlone(t *testing.T) {
	t.Parallel()
	seeds := uint64(18)
	if os.Getenv("TROUPE_LONG") != "" {
		seeds = 36
	}
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1", "forceSync=no", "skipACL=yes")
	cfg, backupDir := cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "backup")
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "create", "/older", "than the log")
	restoreInPlace(t, s, filepath.Join(t.TempDir(), "origin"))
	cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", backupDir)
	author, other := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	statuses := make(map[int]int)
	for seed := range seeds {
		root := fmt.Sprint("/seed", seed)
		u := &undoRun{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, ctx: wait.WithTimeout(t, 3*cmdtest.Timeout),
			actual: modelTree{root: {exists: true}}, without: modelTree{root: {exists: true}},
			touched: map[string]bool{}, disputed: map[string]bool{}, versions: map[string]int32{}}
		for name := range strings.FieldsSeq("a b c d a/a a/b b/a b/b c/a a/a/a a/a/b b/a/a") {
			u.paths = append(u.paths, root+"/"+name)
		}
		cmdtest.Create(t, other, root, wire.ModePersistent)
		u.write(other, 30, false)
		if seed%3 == 0 {
			u.write(author, 1+u.IntN(2)*u.IntN(8), true)
		} else {
			end := treeedit.MarkChange(u.ctx, author, root)
			u.write(author, 1+u.IntN(4), true)
			if seed%2 == 0 {
				u.write(other, 1, false)
			}
			u.write(author, 1+u.IntN(4), true)
			end()
		}
		last := author.LastZxid()
		u.write(other, 1+u.IntN(3), false)
		if seed%4 == 0 {
			writeCheckpoint(t, s)
		}
		source := [][]string{{cfg}, {"--server", s.Addr}, {"--data", backupDir}}[u.IntN(3)]
		if source[0] == "--data" {
			cmdtest.Expect(t, 0, "transactions were added", "backup", cfg, "--to", backupDir)
		}
		undo := printedCommand(t, append([]string{"log", root, "--below", "--to-zxid", last.String()}, source...)...)
		if source[0] == "--data" {
			undo = append(undo, cfg)
		}
		status, out, errs := cmdtest.Run(t, append(undo, "--apply")...)
		statuses[status]++
		got := modelTree(readLeaves(u.ctx, t, other, u.paths))
		fail := func(format string, args ...any) {
			t.Fatalf("seed %d: %s\ntroupe %s: status %d\n%s%s", seed, fmt.Sprintf(format, args...), strings.Join(undo, " "), status, out, errs)
		}
		isExact, versions := true, u.readVersions(other)
		for _, path := range u.paths {
			before, want := u.actual[path], u.without[path]
			mustStay := !u.touched[path] || u.disputed[path]
			mayStay := u.isRelated(path) && before.exists != want.exists
			isExact = isExact && (got[path] == want || !u.touched[path] || u.disputed[path])
			switch {
			case mustStay && got[path] != before:
				fail("%s was %+v, and is %+v, although the change has not written it last", path, before, got[path])
			case !mustStay && got[path] != want && !(mayStay && got[path] == before):
				fail("%s is %+v, want %+v", path, got[path], want)
			case got[path].exists && got[path].data != before.data && versions[path] <= u.versions[path]:
				fail("%s has version %d, and has had %d", path, versions[path], u.versions[path])
			}
		}
		if len(u.disputed) == 0 && status != 0 || !isExact && status != 1 {
			fail("the status does not fit the conflicts %v", u.disputed)
		}
		if !strings.Contains(out, "Applied:") || maps.Equal(got, modelTree(withoutRoot(u.actual, root))) {
			continue
		}
		cmdtest.Expect(t, 0, "0 conflicts", append(printedCommand(t, "log", root, "--below", cfg), "--apply")...)
		if again := readLeaves(u.ctx, t, other, u.paths); !maps.Equal(again, withoutRoot(u.actual, root)) {
			fail("after the undo of the undo: got %v, want %v", again, u.actual)
		}
	}
	if statuses[0] == 0 || statuses[1] == 0 {
		t.Errorf("the statuses were %v, want undos with and without conflicts", statuses)
	}
}

func withoutRoot(m modelTree, root string) map[string]leafState {
	rest := maps.Clone(m)
	delete(rest, root)
	return rest
}
