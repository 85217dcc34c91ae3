package servertest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// PreviousRelease is the commit of version.Previous.
const PreviousRelease = "3c733169"

// ReleasedSource returns a directory with the source of an earlier release, by commit. If the git history lacks it, as in a
// shallow clone, the test is skipped, or fails if TROUPE_LONG is set. Other releases than PreviousRelease need
// TROUPE_RELEASES=all, because each takes a build.
func ReleasedSource(t testing.TB, commit string) string {
	t.Helper()
	if !isSelected(commit) {
		t.Skipf("needs the old release %s: set TROUPE_RELEASES=all", commit)
	}
	missing := exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run()
	switch {
	case missing != nil && !LongTestsEnabled():
		t.Skipf("commit %s is not in this clone's history: %v", commit, missing)
	case missing != nil:
		t.Fatalf("commit %s is not in this clone's history: %v", commit, missing)
	}
	return once(t, "source-"+commit, func(ctx context.Context, dir string) (string, error) {
		root, err := exec.CommandContext(ctx, "git", "rev-parse", "--show-toplevel").Output()
		if err != nil {
			return "", fmt.Errorf("find the repository: %w", err)
		}
		packed := dir + ".tar"
		archive := exec.CommandContext(ctx, "git", "archive", "--output", packed, commit)
		archive.Dir = string(bytes.TrimSpace(root))
		if err := run(archive); err != nil {
			return "", err
		}
		return dir, run(exec.CommandContext(ctx, "tar", "-xf", packed, "-C", dir))
	})
}

func isSelected(commit string) bool {
	return commit == PreviousRelease || os.Getenv("TROUPE_RELEASES") == "all"
}

// DownloadModules fills the module cache for TroupeBinary and for one ReleasedBinary, before the tests enter a private network.
func DownloadModules(commit string) error {
	if err := run(exec.Command("go", "mod", "download")); err != nil || !isSelected(commit) {
		return err
	}
	dir, err := os.MkdirTemp("", "troupe-modules-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	for _, name := range []string{"go.mod", "go.sum"} {
		content, err := exec.Command("git", "show", commit+":"+name).Output()
		if err != nil {
			return fmt.Errorf("read %s of %s: %w", name, commit, err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return err
		}
	}
	return run(exec.Command("go", "-C", dir, "mod", "download"))
}

// ReleasedBinary returns the path of an earlier release's binary, by commit. See ReleasedSource for a missing commit.
func ReleasedBinary(t testing.TB, commit string) string {
	t.Helper()
	source := ReleasedSource(t, commit)
	return once(t, "release-"+commit, func(ctx context.Context, dir string) (string, error) {
		return Compile(ctx, source, "./cmd/troupe", filepath.Join(dir, "troupe"))
	})
}

// Compile builds a main package of the module at dir, with -trimpath so that the build cache works across source
// directories.
func Compile(ctx context.Context, dir, program, binary string) (string, error) {
	return compile(ctx, dir, program, binary, "-trimpath")
}

// compile builds with "go run -exec cp", because go run caches the linked binary and go build does not.
func compile(ctx context.Context, dir, program, binary, how string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", "run", how, "-exec", "cp", program, binary)
	cmd.Dir = dir
	return binary, run(cmd)
}

func run(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%v: %w\n%s", cmd.Args, err, bytes.TrimSpace(out))
	}
	return nil
}
