package atomicdir

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
)

func open(t *testing.T, dir string) *Dir {
	t.Helper()
	d, err := Open(dir, Options{CopyAttributes: func(replacement, original *os.File) error {
		info, err := original.Stat()
		if err != nil {
			return err
		}
		return replacement.Chmod(info.Mode())
	}})
	require.NoError(t, err)
	t.Cleanup(d.detach)
	return d
}

// treeOf returns the tree with the given files, and their parents.
func treeOf(files map[string]string) *Tree {
	tree := &Tree{Entries: map[string]Entry{".": {IsDir: true}}}
	for name, data := range files {
		tree.Entries[name] = Entry{Data: []byte(data)}
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			tree.Entries[dir] = Entry{IsDir: true}
		}
	}
	return tree
}

func write(t *testing.T, d *Dir, tree *Tree, approval error) error {
	if _, err := d.Inspect(tree); err != nil || d.Has(tree) {
		return err
	}
	return d.Replace(t.Context(), tree, func(string) error { return approval })
}

// expectFiles reads a directory as its users do.
func expectFiles(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	var read func(name string)
	read = func(name string) {
		entries, err := os.ReadDir(filepath.Join(dir, name))
		if err != nil {
			data, err := os.ReadFile(filepath.Join(dir, name))
			require.NoError(t, err)
			got[name] = string(data)
		}
		for _, e := range entries {
			if !strings.HasPrefix(e.Name(), "..") {
				read(path.Join(name, e.Name()))
			}
		}
	}
	read(".")
	if !maps.Equal(got, want) {
		maps.DeleteFunc(got, func(name, data string) bool { return want[name] == data })
		t.Fatalf("the directory lacks files, or has these that it should not have: %q", got)
	}
}

// mutate writes or deletes a few files. A name may turn from a file into a directory, and back.
func mutate(random *rand.Rand, before map[string]string) map[string]string {
	files := maps.Clone(before)
	for range 1 + random.IntN(3) {
		name := "."
		for range 1 + random.IntN(3) {
			name = path.Join(name, []string{"a", "a.b", "-c"}[random.IntN(3)])
		}
		maps.DeleteFunc(files, func(other, _ string) bool {
			return strings.HasPrefix(other+"/", name+"/") || strings.HasPrefix(name, other+"/")
		})
		if random.IntN(4) > 0 {
			files[name] = fmt.Sprint(random.IntN(3))
		}
	}
	return files
}

func TestDir_ShowsTheLastApprovedTreeAndLeavesNothingBehind(t *testing.T) {
	for seed, size := range []int{0, 0, spareFrom} {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			dir := filepath.Join(t.TempDir(), "conf")
			d := open(t, dir)
			files := map[string]string{"first": ""}
			for i := range size {
				files[fmt.Sprint("bulk/", i)] = "bulk"
			}
			require.NoError(t, write(t, d, treeOf(files), nil))
			for range 40 {
				switch random.IntN(12) {
				case 0: // the process is killed
					d.detach()
					d = open(t, dir)
				case 1:
					rejected := errors.New("rejected")
					if err := write(t, d, treeOf(mutate(random, files)), rejected); !errors.Is(err, rejected) {
						require.NoError(t, err)
					}
				case 2:
					require.NoError(t, os.Remove(filepath.Join(dir, slices.Min(slices.Collect(maps.Keys(files))))))
					require.NoError(t, write(t, d, treeOf(files), nil))
				case 3, 4:
					for _, g := range d.retired {
						g.retiredAt = time.Time{}
					}
				default:
					files = mutate(random, files)
					require.NoError(t, write(t, d, treeOf(files), nil))
				}
				require.NoError(t, d.Tidy(t.Context()))
				expectFiles(t, dir, files)
			}
			require.NoError(t, d.Close())
			if left, err := os.ReadDir(filepath.Join(dir, storeName)); err != nil || len(left) != 4 {
				t.Errorf("the store has %v (%v), want one generation, its record, and two files", left, err)
			}
		})
	}
}

