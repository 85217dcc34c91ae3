//go:build integration

package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/bench/cmd/chaos/internal/recipes"
)

func TestCommand_RefusesAnInvalidLineBeforeItCreatesAnything(t *testing.T) {
	for args, want := range map[string]string{
		"--workload bogus":                         "want requests, recipes or production",
		"--stuck bogus":                            "want some of leader",
		"--session-timeout 0":                      "must be positive",
		"--binary missing":                         "go build",
		"--faults kill-holder":                     "needs --workload recipes",
		"--faults hang-disk --network proxies":     "--network lan",
		"--workload recipes --holders 1":           "holders",
		"--workload production --servers -1":       "servers",
		"--workload production --network loopback": "--network lan",
		"--workload production --faults roll-back": "--previous",
	} {
		dir := t.TempDir()
		cmd := newCommand()
		cmd.SetArgs(append([]string{"--dir", dir, "--binary", os.Args[0]}, strings.Fields(args)...))
		if err := cmd.Execute(); !isUsageError(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want a usage error with %q", args, err, want)
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("%s: has left %v (%v), want nothing", args, left, err)
		}
	}
}

func TestHelp_ShowsSwitchesWithoutValues(t *testing.T) {
	var out strings.Builder
	cmd := newCommand()
	cmd.SetOut(&out)
	cmd.SetArgs([]string{"--help"})
	err := cmd.Execute()
	if text := out.String(); err != nil || !strings.Contains(text, "--list ") || strings.Contains(text, "true|false") || strings.Contains(text, "(default false)") {
		t.Errorf("got %v and this help, want switches without values:\n%s", err, text)
	}
}

// Otherwise troupe chaos would name this tool for a fault that it lacks.
func TestFaults_IncludeThoseThatTroupeChaosRefersTo(t *testing.T) {
	all := slices.Concat(chaos.AllFaultNames(recipes.Name), chaos.AllFaultNames(production.Name))
	for _, f := range chaos.ToolFaults {
		if !slices.Contains(all, f) {
			t.Errorf("there is no fault %s", f)
		}
	}
}

func TestChecks_HaveSummariesThatScriptsDoNotMistakeForResults(t *testing.T) {
	for _, group := range new(workloads).Checks() {
		for _, c := range group.Checks {
			if c.Summary == "" || strings.Contains(c.Summary, "holds") {
				t.Errorf("the summary of %s is %q, want a few words without \"holds\"", c.Name, c.Summary)
			}
		}
	}
}
