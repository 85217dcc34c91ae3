package dirtree

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// writeAll writes znodes in the form that readAll returns. The entry "!" is an error in the second iteration.
func writeAll(dir string, znodes ...string) (leftOver []string, err error) {
	iterations := 0
	err = Write(dir, func(yield func(Znode, error) bool) {
		iterations++
		for _, text := range znodes {
			path, data, hasData := strings.Cut(text, "=")
			z := Znode{Path: path}
			if hasData {
				z.Data = append([]byte{}, data...)
			}
			if text == "!" && iterations == 2 {
				yield(z, errors.New("interrupted"))
				return
			}
			if !yield(z, nil) {
				return
			}
		}
	}, func(path string) { leftOver = append(leftOver, path) })
	return leftOver, err
}

func TestWrite_RoundTripsIntoPrivateFiles(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	want := []string{".=top", "a=own", "a/b", "a/b/x=\x00\r\n", "a-b=", "none", "z=1"}
	if _, err := writeAll(dir, want...); err != nil {
		t.Fatal(err)
	}
	if got, err := readAll(dir); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode()&0o077 != 0 {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestWrite_DeletesNothingAndNamesWhatIsLeft(t *testing.T) {
	dir := makeFiles(t, "../linked=outside", ".git/config=1", "d/stale=1", "d/zknode.data=old", "foreign=1", "null=old", "was-dir/x=1")
	if err := os.Link(filepath.Join(dir, "../linked"), filepath.Join(dir, "hard")); err != nil {
		t.Fatal(err)
	}
	leftOver, err := writeAll(dir, ".", "d", "d/new=2", "hard=2", "null", "was-dir=2")
	if want := []string{"d/stale", "was-dir/x", "foreign"}; err != nil || !slices.Equal(leftOver, want) {
		t.Errorf("left over: %q, %v; want %q", leftOver, err, want)
	}
	want := []string{".", "d=", "d/new=2", "d/stale=1", "foreign=1", "hard=2", "null=", "was-dir=2", "was-dir/x=1"}
	if got, err := readAll(dir); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	if got, err := os.ReadFile(filepath.Join(dir, "../linked")); string(got) != "outside" {
		t.Errorf("the hard link has %q, %v", got, err)
	}
}

func TestWrite_WritesNothingIfSomethingIsInTheWay(t *testing.T) {
	for _, obstacle := range []string{"d=file", "d->../outside", "d->.git", "d/f->../../outside/f", "d/f->../a", "d/f|", "d/zknode.data/"} {
		dir := makeFiles(t, "../outside/f=old", ".git/f=old", "a=old", obstacle)
		if _, err := writeAll(dir, ".", "a=new", "d=own", "d/f=new"); err == nil || !strings.Contains(err.Error(), `"d`) {
			t.Errorf("%s: got %v, want an error that names it", obstacle, err)
		}
		for _, name := range []string{"../outside/f", ".git/f", "a"} {
			if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != "old" {
				t.Errorf("%s: %s has %q, %v", obstacle, name, got, err)
			}
		}
	}
}

// A repeated name collides as two names do that a file system takes for the same.
func TestWrite_RefusesTwoZnodesForOneFile(t *testing.T) {
	for _, znodes := range [][]string{{".", "a=1", "a=2"}, {".", "a", "a"}} {
		if _, err := writeAll(t.TempDir(), znodes...); err == nil || !strings.Contains(err.Error(), "case") {
			t.Errorf("%q: got %v, want a collision", znodes, err)
		}
	}
}

func TestRead_RefusesAnUnfinishedExportUntilItIsRepeated(t *testing.T) {
	dir := makeFiles(t, newFile+"=part")
	if _, err := writeAll(dir, ".", "a=1", "b=2", "!"); err == nil {
		t.Fatal("the interruption is not reported")
	}
	if _, err := readAll(dir); !errors.Is(err, errUnfinished) {
		t.Errorf("got %v, want a refusal", err)
	}
	want := []string{".", "a=1", "b=2"}
	leftOver, err := writeAll(dir, want...)
	if got, unread := readAll(dir); errors.Join(err, unread) != nil || len(leftOver) > 0 || !slices.Equal(got, want) {
		t.Errorf("got %q and %q, %v, %v", got, leftOver, err, unread)
	}
}
