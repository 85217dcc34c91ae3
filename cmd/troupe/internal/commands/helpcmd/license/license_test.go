//go:build integration

package license

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/testcache"
)

var update = flag.Bool("update", false, "collect the licences from the modules that are linked now")

// named matches the names of licence files, and of notices that must be redistributed.
var named = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)([.-]\w+)?$`)

// furtherLicences has, by module, a licence file that the search by name does not find, and the credit that goes with it.
var furtherLicences = map[string]struct{ file, credit string }{
	"github.com/golang/freetype": {"licenses/ftl.txt",
		"Used under the FreeType License. This software is based in part on the work of the FreeType Team."},
	"github.com/go-analyze/charts": {"chartdraw/drawing/fonts/OFL.txt",
		"The module embeds the fonts Noto Sans and Roboto. Roboto is Copyright 2011 The Roboto Project Authors."},
}

// linkedPackage is a package in the binary, as go list reports it.
type linkedPackage struct {
	Dir    string
	Module *struct {
		Path, Version, Dir string
		Main               bool
	}
}

// TestText_IncludesLicenseOfEveryLinkedModule checks that the binary has the licence of every module that is linked on any
// platform.
func TestText_IncludesLicenseOfEveryLinkedModule(t *testing.T) {
	want := collect(t)
	if *update {
		var b bytes.Buffer
		z, _ := gzip.NewWriterLevel(&b, gzip.BestCompression) // cannot fail: the level is valid
		_, err := io.WriteString(z, want)
		if err := errors.Join(err, z.Close(), os.WriteFile("modules.txt.gz", b.Bytes(), 0o644)); err != nil {
			t.Fatal(err)
		}
		return
	}
	got, err := linkedLicenses()
	if err != nil {
		t.Fatal(err)
	}
	if got != want {
		t.Error("the linked modules have changed: go test -tags integration ./cmd/troupe/internal/commands/helpcmd/license -update")
	}
}

// collect returns the licence texts of the linked modules. Each distinct text appears once, under the names of its
// modules.
func collect(t *testing.T) string {
	t.Helper()
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]map[string]bool{read(t, filepath.Join(strings.TrimSpace(string(goroot)), "LICENSE")): {"Go's standard library": true}}
	for _, system := range []string{"linux", "darwin"} {
		for _, p := range packages(t, system) {
			if p.Module == nil || p.Module.Main {
				continue
			}
			found := 0
			for dir := p.Dir; strings.HasPrefix(dir, p.Module.Dir); dir = filepath.Dir(dir) {
				inDir := licences(t, dir)
				if further, ok := furtherLicences[p.Module.Path]; ok && dir == p.Module.Dir {
					inDir = append(inDir, further.credit+"\n\n"+read(t, filepath.Join(dir, further.file)))
				}
				for _, text := range inDir {
					if texts[text] == nil {
						texts[text] = map[string]bool{}
					}
					texts[text][p.Module.Path+" "+p.Module.Version] = true
					found++
				}
			}
			if found == 0 {
				t.Errorf("%s has no licence", p.Module.Path)
			}
		}
	}
	var parts []string
	for text, whose := range texts {
		parts = append(parts, strings.Join(slices.Sorted(maps.Keys(whose)), "\n")+"\n\n"+text+"\n")
	}
	slices.Sort(parts)
	line := strings.Repeat("-", 80) + "\n"
	return "The program contains the modules below, unchanged. The source of each is at its address, in the version named here.\n\n" +
		line + strings.Join(parts, "\n"+line)
}

func packages(t *testing.T, system string) (all []linkedPackage) {
	t.Helper()
	if err := testcache.Disable(); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("go", "list", "-deps", "-json=Dir,Module", "troupe/cmd/troupe")
	cmd.Env = append(os.Environ(), "GOOS="+system, "CGO_ENABLED=0")
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(fmt.Errorf("go list: %w", err))
	}
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p linkedPackage
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}

func licences(t *testing.T, dir string) (texts []string) {
	t.Helper()
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if !f.IsDir() && named.MatchString(f.Name()) {
			texts = append(texts, read(t, filepath.Join(dir, f.Name())))
		}
	}
	return texts
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(strings.ReplaceAll(string(text), "\r\n", "\n"))
}
