package subtree

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"troupe/wire"
)

func export(t testing.TB, nodes ...Node) []byte {
	var out bytes.Buffer
	w := NewWriter(&out)
	w.IncludeVersions = true
	for _, n := range nodes {
		if err := w.Write(n, 0); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func parse(content []byte) (all []Node, err error) {
	nodes, err := ParseExport(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	for n := range nodes.all {
		all = append(all, *n)
	}
	return all, nil
}

// FuzzText_RoundTrips checks that an export is read back unchanged, also after an editor on Windows has saved it.
func FuzzText_RoundTrips(f *testing.F) {
	for _, data := range []string{"", "null", "~", "007", "yes", "a: b", "a #b", `{"a":'b'}`, "a\nb", "a\n\nb\n", "a\n\n", "\n", " a\nb", "a \nb", "a\r\nb",
		"a\n\tb\n  c\n", "a\n---\n/b:\n# End of export", "\x00\xff", "\u0085\u2028\ufeff\ufffd\x7f", "백업 😀", "“a”", "a:", strings.Repeat("long ", 300)} {
		f.Add("x", []byte(data))
		f.Add(data, []byte(nil))
	}
	f.Fuzz(func(t *testing.T, name string, data []byte) {
		want := []Node{{Path: "/a/" + name, Data: data, ACL: wire.OpenACL}, open("/next", "")}
		if !wire.ValidKeeperPath(want[0].Path) {
			return
		}
		text := export(t, want...)
		var edited strings.Builder
		for line := range strings.Lines("\ufeff" + string(text)) {
			edited.WriteString(strings.TrimRight(line, " \t\n") + "\r\n")
		}
		for _, content := range [][]byte{text, []byte(edited.String())} {
			got, err := parse(content)
			for i := range got {
				got[i].Line = 0
			}
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s\ngot %+v, %v, want %+v", content, got, err, want)
			}
		}
	})
}

func TestExportFormat_SampleRoundTrips(t *testing.T) {
	want := must(os.ReadFile("testdata/sample.yaml"))
	if got := export(t, must(parse(want))...); !bytes.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestExport_SequentialNamesDoNotRepeatWhenImportSkipsAChild(t *testing.T) {
	ctx, c := t.Context(), connect(t, server(t))
	must(c.conn.Create(ctx, "/queue", nil, wire.OpenACL, wire.ModePersistent))
	must(c.conn.Create(ctx, "/queue/n-0000000000", nil, wire.OpenACL, wire.ModeEphemeral))
	must(c.conn.Create(ctx, "/queue/n-0000000001", nil, wire.OpenACL, wire.ModePersistent))
	var out bytes.Buffer
	w := NewWriter(&out)
	if err := errors.Join(c.Walk(ctx, "/queue", nil, func(n Node, s wire.Stat) error { return w.Write(n, s.NumChildren) }), w.Close()); err != nil {
		t.Fatal(err)
	}
	nodes := must(parse(bytes.ReplaceAll(out.Bytes(), []byte("/queue"), []byte("/copy"))))
	apply(t, c, nodes, Options{ExactSequenceCounters: true})
	if got := walk(t, c, "/copy")[0].NextSequence; got != 2 {
		t.Errorf("next sequence number = %d, want 2, after importing\n%s", got, &out)
	}
}

func TestRead_ErrorHasLineNumber(t *testing.T) {
	const good = "/a:\n  acl: world:anyone:r\n"
	for text, want := range map[string]string{
		"":                                        "line 1: the file has no znodes",
		"```yaml\n" + good + "```":                "line 1: invalid YAML: found character that cannot start any token; remove",
		"just text":                               "line 1: expected a znode path",
		good + "b:\n":                             `line 3: "b" is not a valid path`,
		good + good:                               "line 3: /a is already defined in line 1",
		good + "/zookeeper/quota:\n":              "line 3: /zookeeper/quota is reserved for the server",
		good + "/b:\n  acl: []\n":                 "line 3: /b has an empty acl",
		good + "  date: x\n":                      `line 3: unknown field "date"`,
		good + "  data: {\"a\": 1}\n":             "line 3: the field data must be a string",
		good + "  data: a\n  data: b\n":           "line 4: data is given twice",
		good + "  data: a\n  base64: YQ==\n":      "line 1: /a has both",
		good + "  base64: '***'\n":                "line 3: illegal base64",
		good + "  data: !!binary YQ==\n":          "line 3: the YAML tag",
		good + "  data: caf\xe9\n":                "line 3: this is not UTF-8",
		good + "  data: a\x1b\n":                  "line 3: control character U+001B",
		good + "  data: a: b\n":                   "line 3: invalid YAML",
		good + "  kind: ttl\n":                    "line 1: /a needs both",
		good + "  kind: ttl\n  ttl: 5000\n":       "line 4: ttl is",
		good + "  sequence: -1\n":                 "line 3: sequence is",
		"/a:\n  acl: world:anyone:rx\n":           "line 2: unknown permission",
		"/a:\n  acl:\n  - digest:joe:x:r\n":       "line 3: the password hash",
		"/a:\n  acl: world:anyone:r,ip:1.1.1.1:r": "line 2: invalid ACL id",
		exportHeader + "\n" + good:                "line 3: the file is truncated",
	} {
		if _, err := parse([]byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestRead_RefusesUTF16ThatEndsWithHalfACharacter(t *testing.T) {
	text := []byte{0xff, 0xfe}
	for _, c := range []byte("/a:\n  acl: world:anyone:r\n  data: abc") {
		text = append(text, c, 0)
	}
	if got, err := parse(text[:len(text)-1]); !errors.Is(err, errPartialUTF16) {
		t.Errorf("got %+v, %v, want %v", got, err, errPartialUTF16)
	}
}

func TestRead_ErrorLineNumberIsCorrectInLargeFile(t *testing.T) {
	var nodes []Node
	for i := range 5 {
		nodes = append(nodes, open(fmt.Sprint("/n", i), strings.Repeat("x", 1<<20)))
	}
	text := append(export(t, nodes...), "/n0:\n"...)
	_, err := parse(text)
	if got, _ := errors.AsType[*LineError](err); got == nil || got.Line != bytes.Count(text, []byte("\n")) {
		t.Errorf("got %v, want an error in the last line", err)
	}
}
