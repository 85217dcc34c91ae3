package report

import (
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"troupe/actors/telemetry/version"
)

// revisionDigits is the length to which a commit or a checksum is shortened.
const revisionDigits = 12

// revisionOf identifies the source of a binary, or of this one if the path is empty. Go records no commit in a binary that
// is built by "go run", in a linked work tree or from an archive. So a checksum stands in, with the commit that is checked
// out in the working directory if the binary is this one.
func revisionOf(ctx context.Context, binary string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	if binary == "" {
		binary = self
	}
	if info, err := buildinfo.ReadFile(binary); err == nil { // a wrapper script has none
		if build := version.FromInfo(info); build.Revision != "" {
			return describeCommit(build.Revision, build.Modified), nil
		}
	}
	content, err := os.ReadFile(binary)
	if err != nil {
		return "", err
	}
	checksum := fmt.Sprintf("binary with SHA-256 %.*x", revisionDigits/2, sha256.Sum256(content))
	if commit := checkedOutCommit(ctx); commit != "" && binary == self {
		return fmt.Sprintf("%s checked out; %s", commit, checksum), nil
	}
	return checksum, nil
}

// checkedOutCommit returns "" unless the working directory is in a checkout of Troupe.
func checkedOutCommit(ctx context.Context) string {
	git := func(args ...string) (string, error) {
		out, err := exec.CommandContext(ctx, "git", args...).Output()
		return strings.TrimSpace(string(out)), err
	}
	_, notTroupe := git("cat-file", "-e", "HEAD:cmd/troupe")
	commit, err := git("rev-parse", "HEAD")
	if notTroupe != nil || err != nil {
		return ""
	}
	// Publishing one result must not mark the next one as modified.
	_, differs := git("diff", "--quiet", "HEAD", "--", ":/", ":/!bench/results", ":/!bench/charts", ":/!*.md")
	return describeCommit(commit, differs != nil)
}

func describeCommit(commit string, modified bool) string {
	commit = commit[:min(revisionDigits, len(commit))]
	if modified {
		return commit + " (modified)"
	}
	return commit
}
