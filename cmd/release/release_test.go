package main

import (
	"debug/elf"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"

	"troupe/bench/tests/servertest"
)

var made struct {
	once sync.Once
	dir  string
	out  []byte
	err  error
}

func TestMain(m *testing.M) {
	status := servertest.Run(m)
	if made.dir != "" {
		os.RemoveAll(made.dir)
	}
	os.Exit(status)
}

// released builds a release of the last commit for this architecture, once for all tests, and returns the path of one
// of its files.
func released(t *testing.T, name string) string {
	t.Helper()
	made.once.Do(func() {
		made.dir, made.err = os.MkdirTemp("", "troupe-released-")
		if made.err == nil {
			made.out, made.err = exec.Command("go", "run", ".", "-only", "linux/"+runtime.GOARCH, "-out", made.dir).CombinedOutput()
		}
	})
	if made.err != nil {
		t.Fatalf("building the release: %v\n%s", made.err, made.out)
	}
	found, err := filepath.Glob(filepath.Join(made.dir, name))
	if err != nil || len(found) != 1 {
		t.Fatalf("files matching %s = %q, %v; want exactly one", name, found, err)
	}
	return found[0]
}

// output runs a command, which has to succeed, and returns its output.
func output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.Output()
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		t.Fatalf("%v: %v\n%s%s", cmd.Args, err, out, exit.Stderr)
	} else if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

// lastCommit returns the last commit in the form in which the binary prints it.
func lastCommit(t *testing.T) string {
	t.Helper()
	return "(commit " + output(t, exec.Command("git", "rev-parse", "HEAD"))[:12] + ","
}

// The test also checks the release's checksums, the commit stamped into the binary, and the SBOM.
func TestArchive_HasAStaticBinaryAndItsDocuments(t *testing.T) {
	archive := released(t, "troupe-*-linux-*.tar.gz")
	sums := exec.Command("sha256sum", "--check", "--strict", "SHA256SUMS")
	sums.Dir = filepath.Dir(archive)
	if checked := output(t, sums); strings.Count(checked, ": OK") != 9 {
		t.Errorf("sha256sum printed %s, want 9 files OK", checked)
	}
	home := t.TempDir()
	output(t, exec.Command("tar", "-xzf", archive, "-C", home, "--strip-components=1"))
	binary := filepath.Join(home, "bin", "troupe")
	if said := output(t, exec.Command(binary, "version")); !strings.Contains(said, lastCommit(t)) {
		t.Errorf("troupe version printed %s, want the commit %s", said, lastCommit(t))
	}
	if said := output(t, exec.Command(filepath.Join(home, "bin", "zkServer.sh"), "version")); !strings.Contains(said, ", built on 20") {
		t.Errorf("version = %q, want a build date", said)
	}
	if settings := output(t, exec.Command("go", "version", "-m", binary)); !strings.Contains(settings, "\t-pgo=cpu.pgo\n") {
		t.Errorf("the binary was built with %s, want the CPU profile, named without its directory", settings)
	}
	output(t, exec.Command(binary, "check", filepath.Join(home, "conf", "zoo_sample.cfg")))

	for file, want := range map[string]string{"README.md": "(doc/contents.md)", "doc/operating.md": "## ",
		"share/troupe/alerts.yml": "ZooKeeperNoMajority", "share/troupe/dashboard.json": "has_quorum",
		"LICENSES": "Mozilla Public License", "share/man/man1/troupe.1": "troupe server",
		"share/bash-completion/completions/troupe": "__complete", "share/zsh/site-functions/_troupe": "#compdef troupe",
		"share/fish/vendor_completions.d/troupe.fish": "complete -c troupe"} {
		if text, err := os.ReadFile(filepath.Join(home, file)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}
	pages, _ := filepath.Glob(filepath.Join(home, "doc", "*.md")) // cannot fail: the glob pattern is valid
	pages = append(pages, filepath.Join(home, "doc", ".github", "contributing", "testing.md"))
	shown := 0
	for _, page := range append(pages, filepath.Join(home, "README.md")) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, picture := range regexp.MustCompile(`(?:\]\(|src=")([^)"]+\.(?:svg|png))[)"]`).FindAllSubmatch(text, -1) {
			shown++
			if _, err := os.Stat(filepath.Join(filepath.Dir(page), string(picture[1]))); err != nil {
				t.Errorf("%s links to a missing picture: %v", page, err)
			}
		}
	}
	if shown < 3 {
		t.Errorf("found %d pictures, want at least 3", shown)
	}
	if bill, err := os.ReadFile(released(t, "*-linux-*.cdx.json")); err != nil || !strings.Contains(string(bill), `"pkg:golang/github.com/syndtr/goleveldb@`) ||
		!strings.Contains(string(bill), `"pkg:golang/stdlib@1.`) {
		t.Errorf("SBOM: error %v, content %s; want entries for goleveldb and Go's standard library", err, bill)
	}

	info, err := os.Stat(binary)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the binary has %d bytes", info.Size())
	file, err := elf.Open(binary)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for _, p := range file.Progs {
		if p.Type == elf.PT_INTERP || p.Type == elf.PT_DYNAMIC {
			t.Error("the binary is not static: ", p.Type)
		}
	}
}
