package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// address is the made-up URL of the repository in these tests. Git is configured to redirect it to a local directory.
const address = "git.example.invalid/you/troupe"

// This test and the next cover the manual's two ways to install from source. Both use a bare repository with the last
// commit.
func TestSource_InstallsFromAClone(t *testing.T) {
	s := newSource(t)
	clone := filepath.Join(t.TempDir(), "troupe")
	s.run(t, "", "git", "clone", "--quiet", "https://"+address+".git", clone)
	s.env = append(s.env, "CGO_ENABLED=0")
	s.run(t, clone, "go", "install", "-pgo", cpuProfile, "./cmd/troupe")
	s.installed(t)
}

func TestSource_InstallsByAReplaceDirective(t *testing.T) {
	s := newSource(t)
	// The test has a module cache of its own, since each commit would stay in the machine's cache for ever.
	// Other modules are copied from the machine's cache.
	cache := strings.Split(output(t, exec.Command("go", "env", "GOMODCACHE", "GOPROXY")), "\n")
	s.env = append(s.env, "GOPRIVATE=git.example.invalid", "GOVCS=git.example.invalid:git", "GONOSUMDB=*",
		"GOMODCACHE="+t.TempDir(), "GOFLAGS=-modcacherw -trimpath "+os.Getenv("GOFLAGS"),
		"GOPROXY=file://"+cache[0]+"/cache/download,"+cache[1])
	scratch := t.TempDir()
	s.run(t, scratch, "go", "mod", "init", "scratch")
	module := output(t, exec.Command("go", "list", "-C", "../..", "-m"))
	s.run(t, scratch, "go", "mod", "edit", "-replace", module+"="+address+".git@main")
	s.run(t, scratch, "go", "get", module+"/cmd/troupe")
	s.run(t, scratch, "go", "install", module+"/cmd/troupe")
	s.installed(t)
}

// source has the environment with which git and go find the repository, and the directory for installed programs.
type source struct {
	bin string
	env []string
}

func newSource(t *testing.T) *source {
	t.Helper()
	served, s := t.TempDir(), &source{bin: t.TempDir()}
	bare := filepath.Join(served, "you", "troupe.git")
	output(t, exec.Command("git", "clone", "--quiet", "--bare", output(t, exec.Command("git", "rev-parse", "--show-toplevel")), bare))
	output(t, exec.Command("git", "-C", bare, "update-ref", "refs/heads/main", output(t, exec.Command("git", "rev-parse", "HEAD"))))
	output(t, exec.Command("git", "-C", bare, "symbolic-ref", "HEAD", "refs/heads/main"))

	s.env = append(os.Environ(), "GOBIN="+s.bin,
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+served+"/.insteadOf", "GIT_CONFIG_VALUE_0=https://git.example.invalid/")
	return s
}

func (s *source) run(t *testing.T, dir, name string, args ...string) {
	t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = dir, s.env
	output(t, cmd)
}

// installed checks that the installed binary prints the commit from which it was built, even when it runs outside a git
// repository.
func (s *source) installed(t *testing.T) {
	t.Helper()
	cmd := exec.Command(filepath.Join(s.bin, "troupe"), "version")
	cmd.Dir = "/"
	if said := output(t, cmd); !strings.Contains(said, lastCommit(t)) {
		t.Errorf("troupe version printed %s, want the commit %s", said, lastCommit(t))
	}
}
