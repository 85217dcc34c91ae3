package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// openWith reads a zoo.cfg with further lines, and a java.env with flags.
func openWith(t *testing.T, lines, flags string) *parser {
	dir := t.TempDir()
	for name, text := range map[string]string{"zoo.cfg": enough + lines + "\n", "java.env": "JVMFLAGS='" + flags + "'\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p, err := Loader{}.open(filepath.Join(dir, "zoo.cfg"), nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestProtections_AreLiftedAsInZooKeeper has the answers of ZooKeeper 3.9.6 and 3.10.0, which testdata/Protections.java records.
func TestProtections_AreLiftedAsInZooKeeper(t *testing.T) {
	recorded, err := os.ReadFile("testdata/protections.txt")
	if err != nil {
		t.Fatal(err)
	}
	asked := map[string]bool{}
	for line := range strings.Lines(string(recorded)) {
		fields := strings.Fields(line)
		written := map[string]string{fields[0]: fields[1]}
		p := openWith(t, written["line"], written["flag"])
		key, value, _ := strings.Cut(fields[1], "=")
		name := keyName(key)
		asked[name] = true
		isLifted := p.entries[name].value == value
		if isLifted != (fields[2] == "lifts") || !isLifted && len(p.warnings)+len(p.problems) == 0 {
			t.Errorf("in ZooKeeper, the %s; here lifted = %t, with the warnings %v", strings.TrimSpace(line), isLifted, p.warnings)
		}
	}
	for name := range protections {
		if !asked[name] {
			t.Errorf("ZooKeeper has not been asked about %s", name)
		}
	}
}

func TestProtections_WithSeveralSettings(t *testing.T) {
	const required = "enforce.auth.enabled=true\nenforce.auth.schemes=digest\n"
	const requiredByFlags = "-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest"
	for name, c := range map[string]struct {
		lines, flags, problem string
		skipsACL              bool
	}{
		"a synonym replaces a flag":      {lines: "skipACL=true", flags: "-Dzookeeper.skipACL=yes"},
		"an unread line replaces none":   {lines: "skipACL=yes\nzookeeper.skipACL=true", skipsACL: true},
		"any spelling restricts":         {lines: "zookeeper.skipACL=no", flags: "-Dzookeeper.skipACL=yes"},
		"an unread line against a line":  {lines: required + "zookeeper.enforce.auth.enabled=false", problem: "remove one of the two"},
		"an unread line against a flag":  {lines: "zookeeper.enforce.auth.schemes=ip", flags: requiredByFlags, problem: "remove one of the two"},
		"an unread line that agrees":     {lines: "zookeeper.enforce.auth.enabled=true", flags: requiredByFlags},
		"schemes without their switch":   {lines: "enforce.auth.schemes=digest", problem: "no client has to authenticate"},
		"those as a flag":                {flags: "-Dzookeeper.enforce.auth.schemes=digest", problem: "no client has to authenticate"},
		"the switch is a flag":           {lines: "enforce.auth.schemes=digest", flags: "-Dzookeeper.enforce.auth.enabled=true"},
		"the switch is off":              {lines: "enforce.auth.schemes=digest\nenforce.auth.enabled=false"},
		"a template without any schemes": {lines: "enforce.auth.schemes="},
	} {
		got, _, err := openWith(t, c.lines, c.flags).finish()
		if (err != nil) != (c.problem != "") || err != nil && !strings.Contains(err.Error(), c.problem) || got.SkipACL != c.skipsACL {
			t.Errorf("%s: got SkipACL = %t, %v; want %t, %q", name, got.SkipACL, err, c.skipsACL, c.problem)
		}
	}
}
