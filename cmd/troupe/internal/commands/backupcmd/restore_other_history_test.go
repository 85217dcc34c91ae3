//go:build integration

package backupcmd

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/wire"
	"troupe/wire/client"
)

// swapData restarts a server with the files in a directory, or with none if that is "". It returns where the present ones are.
func swapData(t *testing.T, s *servers.Server, with string) (aside string) {
	t.Helper()
	killServers(t, s)
	data := filepath.Join(s.Dir, "data", "troupe")
	aside = filepath.Join(t.TempDir(), "troupe.old")
	require.NoError(t, os.Rename(data, aside))
	if with != "" {
		require.NoError(t, os.Rename(with, data))
	}
	cmdtest.Restart(t, s)
	return aside
}

// The old history has deleted the subtree at zxids that the new ensemble has not reached.
func TestRestoreSubtree_PrintedCommandAppliesThePlanFromAnotherHistory(t *testing.T) {
	t.Parallel()
	s, backupDir := cmdtest.StartWithAdminPort(t), filepath.Join(t.TempDir(), "backup")
	cfg := cmdtest.ConfigOf(s)
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "create", "/app")
	cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", backupDir)
	intact := createNumbered(t, s, "/app/n", 60)
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "deleteall", "/app")
	cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", backupDir)
	old := swapData(t, s, "")
	for i, from := range []string{old, backupDir} {
		if i > 0 {
			swapData(t, s, "")
		}
		createNumbered(t, s, "/other", 3)
		plan := cmdtest.CommandJSON[sharedflags.PlanResult](t, 0, "restore", cfg, "--from", from, "--path", "/app", "--zxid", intact.String())
		cmdtest.Expect(t, 0, "Applied: 61 created, 0 overwritten, 0 conflicts", strings.Fields(plan.ApplyCommand)[1:]...)
	}
}

// forkedTree is a model of one history of a subtree. Each write stores a value of its own, so equal values are the same write.
type forkedTree struct {
	values  map[string]string
	touched map[string]bool // the paths that were written or deleted since the fork
}

func (f forkedTree) fork() forkedTree { return forkedTree{maps.Clone(f.values), map[string]bool{}} }

// write makes random writes below a root, on the server and in the model.
func (f forkedTree) write(ctx context.Context, t *testing.T, c *client.Conn, random *rand.Rand, root, label string, count int) {
	var requests []wire.Request
	create := func(p, value string) {
		requests = append(requests, &wire.Create{Kind: wire.OpCreate, Path: p, Data: []byte(value), ACL: wire.OpenACL})
		f.values[p], f.touched[p] = value, true
	}
	for i := range count {
		p, value := root, fmt.Sprint(label, i)
		for range 1 + random.IntN(3) {
			if _, exists := f.values[p]; exists {
				p += []string{"/a", "/b"}[random.IntN(2)]
			}
		}
		_, exists := f.values[p]
		switch kind := random.IntN(4); {
		case !exists:
			create(p, value)
		case kind == 0 || label == "common":
			requests = append(requests, &wire.SetData{Path: p, Data: []byte(value), Version: -1})
			f.values[p], f.touched[p] = value, true
		default:
			for _, below := range slices.Backward(slices.Sorted(maps.Keys(f.values))) {
				if below == p || strings.HasPrefix(below, p+"/") {
					requests = append(requests, &wire.Delete{Path: below, Version: -1})
					delete(f.values, below)
					f.touched[below] = true
				}
			}
			if kind > 1 {
				create(p, value)
			}
		}
	}
	for _, request := range requests {
		_, err := c.Do(ctx, request)
		require.NoError(t, err)
	}
}

// Each seed has a subtree, which two histories change after a common zxid. The oracle is the writes of both.
func TestModel_LostWritesAreRedoneOrNamedAndUndoNoLaterWrite(t *testing.T) {
	t.Parallel()
	const seeds = 300
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1", "forceSync=no")
	ctx := wait.WithTimeout(t, 3*cmdtest.Timeout)
	writeAll := func(f forkedTree, label string, most int) wire.Zxid {
		c := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
		for seed := range uint64(seeds) {
			root, random := fmt.Sprint("/", seed), rand.New(rand.NewPCG(seed, uint64(len(label))))
			if label == "common" {
				cmdtest.Create(t, c, root, wire.ModePersistent)
				f.values[root] = ""
			}
			f.write(ctx, t, c, random, root, label, most-random.IntN(4))
		}
		require.NoError(t, c.Close(ctx))
		return c.LastZxid()
	}
	common := forkedTree{map[string]string{}, map[string]bool{}}
	divergedAt := writeAll(common, "common", 7)
	killServers(t, s)
	yesterday := filepath.Join(t.TempDir(), "troupe")
	cmdtest.CopyFiles(t, filepath.Join(s.Dir, "data", "troupe"), yesterday)
	cmdtest.Restart(t, s)
	lost, later := common.fork(), common.fork()
	end := writeAll(lost, "lost", 5)
	aside := swapData(t, s, yesterday)
	writeAll(later, "later", 3)

	restore := []string{"restore", cmdtest.ConfigOf(s), "--from", aside, "--zxid", end.String(), "--path", "/", "--overwrite", "--apply"}
	cmdtest.Expect(t, 1, "no lost writes", append(restore, "--diverged-at", end.String())...)
	for range 2 { // the command may be repeated
		status, out, errs := cmdtest.Run(t, append(restore, "--diverged-at", divergedAt.String())...)
		conflicts := make(map[string]bool)
		for _, match := range regexp.MustCompile(`(?m)^ +conflict +(\S+):`).FindAllStringSubmatch(out, -1) {
			conflicts[match[1]] = true
		}
		if status != 1 || len(conflicts) == 0 {
			t.Fatalf("status %d, want 1 and conflicts: %s%s", status, out, errs)
		}
		tree, err := clients.ReadTree(ctx, cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)), "/")
		require.NoError(t, err)
		has := func(f forkedTree, p string) bool {
			value, want := f.values[p]
			node, exists := tree[p]
			return exists == want && (!exists || string(node.Data) == value)
		}
		isAtOrBelow := func(set map[string]bool, p string) bool {
			for ; p != "/" && !set[p]; p = path.Dir(p) {
			}
			return set[p]
		}
		for p := range later.touched {
			if !has(later, p) {
				t.Errorf("a later write of %s is undone", p)
			}
		}
		hasLaterWrites := make(map[string]bool)
		for p := range later.touched {
			hasLaterWrites["/"+strings.Split(p, "/")[1]] = true
		}
		for p := range lost.touched {
			_, wasThere := common.values[p]
			_, remains := lost.values[p]
			switch {
			case has(lost, p), !wasThere && !remains:
			case !remains && later.touched[p]: // the later write stands
			case !isAtOrBelow(conflicts, p):
				t.Errorf("a lost write of %s is neither redone nor named", p)
			case remains && !isAtOrBelow(hasLaterWrites, p):
				t.Errorf("a lost write of %s is not redone, although no later write is near", p)
			}
		}
	}
}
