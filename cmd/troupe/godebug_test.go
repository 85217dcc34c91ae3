//go:build integration

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

// TestBuild_WithoutACloneHasTheSameSettings: in an installation without a clone, Troupe is a dependency of another
// module, and Go ignores some lines of its go.mod.
func TestBuild_WithoutACloneHasTheSameSettings(t *testing.T) {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	goMod, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	goSum, err := os.ReadFile(filepath.Join(root, "go.sum"))
	require.NoError(t, err)
	if line := regexp.MustCompile(`(?m)^(replace|exclude) .*`).Find(goMod); line != nil {
		t.Errorf("go.mod has %q, which applies only in a clone", line)
	}
	directives, err := os.ReadFile("godebug.go")
	require.NoError(t, err)
	version := string(regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindSubmatch(goMod)[1])
	if !strings.Contains(string(directives), "default=go"+version+"\n") {
		t.Errorf("godebug.go does not select the defaults of Go %s, as go.mod does", version)
	}

	// The scratch module has Troupe's requirements, so that nothing is downloaded.
	module, scratch := string(regexp.MustCompile(`(?m)^module (\S+)`).FindSubmatch(goMod)[1]), t.TempDir()
	requirements := regexp.MustCompile(`(?m)^(module|godebug|toolchain) .*`).ReplaceAllString(string(goMod), "")
	scratchMod := "module scratch\n" + requirements + "require " + module + " v0.0.0\nreplace " + module + " => " + root + "\n"
	require.NoError(t, os.WriteFile(filepath.Join(scratch, "go.mod"), []byte(scratchMod), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(scratch, "go.sum"), goSum, 0o600))
	settingsIn := func(dir string) string {
		out, err := exec.CommandContext(t.Context(), "go", "list", "-C", dir, "-find", "-f", "{{.DefaultGODEBUG}}", module+"/cmd/troupe").CombinedOutput()
		if err != nil {
			t.Fatalf("go list: %v\n%s", err, out)
		}
		return strings.TrimSpace(string(out))
	}
	if got, want := settingsIn(scratch), settingsIn(root); got != want || want == "" {
		t.Errorf("the default GODEBUG without a clone is %q, and in a clone %q", got, want)
	}
}
