//go:build integration

package zktest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/testcache"
	"troupe/actors/telemetry/version"
	"troupe/bench/tests/servertest"
)

// TestDoc_EveryExampleLineAppearsInATest: each line of code in the package's documentation is in a test.
func TestDoc_EveryExampleLineAppearsInATest(t *testing.T) {
	doc, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	tests, err := os.ReadFile("example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for line := range strings.Lines(string(doc)) {
		code, is := strings.CutPrefix(line, "//\t")
		if !is || !strings.Contains(code, "(") || !strings.Contains(code, ".") || strings.Contains(code, "   ") {
			continue
		}
		found++
		if !strings.Contains(string(tests), "\t"+code) {
			t.Errorf("no test has this line: %s", code)
		}
	}
	if found < 5 {
		t.Errorf("found %d lines of code in the documentation, want at least 5", found)
	}
}

// TestImport_WorksFromAnotherModule: another module can import this package, and embed a server with actors.Start,
// through a replace directive. With TROUPE_LONG, that module's tests are also run. It is slow, because all of Troupe is compiled again under the replaced
// module's version.
func TestImport_WorksFromAnotherModule(t *testing.T) {
	t.Parallel()
	troupe, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	sums, err := os.ReadFile(filepath.Join(troupe, "go.sum"))
	if err != nil {
		t.Fatal(err)
	}
	embedding, err := os.ReadFile(filepath.Join(troupe, "actors", "example_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	embeddingTest := strings.NewReplacer("package actors_test", "package app", "ExampleStart", "Example").Replace(string(embedding))
	for name, text := range map[string]string{"go.sum": string(sums), "embedding_test.go": embeddingTest, "app_test.go": `package app

import (
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"troupe/bench/zktest"
)

func TestApp(t *testing.T) {
	conn, _, err := zk.Connect([]string{zktest.Start(t).Addr()}, 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, _, err := conn.Children("/"); err != nil {
		t.Fatal(err)
	}
}
`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := testcache.Disable(); err != nil {
		t.Fatal(err)
	}
	steps := [][]string{{"mod", "init", "example.org/app"},
		{"mod", "edit", "-replace", version.Module + "=" + troupe, "-require", version.Module + "@v0.0.0"},
		{"list", "-mod=mod", "-deps", "-test", "./..."}} // fails if a package cannot be imported
	if servertest.LongTestsEnabled() {
		steps = append(steps, []string{"test", "./..."})
	}
	for _, args := range steps {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "GOWORK=off")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
}
