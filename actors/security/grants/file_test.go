package grants

import (
	"slices"
	"strings"
	"testing"

	"troupe/wire"
)

func user(name string) wire.ID { return wire.ID{Scheme: "sasl", ID: name} }

const sample = "# PATH ACCESS IDENTITY\r\n" +
	"/app rw sasl:app\r\n\n" +
	"\t/teams/billing \t r  sasl:solr/host@EXAMPLE.COM \n" +
	`/reports r x509:CN=Doe\, Jane,O="A B"` + "\n" +
	`"/with a space" rw "sasl:Jane Doe@EXAMPLE.COM"` + "\n" +
	`"/*" r sasl:end` + "\n" +
	"end\n# a comment may follow\n"

func TestParse_ReadsEachForm(t *testing.T) {
	want := []Grant{
		{Path: "/app", Access: ReadWrite, Identity: user("app")},
		{Path: "/teams/billing", Access: ReadOnly, Identity: user("solr/host@EXAMPLE.COM")},
		{Path: "/reports", Access: ReadOnly, Identity: wire.ID{Scheme: "x509", ID: `CN=Doe\, Jane,O="A B"`}},
		{Path: "/with a space", Access: ReadWrite, Identity: user("Jane Doe@EXAMPLE.COM")},
		{Path: "/*", Access: ReadOnly, Identity: user("end")},
	}
	if got, err := Parse([]byte(sample)); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, error %v; want %q", got, err, want)
	}
}

func TestParse_RefusesEveryFileThatIsCutShort(t *testing.T) {
	for length := range strings.Index(sample, "\nend\n") + len("\nend") {
		if got, err := Parse([]byte(sample[:length])); err == nil {
			t.Errorf("%q gives %q, want an error", sample[:length], got)
		}
	}
}

func TestParse_NamesTheLineAndTheMistake(t *testing.T) {
	for line, want := range map[string]string{
		"/app rw":                    "want a path, r or rw, and an identity",
		"/app cdrwa sasl:app":        "want a path, r or rw, and an identity",
		"sasl:app rw /app":           "not the path of a znode",
		"/app/ rw sasl:app":          "not the path of a znode",
		"/app/../x rw sasl:app":      "not the path of a znode",
		`"/app"x rw sasl:app`:        "not the path of a znode",
		"/app/* rw sasl:app":         "no wildcards",
		"/app rw app":                "want the identity",
		"/app rw sasl:":              "want the identity",
		"/app rw world:anyone":       "want the identity",
		"/app rw digest:app:secret":  "want the identity",
		"/app rw sasl:a sasl:b":      "one identity",
		"/app rw sasl:a\x00":         "one identity",
		"/app rw sasl:\xff":          "UTF-8",
		"/app rw x509:CN=a # a team": "comment",
		`/app rw "sasl:a" # a team`:  "text follows",
		`user_app="secret";`:         "want a path",
	} {
		_, err := Parse([]byte("\n" + line + "\nend\n"))
		if err == nil || !strings.HasPrefix(err.Error(), "line 2: ") || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got the error %v, want line 2 and %q, without a secret", line, err, want)
		}
	}
	if _, err := Parse([]byte("end\n/app rw sasl:app\n")); err == nil || !strings.Contains(err.Error(), "line 2: move it above") {
		t.Errorf("a line that was appended: got the error %v, want the advice to move it", err)
	}
}

func FuzzParse_FormatGivesTheSameGrants(f *testing.F) {
	f.Add(sample)
	f.Add("/a r \"x509:CN=a \"\n/b r \"sasl:a\\nend\"\nend")
	f.Fuzz(func(t *testing.T, text string) {
		all, err := Parse([]byte(text))
		if err != nil {
			return
		}
		if again, err := Parse(Format(all)); err != nil || !slices.Equal(again, all) {
			t.Errorf("%q gives %q, error %v; want %q", Format(all), again, err, all)
		}
	})
}
