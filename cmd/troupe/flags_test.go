package main

import (
	"strings"
	"testing"

	"troupe/bench/servers/servertest"
	"troupe/cmd/troupe/commands/cmdtest"
)

func TestLongFlags_MayHaveOneDash(t *testing.T) {
	for given, want := range map[string]string{
		"start -config a -wait=5s":       "start --config a --wait=5s",
		"start --config a -c b -cc":      "start --config a -c b -cc",
		"server -log-level debug -help":  "server --log-level debug --help",
		"server -- -config":              "server -- -config",
		"ensemble -servers 3 -dir -wait": "ensemble --servers 3 --dir -wait",
		"cli -server a:1 create -config": "cli -server a:1 create -config",
		"-version":                       "--version",
		"srever -config a":               "srever -config a",
	} {
		if got := strings.Join(normalizeLongFlags(newRoot(), strings.Fields(given)), " "); got != want {
			t.Errorf("%q: %q, want %q", given, got, want)
		}
	}
	if status, _, errs := do("start", "-config", "/nowhere/zoo.cfg"); status != 1 || !strings.Contains(errs, "open /nowhere/zoo.cfg") {
		t.Errorf("got status %d, errors %q; want 1 and an error about /nowhere/zoo.cfg", status, errs)
	}
}

func TestWarnings_ArePrintedToStderr(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	cfg, _ := cmdtest.BackgroundConfig(t, "nosuchkey=1")
	const warning = ":6: nosuchkey: " // the unknown key is on line 6, after five lines that the test harness writes
	for _, name := range []string{"start", "restart"} {
		status, _, errs := cmdtest.Run(t, name, cfg)
		if status != 0 || strings.Count(errs, warning) != 1 || !strings.HasPrefix(errs, "warning: ") {
			t.Errorf("%s: got status %d, errors %q; want 0 and one warning", name, status, errs)
		}
	}
	cmdtest.Expect(t, 0, "STOPPED\n", "stop", cfg)
}
