package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestReport_PrintsFailuresAndReturnsSkipsOfARealRun(t *testing.T) {
	source := func(tests string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("package p\nimport \"testing\"\n" + tests)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":           {Data: []byte("module m\n")},
		"passes/a_test.go": source(`func TestA(t *testing.T) { t.Log("quiet"); t.Run("b", func(t *testing.T) { t.Log("first"); t.Skip("no FUSE") }) }`),
		"fails/a_test.go":  source("func TestA(t *testing.T) { t.Log(\"quiet\") }\nfunc TestB(t *testing.T) { t.Error(\"wrong\") }"),
		"panics/a_test.go": source(`func TestA(t *testing.T) { go panic("boom"); select {} }`),
		"broken/a_test.go": source(`func TestA(t *testing.T) { missing() }`),
	}); err != nil {
		t.Fatal(err)
	}
	events, err := exec.Command("go", "test", "-C", dir, "-json", "./...").Output()
	if err == nil {
		t.Fatal("go test has passed")
	}
	var out strings.Builder
	r, err := report(bytes.NewReader(events), &out)
	if want := []string{"m/passes TestA/b: no FUSE"}; err != nil || !slices.Equal(r.skips, want) {
		t.Errorf("skips = %q, %v; want %q", r.skips, err, want)
	}
	for _, want := range []string{`(?m)^ok  \tm/passes\t`, `--- FAIL: TestB .*\n    a_test.go:4: wrong\nFAIL\n(exit status 1\n)?FAIL\tm/fails\t`,
		`panic: boom`, `undefined: missing`, `FAIL\tm/broken \[build failed\]`, `\nFAIL\n$`} {
		if !regexp.MustCompile(want).MatchString(out.String()) {
			t.Errorf("the output lacks %s:\n%s", want, &out)
		}
	}
	if strings.Contains(out.String(), "quiet") || strings.Contains(out.String(), "=== RUN") {
		t.Errorf("the output is verbose:\n%s", &out)
	}
}

func TestRunPattern_FailsIfItMatchesNoTest(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":      {Data: []byte("module m\n")},
		"a/a_test.go": {Data: []byte("package p\nimport \"testing\"\nfunc TestA_One(t *testing.T) { t.Run(\"sub\", func(*testing.T) {}) }")},
		"b/b_test.go": {Data: []byte("package p\nimport \"testing\"\nfunc TestB_One(t *testing.T) {}")},
	}); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"./...":                          "",
		"./... -run ^Test(A|B)_":         "",
		"./a -run=TestA/sub":             "",
		"./a -run ^$":                    "",
		"./a -run Renamed":               "matches no test in m/a",
		"./... -run TestA":               "matches no test in m/b",
		"./a -run=TestA/renamed":         "matches no test in m/a",
		"./... -run ^Test(A|B|Renamed)_": "no test matches ^Test(Renamed)_",
		"./a -run TestA|Renamed":         "no test matches Renamed",
	} {
		events, err := exec.Command("go", append([]string{"test", "-C", dir, "-json"}, strings.Fields(args)...)...).Output()
		if err != nil {
			t.Fatal(err)
		}
		r, err := report(bytes.NewReader(events), new(strings.Builder))
		if err != nil {
			t.Fatal(err)
		}
		err = checkRunPattern(runPattern(strings.Fields(args)), r)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("go test %s: %v, want %q", args, err, want)
		}
	}
}

func TestAllowed_AppliesOnlyToItsSteps(t *testing.T) {
	allowed, err := parseAllowed("# comment\nrace,fast  tests  : takes long$\n")
	if err != nil || !allowed.allows("race", "p TestA: takes long") || allowed.allows("tests", "p TestA: takes long") ||
		allowed.allows("race", "p TestA: no FUSE") {
		t.Errorf("got %+v, %v; want only long tests allowed, in race and fast", allowed, err)
	}
	if _, err := parseAllowed("tests tests .*"); err == nil {
		t.Error("a step may skip the test that it is said to run")
	}
}

func TestSteps_EachIsListedAndAJobRunsIt(t *testing.T) {
	read := func(path string) string {
		text, err := os.ReadFile(filepath.Join("..", "..", "..", path))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	script := read(".ci/run")
	list := func(name string) []string {
		return strings.Fields(regexp.MustCompile(`(?ms)^` + name + `=\((.*?)\)`).FindStringSubmatch(script)[1])
	}
	listed := slices.Concat(list("steps"), list("long_steps"), []string{"fast"})
	var defined []string
	for _, m := range regexp.MustCompile(`(?m)^step_(\S+)\(\)`).FindAllStringSubmatch(script, -1) {
		defined = append(defined, m[1])
	}
	if !slices.Equal(slices.Sorted(slices.Values(defined)), slices.Sorted(slices.Values(listed))) {
		t.Errorf(".ci/run defines the steps %q, but lists %q", defined, listed)
	}
	// The nightly workflow runs all long steps but those that it names.
	elsewhere := regexp.MustCompile(`\.ci/run list long \| grep -vxE '(.*?)'`).FindStringSubmatch(read(".github/workflows/nightly.yml"))[1]
	others := read(".github/workflows/upgrades.yml") + read(".github/workflows/kubernetes.yml")
	for step := range strings.SplitSeq(elsewhere, "|") {
		if !strings.Contains(others, ".ci/run "+step+"\n") {
			t.Errorf("no job runs the step %s", step)
		}
	}
	allowed, err := parseAllowed(read(".ci/allowed-skips"))
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range allowed {
		if !slices.Contains(listed, a.runBy) {
			t.Errorf("%s: there is no step %s", a.pattern, a.runBy)
		}
	}
}
