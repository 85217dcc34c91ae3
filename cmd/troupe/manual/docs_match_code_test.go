package manual

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/cluster/quorum"
	"troupe/wire"
)

// sources returns the text of the non-test Go files under some directories, with concatenated string literals joined.
func sources(t *testing.T, folders ...string) string {
	t.Helper()
	var b strings.Builder
	for _, folder := range folders {
		err := filepath.WalkDir(filepath.Join("..", "..", "..", folder), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			b.Write(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return regexp.MustCompile(`" \+\s*"`).ReplaceAllString(b.String(), "")
}

// pagesAndContributorGuides returns the texts of the manual and of the guides in .github, by file name.
func pagesAndContributorGuides(t *testing.T) map[string]string {
	t.Helper()
	guides, _ := filepath.Glob("../../../.github/contributing/*.md") // fails only for a bad pattern
	texts := make(map[string]string)
	for _, file := range guides {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		texts[file] = string(text)
	}
	for _, p := range Pages {
		texts[p.File()] = p.Text()
	}
	return texts
}

// textUnder returns the text of a page under a second-level heading.
func textUnder(t *testing.T, page, heading string) string {
	t.Helper()
	text := pageNamed(t, page).Text()
	_, rest, found := strings.Cut(text, "## "+heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", page, heading)
	}
	rest, _, _ = strings.Cut(rest, "\n## ")
	return rest
}

func TestTroubleshooting_PageQuotesOnlyMessagesThatExistInSource(t *testing.T) {
	said := sources(t, "actors", "persistence", "cluster", "cmd/troupe")
	rows := regexp.MustCompile("(?m)^\\| `([^`]+)` \\|").
		FindAllStringSubmatch(textUnder(t, "troubleshooting", "The server does not start")+textUnder(t, "troubleshooting", "Backup failures"), -1)
	if len(rows) < 5 {
		t.Fatalf("found %d messages in the manual, want at least 5", len(rows))
	}
	for _, row := range rows {
		for part := range strings.SplitSeq(row[1], "…") {
			if !strings.Contains(said, strings.TrimSpace(part)) {
				t.Errorf("the source lacks %q, which is part of the documented message %q", part, row[1])
			}
		}
	}
}

func TestLimits_DocumentedLimitsMatchTheCode(t *testing.T) {
	limits := pageNamed(t, "limits").Text()
	for _, l := range []struct{ page, folder, code string }{
		{"a connect request | 1 KiB", "actors/clientconn/session", `maxConnectRequestBytes\s+= 1 << 10`},
		{"| 512, `globalOutstandingLimit`", "actors/clientconn/gateway", `maxOutstandingPerConn = 512`},
		{"one per 4 KiB of request or reply", "cluster/fair", `UnitBytes = 4 << 10`},
		{"grown by 2 % since", "actors/admission", `refuseGrowth\s+= 2\b`},
		{"grown by 4 % since", "actors/admission", `evictGrowth\s+= 4\b`},
		{"the session timeout, and at least 30 s", "actors/clientconn/session", `minDrainTimeout = 30 \* time.Second`},
		{"a multiRead's results | 16 MiB", "actors/data/tree", `maxMultiRead = 16 << 20`},
		{"a client's identities | 8 KiB", "actors/clientconn/session", `maxIdentities = 8 << 10`},
	} {
		if !strings.Contains(limits, l.page) {
			t.Errorf("the page does not say %q", l.page)
		}
		if !regexp.MustCompile(l.code).MatchString(sources(t, l.folder)) {
			t.Errorf("%s has another limit than the page: %q", l.folder, l.page)
		}
	}
}

func TestMonitoring_PageNamesOnlyMetricsThatExist(t *testing.T) {
	there := sources(t, "actors/admin/monitor")
	names := regexp.MustCompile(`\b[a-z]+(?:_[a-z]+)+\b`).FindAllString(textUnder(t, "monitoring", "Metrics"), -1)
	if len(names) < 10 {
		t.Fatalf("found %d names in the manual, want at least 10", len(names))
	}
	for _, name := range names {
		name = strings.TrimSuffix(name, "_count")
		if !strings.Contains(there, `"`+name) {
			t.Errorf("there is no metric %s", name)
		}
	}
}

func TestMessages_ReferOnlyToExistingManualPages(t *testing.T) {
	named := regexp.MustCompile(`(?:see ([A-Z][a-z ]+) in )?'troupe help ([a-z-]+)'`).
		FindAllStringSubmatch(sources(t, "actors", "persistence", "cluster", "cmd/troupe"), -1)
	if len(named) < 3 {
		t.Fatalf("found %d source locations in the manual, want at least 3", len(named))
	}
	for _, m := range named {
		if !slices.ContainsFunc(Pages, func(p Page) bool { return p.Name == m[2] }) {
			t.Errorf("%q: there is no such page", m[0])
		} else if m[1] != "" {
			textUnder(t, m[2], m[1])
		}
	}
}

func TestPages_ShowOnlyCommandsThatExist(t *testing.T) {
	registered := sources(t, "cmd/troupe", "bench/chaos", "bench/command")
	shown := regexp.MustCompile(`(?m)^ *(?:\./)?troupe ([a-z-]+)`)
	for file, text := range pagesAndContributorGuides(t) {
		for _, m := range shown.FindAllStringSubmatch(text, -1) {
			if !regexp.MustCompile(`Use:\s+"` + m[1] + `\b`).MatchString(registered) {
				t.Errorf("%s shows troupe %s, which is not a command", file, m[1])
			}
		}
	}
}

// private lists the environment variables that need no documentation, because they are only passed internally to child
// processes.
var private = []string{"TROUPE_FAULTS", "TROUPE_HOSTILE_DISCARD", "TROUPE_HOSTILE_NEIGHBOUR", "TROUPE_PRIVATE_NETWORK",
	"TROUPE_PLANTED_BUG", "TROUPE_TAKEOVER_RUN", "TROUPE_INTERRUPTIONS_RUN", "TROUPE_GUEST_BINARY",
	"TROUPE_DEFAULTS", "TROUPE_DEFAULT_JVMFLAGS", "TROUPE_CONTAINER_IS_SET_UP", "TROUPE_RESTRICTS_ROOT", "TROUPE_GENERATED_JAAS",
	"TROUPE_GENERATED_SECRET", "TROUPE_GRACE_PERIOD", "TROUPE_STATEFULSET", "TROUPE_STOCK_MODE", "TROUPE_STOCK_SPREAD"}

func TestPages_DocumentEveryEnvironmentVariable(t *testing.T) {
	names := regexp.MustCompile(`TROUPE_[A-Z_]*[A-Z]`)
	listed, read := map[string]bool{}, map[string]bool{}
	for _, text := range pagesAndContributorGuides(t) {
		for _, name := range names.FindAllString(text, -1) {
			listed[name] = true
		}
	}
	root := filepath.Join("..", "..", "..")
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) != ".go" && path != filepath.Join(root, ".ci", "run") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, name := range names.FindAllString(string(text), -1) {
			read[name] = true
		}
		return err
	})
	if err != nil || len(read) < len(private) {
		t.Fatalf("found %d environment variables in the source, error %v; want more", len(read), err)
	}
	for name := range read {
		if !listed[name] && !slices.Contains(private, name) {
			t.Errorf("no page documents %s", name)
		}
	}
	for name := range listed {
		if !read[name] {
			t.Errorf("the manual documents %s, but no code reads it", name)
		}
	}
}

func TestMembership_FailureToleranceMatchesTheQuorumRule(t *testing.T) {
	rows := regexp.MustCompile(`(?m)^\| (\d) \| (\d) \|`).FindAllStringSubmatch(textUnder(t, "membership", "How many servers"), -1)
	if len(rows) < 5 {
		t.Fatalf("found %d table rows, want at least 5", len(rows))
	}
	for _, row := range rows {
		var voters []wire.ServerID
		for id := '1'; id <= rune(row[1][0]); id++ {
			voters = append(voters, wire.ServerID(id-'0'))
		}
		for _, more := range []int{0, 1} {
			runs := map[wire.ServerID]bool{}
			for _, id := range voters[int(row[2][0]-'0')+more:] {
				runs[id] = true
			}
			if works := (quorum.Majority{Voters: voters}).IsQuorum(runs); works != (more == 0) {
				t.Errorf("with %s voters and %d running, quorum = %v, which contradicts the manual", row[1], len(runs), works)
			}
		}
	}
}
