package dirtree

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// makeFiles makes a directory from entries such as "file=data", "link->target", "directory/" and "pipe|".
func makeFiles(t *testing.T, entries ...string) string {
	t.Helper()
	top := filepath.Join(t.TempDir(), "top")
	for _, e := range entries {
		name, data, isFile := strings.Cut(e, "=")
		name, target, isLink := strings.Cut(name, "->")
		name, isPipe := strings.CutSuffix(name, "|")
		name = filepath.Join(top, name)
		err := os.MkdirAll(filepath.Dir(name), 0o755)
		switch {
		case err != nil:
		case isFile:
			err = os.WriteFile(name, []byte(data), 0o644)
		case isLink:
			err = os.Symlink(strings.ReplaceAll(target, "$TOP", top), name)
		case isPipe:
			err = syscall.Mkfifo(name, 0o644)
		default:
			err = os.Mkdir(name, 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return top
}

// readAll returns "path=data" for each znode, or only its path if its data are null.
func readAll(dir string) (znodes []string, err error) {
	err = Read(dir, 10, func(z Znode) error {
		if z.Data != nil {
			z.Path += fmt.Sprintf("=%s", z.Data)
		}
		znodes = append(znodes, z.Path)
		return nil
	})
	return znodes, err
}

func TestRead_MapsFilesToZnodes(t *testing.T) {
	for name, c := range map[string]struct{ files, want []string }{
		"plain": {
			files: []string{"a-b=\r\n", "a/x=1", "a/zknode.data=own", "empty=", "none/", "..dots=2"},
			want:  []string{".", "..dots=2", "a=own", "a/x=1", "a-b=\r\n", "empty=", "none"},
		},
		"git": {
			files: []string{".git/config=secret", ".gitignore=x", "module/.git=gitdir", "module/f=1"},
			want:  []string{".", ".gitignore=x", "module", "module/f=1"},
		},
		"links inside": {
			files: []string{"d/f=1", "e->d", "g->$TOP/d/f", "zknode.data->g"},
			want:  []string{".=1", "d", "d/f=1", "e", "e/f=1", "g=1"},
		},
		"volume": {
			files: []string{"..2027/f=1", "..2027/..g=2", "..2027/d/h=3", "..data->..2027", "f->..data/f", "..g->..data/..g", "d->..data/d"},
			want:  []string{".", "..g=2", "d", "d/h=3", "f=1"},
		},
	} {
		if got, err := readAll(makeFiles(t, c.files...)); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestRead_NamesWhatItRefuses(t *testing.T) {
	for _, c := range []struct {
		files     []string
		path, why string
	}{
		{files: []string{"../secret=1", "d/l->../../secret"}, path: "d/l", why: "outside"},
		{files: []string{".git/config=1", "l->.git/config"}, path: "l", why: ".git"},
		{files: []string{"l->nothing"}, path: "l", why: "broken"},
		{files: []string{"l->l"}, path: "l", why: "broken"},
		{files: []string{"d/l->.."}, path: "d/l", why: "loop"},
		{files: []string{"p|"}, path: "p", why: "not a regular file"},
		{files: []string{"d/zknode.data/"}, path: "d/zknode.data", why: "not a regular file"},
		{files: []string{"big=12345678901"}, path: "big", why: "11 bytes"},
		{files: []string{"a\nb=1"}, path: "a\nb", why: "control characters"},
		{files: []string{".GIT/config=1"}, path: ".GIT", why: "reserved"},
	} {
		_, err := readAll(makeFiles(t, c.files...))
		if refused, ok := errors.AsType[*FileError](err); !ok || refused.Path != c.path || !strings.Contains(err.Error(), c.why) {
			t.Errorf("%q: got %v, want an error for %q with %q", c.files, err, c.path, c.why)
		}
	}
}

func TestCheckName_RefusesWhatNoFileCanStandFor(t *testing.T) {
	for _, name := range []string{"", ".", "..", "a/b", "/a", "a/", "a\x00", ".git", ".GiT", ".g\u200cit", ".git. ", DataFile, "ZKNODE.data", CurrentLink,
		PrivatePrefix + "-1", strings.Repeat("x", 256)} {
		if CheckName(name) == nil {
			t.Errorf("%q is accepted", name)
		}
	}
	for _, name := range []string{"a", "...", "..a", ".gitignore", "git", "-rf", "a b", `a\b`, "é", strings.Repeat("x", 255)} {
		if err := CheckName(name); err != nil {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestLocate_FollowsTheMapping(t *testing.T) {
	for _, c := range []struct {
		path        string
		data        []byte
		hasChildren bool
		want        Location
	}{
		{path: "a", data: []byte("x"), want: Location{File: "a"}},
		{path: "a", data: []byte{}, want: Location{File: "a"}},
		{path: "a", want: Location{Dir: "a"}},
		{path: "a", data: []byte{}, hasChildren: true, want: Location{Dir: "a"}},
		{path: "a", data: []byte("x"), hasChildren: true, want: Location{Dir: "a", File: "a/zknode.data"}},
		{path: ".", data: []byte("x"), want: Location{Dir: ".", File: "zknode.data"}},
	} {
		if got := Locate(c.path, c.data, c.hasChildren); got != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
