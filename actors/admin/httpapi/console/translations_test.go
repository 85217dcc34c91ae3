package console

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/ensemble/reason"
)

// joined matches the end of a string literal that continues in the next line.
var joined = regexp.MustCompile(`" \+\s*"`)

// source returns the text of Go files, with string literals that span several lines joined.
func source(t *testing.T, folders ...string) string {
	t.Helper()
	var all strings.Builder
	for _, dir := range folders {
		files, err := filepath.Glob(dir + "/*.go")
		if err != nil || len(files) == 0 {
			t.Fatalf("no Go files found in %s: %v", dir, err)
		}
		for _, f := range files {
			b, err := os.ReadFile(f)
			if err != nil {
				t.Fatal(err)
			}
			all.Write(b)
		}
	}
	return joined.ReplaceAllString(all.String(), "")
}

// Every translated message must still be produced by the server, and every unavailability reason must have a
// translation.
func TestTranslations_CoverServerMessages(t *testing.T) {
	words, err := staticFiles.ReadFile("translations.js")
	if err != nil {
		t.Fatal(err)
	}
	_, said, _ := strings.Cut(string(words), "said: {")
	said = strings.ReplaceAll(said, `\'`, "’")
	servers := source(t, "..", "../overload", "../../monitor")
	for _, r := range reason.AllTemplates() {
		servers += "\n" + r.Text
	}
	servers = strings.ReplaceAll(servers, "'", "’")
	known := regexp.MustCompile(`(?m)^ +'([^']+)':`).FindAllStringSubmatch(said, -1)
	if len(known) < 15 {
		t.Fatalf("found only %d translations, want at least 15", len(known))
	}
	system := regexp.MustCompile(`^\{\}: (no space|read-only|permission|input)`) // messages that come from the operating system
	for _, k := range known {
		for _, part := range strings.Split(k[1], "{}") {
			if !system.MatchString(k[1]) && !strings.Contains(servers, part) {
				t.Errorf("the translated text %q does not occur in the server's source", part)
			}
		}
	}
	for _, r := range reason.AllTemplates() {
		if !strings.Contains(said, "'"+strings.ReplaceAll(r.Text, "'", "’")+"'") {
			t.Errorf("the message %q has no translation", r.Text)
		}
	}
}

// TestTranslations_KeepEveryArgument: translate in page.js fills in only numbered placeholders, so a bare {} would be
// shown in place of the address or the error.
func TestTranslations_KeepEveryArgument(t *testing.T) {
	words, err := staticFiles.ReadFile("translations.js")
	if err != nil {
		t.Fatal(err)
	}
	_, said, _ := strings.Cut(strings.ReplaceAll(string(words), `\'`, "’"), "said: {")
	pairs := regexp.MustCompile(`'([^']+)':\s+'([^']+)'`).FindAllStringSubmatch(said, -1)
	if want := len(reason.AllTemplates()); len(pairs) < want {
		t.Fatalf("found %d translations, want at least %d", len(pairs), want)
	}
	for _, p := range pairs {
		for i := range strings.Count(p[1], "{}") {
			if want := fmt.Sprintf("{%d}", i); !strings.Contains(p[2], want) {
				t.Errorf("translation of %q = %q, want %s in it", p[1], p[2], want)
			}
		}
	}
}