func TestDir_KeepsForeignFilesWhereTheyAre(t *testing.T) {
	before, after := map[string]string{"a": "1", "sub/b": "1"}, map[string]string{"a": "2", "new": "2"}
	for _, foreign := range []string{"notes", "new", "sub/notes", "sub/.git/HEAD", "..data/notes"} {
		dir := t.TempDir()
		d := open(t, dir)
		require.NoError(t, write(t, d, treeOf(before), nil))
		file := filepath.Join(dir, foreign)
		require.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600)))
		writeErr := write(t, d, treeOf(after), nil)
		require.NoError(t, d.Close())
		_, openErr := Open(dir, Options{})
		if _, err := os.Stat(file); err != nil || !errors.Is(writeErr, ErrForeign) || !errors.Is(openErr, ErrForeign) {
			t.Errorf("%s: stat: %v, write: %v, open: %v; want the file kept, and two refusals", foreign, err, writeErr, openErr)
		}
	}
}

func TestDir_SparesAFileInARetiredGeneration(t *testing.T) {
	dir := t.TempDir()
	d := open(t, dir)
	require.NoError(t, write(t, d, treeOf(map[string]string{"sub/a": "1"}), nil))
	old, err := filepath.EvalSymlinks(filepath.Join(dir, "sub"))
	require.NoError(t, err)
	require.NoError(t, write(t, d, treeOf(map[string]string{"sub/a": "2", "sub/b": "2"}), nil))
	require.NoError(t, os.WriteFile(filepath.Join(old, "b"), nil, 0o600))
	closeErr := d.Close()
	if _, err := os.Stat(filepath.Join(old, "b")); err != nil || !errors.Is(closeErr, ErrForeign) {
		t.Errorf("stat: %v, close: %v; want the file kept and reported", err, closeErr)
	}
}

func TestDir_ALargeTreeKeepsTheModeThatAUserHasSet(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d := open(t, dir)
	files := map[string]string{}
	for i := range spareFrom {
		files[fmt.Sprint("sub/", i)] = ""
	}
	for step := range 4 {
		files["sub/0"] = fmt.Sprint(step)
		require.NoError(t, errors.Join(write(t, d, treeOf(files), nil), d.Tidy(t.Context())))
		if step == 0 {
			require.NoError(t, os.Chmod(filepath.Join(dir, "sub"), 0o710))
		}
		if info, err := os.Stat(filepath.Join(dir, "sub")); err != nil || info.Mode().Perm() != 0o710 {
			t.Fatalf("step %d: the directory is %v (%v), want the mode 0710", step, info, err)
		}
	}
}

func TestTree_RelativesCompareLikeStrangers(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	trees := []*Tree{new(Tree)}
	for range 60 {
		changes := map[string]*Entry{}
		for range []int{1, 3, maxLineage}[random.IntN(3)] {
			changes[fmt.Sprint(random.IntN(maxLineage))] = []*Entry{nil, {}, {IsDir: true}, {Data: []byte("x")}}[random.IntN(4)]
		}
		latest := trees[len(trees)-1].With(changes)
		trees = append(trees, latest)
		earlier := trees[max(len(trees)-1-random.IntN(6), 0)]
		for _, pair := range [][2]*Tree{{latest, earlier}, {earlier, latest}} {
			unrelated := &Tree{Entries: pair[0].Entries}
			if got, want := slices.Sorted(pair[0].without(pair[1])), slices.Sorted(unrelated.without(pair[1])); !slices.Equal(got, want) {
				t.Fatalf("tree %d: %d differences, want %d", len(trees), len(got), len(want))
			}
		}
	}
}

func FuzzDecodeRecord(f *testing.F) {
	f.Add(encodeRecord(treeOf(map[string]string{"a/b": ""})))
	f.Add([]byte("./\x00../x\x00"))
	f.Fuzz(func(t *testing.T, record []byte) {
		tree, err := decodeRecord(record)
		if err != nil {
			return
		}
		for name := range tree.Entries {
			if !fs.ValidPath(name) {
				t.Errorf("%q leads out of the generation", name)
			}
		}
		if again, err := decodeRecord(encodeRecord(tree)); err != nil || !again.Equal(tree) {
			t.Errorf("%v comes back as %v (%v)", tree, again, err)
		}
	})
}
