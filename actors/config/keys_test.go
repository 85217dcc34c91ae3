package config

import (
	"cmp"
	"os"
	"strings"
	"testing"
)

// TestKeys_DocumentedDefaultsMatchParser: the defaults in the table are those of the parser, and the texts fit into the
// manual's table.
func TestKeys_DocumentedDefaultsMatchParser(t *testing.T) {
	base, _, err := parseString(enough)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]string{}
	for _, k := range Keys() {
		name := strings.ToLower(k.Name)
		if other, ok := seen[name]; ok {
			t.Errorf("the keys %s and %s are equal, ignoring case", k.Name, other)
		}
		seen[name] = k.Name
		if keyName(k.Name) != k.Name {
			t.Errorf("the key %s has a prefix that the parser strips, so it can never match", k.Name)
		}
		if k.Description == "" || strings.HasSuffix(k.Description, ".") || strings.ContainsAny(k.Description, "\n|") {
			t.Errorf("%s: %q is not one sentence for a table", k.Name, k.Description)
		}
		if k.Default == "" || strings.HasPrefix(k.Name, clientPrefix) {
			continue
		}
		if k.Name == "initLimit" || k.Name == "syncLimit" {
			continue // only an ensemble has them: see TestLimits_DefaultInAnEnsemble
		}
		line := k.Name + "=" + k.Default
		got, warnings, err := parseString(enough + line + "\n")
		got.Admin.Address = base.Admin.Address // any admin key gives the admin server the client port's address
		got.Admin.SuperUsersOnlyIsSet = false
		if err != nil || len(warnings) > 0 {
			t.Errorf("the default %s gives warnings %v, error %v; want none", line, warnings, err)
		} else if d := describe(got, base); d != "" {
			t.Errorf("the documented default %s differs from the parser's:\n%s", line, d)
		}
	}
}

// TestKeys_RefusedAndIgnoredKeysAreReported gives each key a value that is not its default: refused keys are refused,
// and ignored keys cause a warning.
func TestKeys_RefusedAndIgnoredKeysAreReported(t *testing.T) {
	asking := map[string]string{"false": "true", "true": "false", "need": "want", "yes": "no", "0": "2281", "-1": "1", "3": "1",
		"autopurge.purgeInterval": "0", "db.autocreate": "x"}
	for _, k := range Keys() {
		value := cmp.Or(asking[k.Name], asking[k.Default], "/x")
		line := strings.TrimSuffix(k.Name, "*") + "=" + value
		if strings.HasSuffix(k.Name, ".*") {
			line = strings.TrimSuffix(k.Name, "*") + "x=" + value
		}
		_, warnings, err := parseString(enough + pair + certificates + secured + line + "\n")
		warned := strings.Contains(describeWarnings(warnings), strings.TrimSuffix(k.Name, "*"))
		refused := err != nil && strings.Contains(err.Error(), strings.TrimSuffix(k.Name, "*"))
		if k.KeySupport == Refused && !refused || k.KeySupport == Ignored && (refused || !warned) {
			t.Errorf("%s: got warnings and error that do not fit its support level %s: %v, %v", line, k.KeySupport, warnings, err)
		}
	}
}

// TestKeys_IncludeEveryApacheKey: every key of Apache ZooKeeper is in the table, if only as ignored.
func TestKeys_IncludeEveryApacheKey(t *testing.T) {
	data, err := os.ReadFile("testdata/apache-keys.txt")
	if err != nil {
		t.Fatal(err)
	}
	known, n := newKeyIndex(Keys()), 0
	for name := range strings.Lines(string(data)) {
		name = strings.TrimSpace(name)
		if strings.HasPrefix(name, "#") {
			continue
		}
		n++
		if _, ok := known.find(name); !ok {
			t.Errorf("the Apache ZooKeeper key %s is missing from the table", name)
		}
	}
	if n < 200 {
		t.Errorf("checked only %d keys, want at least 200", n)
	}
}
