//go:build linux

package main

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
)

var updatesGolden = flag.Bool("image.update", false, "write what the entry point does to the golden file")

// goldenSeeds is the number of seeded combinations in the golden file.
const goldenSeeds = 40

// goldenFile freezes the entry point's behavior. It has a section for each deployment.
type goldenFile struct {
	dir      string
	mu       sync.Mutex
	sections map[string]string
}

const sectionMark = "\n== "

func openGoldenFile(t *testing.T) *goldenFile {
	dir, err := filepath.Abs("testdata/entrypoint")
	if err != nil {
		t.Fatal(err)
	}
	g := &goldenFile{dir: dir, sections: map[string]string{}}
	for _, section := range strings.Split(mustRead(t, dir, "golden"), sectionMark)[1:] {
		name, text, _ := strings.Cut(section, "\n")
		g.sections[name] = text
	}
	if *updatesGolden {
		t.Cleanup(func() { g.save(t) })
	}
	return g
}

func (g *goldenFile) save(t *testing.T) {
	text := "What the image's entry point does. Deployments depend on it, so a change to this file is a change of a released interface.\n"
	for _, name := range sortedKeys(g.sections) {
		text += sectionMark + name + "\n" + g.sections[name]
	}
	if err := os.WriteFile(filepath.Join(g.dir, "golden"), []byte(text), 0o644); err != nil {
		t.Error(err)
	}
}

// check compares a text with the section that has the subtest's name.
func (g *goldenFile) check(t *testing.T, got string) {
	t.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()
	name := filepath.Base(t.Name())
	if *updatesGolden {
		g.sections[name] = got
	} else if want := g.sections[name]; got != want {
		t.Errorf("the entry point's behavior has changed to\n%s\nwant\n%s", got, want)
	}
}

// shell returns a script that runs commands with the functions beside the golden file.
func (g *goldenFile) shell(commands string) string {
	return "source '" + g.dir + "/describe.sh'; source '" + g.dir + "/cases.sh'; " + commands
}

// testGoldenCases runs the functions in cases.sh.
func testGoldenCases(t *testing.T, e *dockerEngine, f *fixtures) {
	images := "IMAGE=" + f.image + "; "
	for _, name := range regexp.MustCompile(`(?m)^case_\w+`).FindAllString(mustRead(t, f.golden.dir, "cases.sh"), -1) {
		e.test(t, name, func(u *dockerUser) { f.golden.check(u.T, u.run(f.golden.shell(images+name))) })
	}
}
