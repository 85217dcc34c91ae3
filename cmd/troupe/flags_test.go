//go:build integration

package main

import (
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestLongFlags_MayHaveOneDash(t *testing.T) {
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
