package main

import (
	"os"
	"strings"
	"testing"
)

const counter = `package p

type counter struct{ votes, calls int }

func (c *counter) add(isVoter bool) bool {
	c.calls += 1
	if isVoter && c.votes < 5 {
		c.votes += 1
	}
	return c.votes >= 2
}
`

const counterTest = `package p

import "testing"

func TestAdd(t *testing.T) {
	if c := new(counter); c.add(true) || c.add(false) || !c.add(true) {
		t.Fail()
	}
}
`

func TestReportSurvivors_PrintsTheBugsThatTheTestsMiss(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module p\n")
	write("p.go", strings.Replace(counter, "calls += 1", "calls++", 1))
	write("p_test.go", counterTest)
	var tree string
	for _, command := range []string{"init --quiet", "add .", "write-tree"} {
		out, err := git(strings.Fields(command)...)
		if err != nil {
			t.Fatal(err)
		}
		tree = strings.TrimSpace(out)
	}
	write("p.go", counter)
	for since, want := range map[string]string{
		"":   "p.go:6: skip c.calls += 1\np.go:7: c.votes < 5 => true\np.go:7: c.votes < 5 => c.votes <= 5\nthe tests find 4 of 7 bugs\n",
		tree: "p.go:6: skip c.calls += 1\nthe tests find 0 of 1 bugs\n",
	} {
		var got strings.Builder
		if err := reportSurvivors(options{paths: []string{"."}, since: since}, &got); err != nil || got.String() != want {
			t.Errorf("since %q: got %q, %v; want %q", since, got.String(), err, want)
		}
	}
	write("p.go", strings.Replace(counter, ">= 2", ">= 3", 1))
	if err := reportSurvivors(options{paths: []string{"."}}, new(strings.Builder)); err == nil {
		t.Error("tests that fail without a bug count as finding all bugs")
	}
}
