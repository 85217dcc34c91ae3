package manual

import (
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/config"
)

var update = flag.Bool("update", false, "regenerate the configuration reference")

func TestPages_MatchTheEmbeddedFiles(t *testing.T) {
	have, err := fs.Glob(files, "*")
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, p := range Pages {
		want = append(want, p.File())
		if !strings.HasPrefix(p.Text(), "# ") {
			t.Errorf("%s does not begin with a title", p.File())
		}
	}
	slices.Sort(have)
	slices.Sort(want)
	if !slices.Equal(have, want) {
		t.Errorf("embedded files = %v, want the listed pages %v", have, want)
	}
}

// pageNamed returns the page with this current name.
func pageNamed(t *testing.T, name string) Page {
	t.Helper()
	i := slices.IndexFunc(Pages, func(p Page) bool { return p.Name == name })
	if i < 0 {
		t.Fatalf("there is no page %q", name)
	}
	return Pages[i]
}

// picture matches an HTML image tag. Its second group is the target, as in the regexp for Markdown links.
var picture = regexp.MustCompile(`<img (src)="([^"]+)"`)

func TestPages_HaveNoBrokenLinks(t *testing.T) {
	top := filepath.Join("..", "..", "..")
	var pages []string
	for _, pattern := range []string{"README.md", "bench/*.md", "bench/tests/*/*.md", ".github/*.md", ".github/contributing/*.md"} {
		found, err := filepath.Glob(filepath.Join(top, pattern))
		if err != nil || len(found) == 0 {
			t.Fatalf("%s matches %v, error %v; want some pages", pattern, found, err)
		}
		pages = append(pages, found...)
	}
	for _, p := range Pages {
		pages = append(pages, p.File())
	}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Error(err)
			continue
		}
		for _, m := range append(linkPattern.FindAllStringSubmatch(string(text), -1), picture.FindAllStringSubmatch(string(text), -1)...) {
			target, heading, _ := strings.Cut(m[2], "#")
			if strings.Contains(target, "://") {
				continue
			}
			to := page
			if target != "" {
				to = filepath.Join(filepath.Dir(page), target)
			}
			b, err := os.ReadFile(to)
			if info, dir := os.Stat(to); dir == nil && info.IsDir() {
				continue
			}
			if err != nil {
				t.Errorf("%s: %v", page, err)
			} else if heading != "" && !slices.Contains(anchors(string(b)), heading) {
				t.Errorf("%s: %s has no heading #%s", page, to, heading)
			}
		}
	}
}

func TestContents_LinksToEveryPage(t *testing.T) {
	text := pageNamed(t, ContentsPage).Text()
	for _, p := range Pages[1:] {
		if !strings.Contains(text, "("+p.File()) {
			t.Errorf("the contents do not link to %s", p.File())
		}
	}
}

var noAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)

// anchors returns the URL fragments of a page's headings.
func anchors(text string) (all []string) {
	for line := range strings.Lines(text) {
		if title, ok := strings.CutPrefix(strings.TrimLeft(line, "#"), " "); ok && strings.HasPrefix(line, "#") {
			all = append(all, strings.ReplaceAll(noAnchor.ReplaceAllString(strings.ToLower(strings.TrimSpace(title)), ""), " ", "-"))
		}
	}
	return all
}

func TestKeys_ConfigReferenceMatchesTheParser(t *testing.T) {
	const file, begin = "keys.md", "\n## Supported settings\n"
	head, _, found := strings.Cut(pageNamed(t, "keys").Text(), begin)
	if !found {
		t.Fatalf("%s has no heading %q", file, strings.TrimSpace(begin))
	}
	checkGenerated(t, file, head+begin+keysTable())
}

// checkGenerated fails the test if a page differs from its generated text. With -update it rewrites the page instead.
func checkGenerated(t *testing.T, file, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("%s is out of date (%v); regenerate it with: go test ./cmd/troupe/manual -update", file, err)
	}
}

// keysTable lists the supported keys, then the refused and the ignored ones, grouped by reason.
func keysTable() string {
	var b strings.Builder
	b.WriteString("\n| key | default | what it does |\n|---|---|---|\n")
	for _, row := range supportedRows() {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", strings.Join(row.names, "`, `"), row.defaultValue, EscapeCell(row.description))
	}
	together(&b, config.Refused,
		"## Refused settings\n\nIgnoring these settings would weaken security or safety. "+
			"They prevent the start, unless their value matches what Troupe does anyway.", "the setting")
	together(&b, config.Ignored,
		"## Ignored settings\n\nThese settings have no effect. The server warns at startup if a value asks for something that Troupe does not do.", "reason")
	return b.String()
}

type keyRow struct {
	names                     []string
	defaultValue, description string
}

// storeOptions describes the keys that every key store and trust store has beside its location.
var storeOptions = map[string]string{
	"type":         "the store's format: JKS, PKCS12 or PEM; optional, because the format is detected from the file's content",
	"password":     "the store's password",
	"passwordPath": "a file that contains the store's password; it takes precedence over the password in zoo.cfg",
}

// supportedRows returns the rows of the supported keys. Neighbors that mean the same share a row, and the options of all
// stores share the last three.
func supportedRows() (rows []keyRow) {
	keysByOption := map[string][]string{}
	for _, k := range config.Keys() {
		if k.KeySupport != config.Supported {
			continue
		}
		_, option, _ := strings.Cut(k.Name, "Store.")
		last := len(rows) - 1
		switch {
		case storeOptions[option] != "":
			keysByOption[option] = append(keysByOption[option], k.Name)
		case last >= 0 && rows[last].description == k.Description && rows[last].defaultValue == k.Default:
			rows[last].names = append(rows[last].names, k.Name)
		default:
			rows = append(rows, keyRow{names: []string{k.Name}, defaultValue: k.Default, description: k.Description})
		}
	}
	for _, option := range slices.Sorted(maps.Keys(keysByOption)) {
		rows = append(rows, keyRow{names: keysByOption[option], description: storeOptions[option]})
	}
	return rows
}

func together(b *strings.Builder, e config.KeySupport, intro, column string) {
	fmt.Fprintf(b, "\n%s\n\n| keys | %s |\n|---|---|\n", intro, column)
	var reasons []string
	names := map[string][]string{}
	for _, k := range config.Keys() {
		if k.KeySupport == e {
			if names[k.Description] == nil {
				reasons = append(reasons, k.Description)
			}
			names[k.Description] = append(names[k.Description], "`"+k.Name+"`")
		}
	}
	for _, r := range reasons {
		fmt.Fprintf(b, "| %s | %s |\n", strings.Join(names[r], ", "), EscapeCell(r))
	}
}

// TestFormat_RemovesMarkupAndWraps checks that formatted pages have no markup, and that only code and single words
// exceed the width.
func TestFormat_RemovesMarkupAndWraps(t *testing.T) {
	for _, p := range Pages {
		text := Format(p.Text(), 80)
		for line := range strings.Lines(text) {
			if strings.Contains(line, "](") && !strings.HasPrefix(line, "    ") || strings.HasPrefix(line, "|") || strings.HasPrefix(line, "#") {
				t.Errorf("page %s still has Markdown markup in the line %q", p.Name, line)
			}
			words := strings.Fields(line)
			if !strings.HasPrefix(line, "    ") && len(words) > 1 && len([]rune(line)) > 81 {
				t.Errorf("%s has a line of %d characters, want at most 81: %q", p.Name, len([]rune(line)), line)
			}
		}
	}
}
