package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/pprof/profile"
	"golang.org/x/mod/module"
	modzip "golang.org/x/mod/zip"
)

const exampleLicense = "Example License\n\nThis text grants nothing.\n"

// cloneOfLastCommit returns a work tree that a test may change.
func cloneOfLastCommit(t *testing.T) string {
	t.Helper()
	clone := filepath.Join(t.TempDir(), "clone")
	output(t, exec.Command("git", "clone", "--quiet", "--shared", output(t, exec.Command("git", "rev-parse", "--show-toplevel")), clone))
	return clone
}

func commandIn(dir string, env []string, name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), env...)
	return cmd
}

func mustRead(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func mustWrite(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// profiledFunctions counts the functions of a module in the CPU profile.
func profiledFunctions(t *testing.T, root, module string) (n int) {
	t.Helper()
	p, err := profile.ParseData([]byte(mustRead(t, root, cpuProfile)))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range p.Function {
		if strings.HasPrefix(f.Name, module+"/") {
			n++
		}
	}
	return n
}

// fileProxy publishes a work tree in a module proxy of local files. It returns the environment with which the go command
// takes that module from there, and all others from the machine's module cache.
func fileProxy(t *testing.T, root string, m module.Version) []string {
	t.Helper()
	proxy := t.TempDir()
	escaped, err := module.EscapePath(m.Path)
	if err != nil {
		t.Fatal(err)
	}
	var archive strings.Builder
	if err := modzip.CreateFromDir(&archive, m, root); err != nil {
		t.Fatal(err)
	}
	for file, content := range map[string]string{
		"list":              m.Version + "\n",
		m.Version + ".info": fmt.Sprintf(`{"Version": %q}`, m.Version),
		m.Version + ".mod":  mustRead(t, root, "go.mod"),
		m.Version + ".zip":  archive.String(),
	} {
		mustWrite(t, filepath.Join(proxy, escaped, "@v", file), content)
	}
	cache := output(t, exec.Command("go", "env", "GOMODCACHE"))
	output(t, commandIn(root, nil, "go", "mod", "download"))
	return []string{"GOPROXY=file://" + proxy + ",file://" + cache + "/cache/download", "GONOSUMDB=*", "GOMODCACHE=" + t.TempDir(),
		"GOFLAGS=-modcacherw -trimpath " + os.Getenv("GOFLAGS")}
}

func TestSetProject_MakesTheModuleFetchable(t *testing.T) {
	const path = "git.example.org/Some-Owner/troupe"
	root := cloneOfLastCommit(t)
	before, err := moduleOf(root)
	if err != nil {
		t.Fatal(err)
	}
	profiled := profiledFunctions(t, root, before)
	license := filepath.Join(t.TempDir(), "license.txt")
	mustWrite(t, license, exampleLicense)
	// The owner may apply the two separately, and may change the address later.
	for _, step := range [][2]string{{"old.example.net/troupe.git", ""}, {"", license}, {"https://" + path + "/", license}} {
		if err := setProject(root, step[0], step[1]); err != nil {
			t.Fatal(err)
		}
	}

	if got := profiledFunctions(t, root, path); got != profiled || got == 0 {
		t.Errorf("the CPU profile has %d functions of the new module, want %d", got, profiled)
	}
	if left, _ := commandIn(root, nil, "git", "grep", "-n", `old\.example\.net`, "--", ":!cmd/release/*_test.go").Output(); len(left) > 0 {
		t.Errorf("the earlier address is left in:\n%s", left)
	}
	if intro, _, _ := strings.Cut(mustRead(t, root, "README.md"), "```"); strings.Contains(intro, " yet") {
		t.Errorf("the README still says that there is no download or license:\n%s", intro)
	}
	if unformatted := output(t, commandIn(root, nil, "gofmt", "-l", ".")); unformatted != "" {
		t.Errorf("not formatted: %s", unformatted)
	}
	output(t, commandIn(root, nil, "go", "list", "-deps", "-test", "-tags=faults", "./...")) // fails for an import that is left
	output(t, commandIn(root, nil, "go", "list", "-C", "cmd/release", "-deps", "-test", "./..."))
	for file, want := range map[string]string{
		licenseFile:                  exampleLicense,
		"README.md":                  "\n## License\n",
		manualDir + "install.md":     "go install " + path + "/cmd/troupe@latest",
		manualDir + "testservers.md": "go get " + path + "/bench/zktest",
		manualDir + "recipes.md":     `"` + path + `/wire/recipe"`,
		"cmd/troupe/internal/containers/kube/restore.go":           `"troupe/restore"`, // an annotation, which must not change
		"cmd/release/chart/Chart.yaml":                             " troupe/registry:",
		"cmd/release/go.mod":                                       "module " + path + "/cmd/release\n",
		"cmd/troupe/internal/commands/helpcmd/license/project.txt": "https://" + path + "\n",
	} {
		if n := strings.Count(mustRead(t, root, file), want); n != 1 {
			t.Errorf("%s has %q %d times, want once", file, want, n)
		}
	}

	version, err := versionOf(root)
	if err != nil {
		t.Fatal(err)
	}
	bin, app := t.TempDir(), t.TempDir()
	env := append(fileProxy(t, root, module.Version{Path: path, Version: "v" + version}), "GOBIN="+bin)
	output(t, commandIn(app, env, "go", "install", path+"/cmd/troupe@v"+version))
	binary := filepath.Join(bin, "troupe")
	if said := output(t, exec.Command(binary, "version", "--licenses")); !strings.Contains(said, "https://"+path+"\n\n"+exampleLicense) {
		t.Errorf("troupe version --licenses begins with %.200q, want the address and the license", said)
	}
	settings := output(t, exec.Command("go", "version", "-m", binary))
	for line := range strings.Lines(mustRead(t, root, "go.mod")) {
		if setting, ok := strings.CutPrefix(strings.TrimSpace(line), "godebug "); ok && !strings.Contains(settings, setting) {
			t.Errorf("the installed binary lacks the GODEBUG setting %s of go.mod", setting)
		}
	}

	mustWrite(t, filepath.Join(app, "main.go"), "package main\n\nimport \""+path+"/wire/recipe\"\n\nvar _ = recipe.Connect\n\nfunc main() {}\n")
	output(t, commandIn(app, env, "go", "mod", "init", "example.org/app"))
	output(t, commandIn(app, env, "go", "get", path+"/wire/recipe@v"+version))
	output(t, commandIn(app, env, "go", "build", "."))
}

func TestSetProject_ChangesNothingIfAnArgumentIsWrong(t *testing.T) {
	root := cloneOfLastCommit(t)
	empty := filepath.Join(t.TempDir(), "empty")
	mustWrite(t, empty, "\n")
	for _, c := range []struct{ address, license, want string }{
		{"", "", "needs -address"},
		{"troupe", "", "missing dot"},
		{"git@example.org:you/troupe.git", "", "HOST/OWNER/NAME"},
		{"example.org/you/troupe/v2", "", "major version"},
		{"example.org/you/troupe", "MIT", "wants a file"},
		{"example.org/you/troupe", empty, "is empty"},
	} {
		if err := setProject(root, c.address, c.license); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("setProject(%q, %q) = %v, want an error with %q", c.address, c.license, err, c.want)
		}
	}
	if changed := output(t, commandIn(root, nil, "git", "status", "--porcelain")); changed != "" {
		t.Errorf("changed files:\n%s", changed)
	}
}
