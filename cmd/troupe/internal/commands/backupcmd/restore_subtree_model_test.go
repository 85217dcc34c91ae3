//go:build integration

package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// leafState is what a restore and concurrent clients can change of a znode.
type leafState struct {
	exists bool
	data   string
	perms  wire.Perm
}

// leafEdit is a client's write to one znode.
type leafEdit struct {
	path  string
	kind  int // create, set, setACL or delete
	data  string
	perms wire.Perm
}

const (
	editCreate = iota
	editData
	editACL
	editDelete
	editKinds
)

func aclWith(perms wire.Perm) []wire.ACL { return []wire.ACL{{Perms: perms, ID: wire.OpenACL[0].ID}} }

// send makes the write, and reports whether the znode allowed it.
func (e leafEdit) send(ctx context.Context, t *testing.T, c *client.Conn) bool {
	_, err := c.Do(ctx, []wire.Request{
		editCreate: &wire.Create{Kind: wire.OpCreate, Path: e.path, Data: []byte(e.data), ACL: aclWith(e.perms)},
		editData:   &wire.SetData{Path: e.path, Data: []byte(e.data), Version: -1},
		editACL:    &wire.SetACL{Path: e.path, ACL: aclWith(e.perms), Version: -1},
		editDelete: &wire.Delete{Path: e.path, Version: -1},
	}[e.kind])
	if err != nil && !errors.Is(err, wire.NoNode) && !errors.Is(err, wire.NodeExists) {
		t.Errorf("%+v: %v", e, err)
	}
	return err == nil
}

func (e leafEdit) showsIn(s leafState) bool {
	switch e.kind {
	case editData:
		return s.data == e.data
	case editACL:
		return s.perms == e.perms
	case editDelete:
		return !s.exists
	}
	return s == leafState{true, e.data, e.perms}
}

func readLeaves(ctx context.Context, t *testing.T, c *client.Conn, paths []string) map[string]leafState {
	t.Helper()
	all := make(map[string]leafState)
	for _, path := range paths {
		data, _, err := c.Get(ctx, path, false)
		if errors.Is(err, wire.NoNode) {
			continue
		}
		acl, _, aclErr := c.GetACL(ctx, path)
		if err := errors.Join(err, aclErr); err != nil {
			t.Fatal(err)
		}
		all[path] = leafState{true, string(data), acl[0].Perms}
	}
	return all
}

// A subtree is damaged, and a plan to restore it is printed. Clients then create, set, delete and protect znodes, before
// and while the plan is applied. The server's log is trimmed, and a seed determines the writes.
func TestModel_ApplyUndoesNoClientWrite(t *testing.T) {
	t.Parallel()
	seeds := uint64(6)
	if os.Getenv("TROUPE_LONG") != "" {
		seeds = 18
	}
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1", "forceSync=no")
	cfg, dir := cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "backup")
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "create", "/older", "than the log")
	restoreInPlace(t, s, filepath.Join(t.TempDir(), "origin"))
	for seed := range seeds {
		random, ctx, c := rand.New(rand.NewPCG(seed, 0)), wait.WithTimeout(t, 3*cmdtest.Timeout), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
		root, overwrite := fmt.Sprint("/seed", seed), seed%4 != 3
		editsBefore, editsDuring := seed%2 == 0, seed%5 != 1
		cmdtest.Create(t, c, root, wire.ModePersistent)
		var paths []string
		for i := range 300 {
			paths = append(paths, fmt.Sprintf("%s/n%d", root, i))
			leafEdit{paths[i], editCreate, "original", wire.PermAll}.send(ctx, t, c)
		}
		wanted := readLeaves(ctx, t, c, paths)
		// The client's last zxid may precede the first backup: a restored server soon commits a transaction of its own.
		point := cmdtest.CommandJSON[backupJSON](t, 0, "backup", cfg, "--to", dir).Zxid
		for range 300 {
			leafEdit{paths[random.IntN(len(paths))], editData + random.IntN(3), "damaged", wire.PermAll &^ wire.PermCreate}.send(ctx, t, c)
		}
		damaged := readLeaves(ctx, t, c, paths)
		source := [][]string{{"--from", dir}, {}, {"--save-plan", filepath.Join(t.TempDir(), "plan")}}[seed%3]
		apply := printedCommand(t, append([]string{"restore", cfg, "--path", root, "--zxid", point.String(), fmt.Sprint("--overwrite=", overwrite)}, source...)...)
		if seed%3 != 0 && random.IntN(2) == 0 {
			writeCheckpoint(t, s)
		}

		var edits []leafEdit
		for _, i := range random.Perm(len(paths))[:200] {
			edits = append(edits, leafEdit{paths[i], random.IntN(editKinds), "client", wire.PermAll &^ wire.PermDelete})
		}
		done, earlyPaths := make(map[string]leafEdit), []string(nil)
		for _, e := range edits[:10] {
			if editsBefore && e.send(ctx, t, c) {
				done[e.path], earlyPaths = e, append(earlyPaths, e.path)
			}
		}
		early := readLeaves(ctx, t, c, earlyPaths)
		var clients sync.WaitGroup
		clients.Go(func() {
			for _, e := range edits[10:] {
				if editsDuring && e.send(ctx, t, c) {
					done[e.path] = e
					time.Sleep(time.Millisecond) // spreads the writes over the command's stages
				}
			}
		})
		status, out, errs := cmdtest.Run(t, apply...)
		clients.Wait()

		after := readLeaves(ctx, t, c, paths)
		for _, path := range paths {
			want := wanted[path]
			if !overwrite && damaged[path].exists {
				want = damaged[path]
			}
			e, edited := done[path]
			matters := overwrite || e.kind == editCreate || e.kind == editDelete
			switch isEarly := slices.Contains(earlyPaths, path); {
			case !edited && after[path] != want:
				t.Errorf("seed %d: %s is %+v, want %+v", seed, path, after[path], want)
			case edited && !e.showsIn(after[path]), isEarly && after[path] != early[path]:
				t.Errorf("seed %d: the restore has undone %+v: the znode is %+v", seed, e, after[path])
			case isEarly && matters && status == 0:
				t.Errorf("seed %d: status 0, although %+v has kept the znode from being restored", seed, e)
			}
		}
		wronglyFails := status != 0 && len(done) == 0
		if wronglyFails || status > 1 || t.Failed() {
			t.Fatalf("seed %d: troupe %q: status %d, %s%s", seed, apply, status, out, errs)
		}
	}
}
