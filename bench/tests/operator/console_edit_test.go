//go:build integration

package operator

import (
	"compress/gzip"
	"fmt"
	"io"
	"slices"
	"strings"

	"troupe/actors/actortest/require"
	"troupe/wire"
)

func (p treePage) data(path string) string {
	p.t.Helper()
	data, _, err := p.client.Get(p.t.Context(), path, false)
	require.NoError(p.t, err)
	return string(data)
}

func (p treePage) expectData(path, want string) {
	p.t.Helper()
	if got := p.data(path); got != want {
		p.t.Errorf("data of %s = %q, want %q", path, got, want)
	}
}

// replaceInEditor types over the last occurrence of a text.
func (p treePage) replaceInEditor(text, replacement string) {
	p.t.Helper()
	p.run(fmt.Sprintf("{ const e = %s, at = e.value.lastIndexOf(%q); e.focus(); e.setSelectionRange(at, at + %d); }", query("#edit-data"), text, len(text)))
	p.do("Input.insertText", map[string]any{"text": replacement}, nil)
}

// confirm clicks a button of the dialog, and waits until that has closed.
func (b *browser) confirm(button string) {
	b.t.Helper()
	b.click("dialog " + button)
	b.await("!document.getElementById('dialog').open")
}

func (p treePage) checkExactEdits() {
	edit := func(path, data string, format bool) {
		p.create(path, data)
		p.show(path)
		p.click("#edit")
		if format {
			p.click("[data-word=formatJSON]")
		}
		p.replaceInEditor("41", "42")
		p.click("[data-word=review]")
		p.awaitText("#diff ins", "42")
		p.confirm(".main")
	}
	p.create("/exact", "")
	for _, c := range []struct {
		name, data, want string
		format           bool
	}{
		{name: "crlf", data: "\ufeffa=41\r\nb=한\r\n", want: "\ufeffa=42\r\nb=한\r\n"},
		{name: "mixed", data: "A\r\n\n", want: "B\r\n\n"},
		{name: "json", format: true, data: "\ufeff" + `{"id":9007199254740993,"s":"\" ,{","n":41.0}` + "\r\n",
			want: "\ufeff{\r\n  \"id\": 9007199254740993,\r\n  \"s\": \"\\\" ,{\",\r\n  \"n\": 42.0\r\n}\r\n"},
	} {
		edit("/exact/"+c.name, c.data, c.format)
		p.expectData("/exact/"+c.name, c.want)
	}
	edit("/exact/gzip", gzipped(p.t, `{"n":41}`), false)
	r, err := gzip.NewReader(strings.NewReader(p.data("/exact/gzip")))
	require.NoError(p.t, err)
	if got, err := io.ReadAll(r); err != nil || string(got) != `{"n":42}` {
		p.t.Errorf(`the gzip value unpacks to %q, %v; want {"n":42}`, got, err)
	}
}

func (p treePage) checkJSONEdit() {
	const path = "/kafka/config/topics/orders"
	before := p.data(path)
	p.show(path)
	p.click("#edit")
	p.await("document.getElementById('edit-data').clientHeight > 500 && document.getElementById('edit-data').clientWidth > 800")
	p.replaceInEditor("}}", "}")
	p.click("[data-word=review]")
	p.awaitText("dialog", "was JSON, and no longer is")
	p.press("Enter") // cancels
	p.await("!document.getElementById('dialog').open")
	p.expectData(path, before)
	p.click("[data-word=review]")
	p.confirm(".danger")
	p.expectData(path, strings.TrimSuffix(before, "}"))
}

func (p treePage) checkConcurrentEdit() {
	for path, interfere := range map[string]func(path string){
		"/changed": func(path string) {
			_, err := p.client.Set(p.t.Context(), path, []byte("theirs"), -1)
			require.NoError(p.t, err)
		},
		"/recreated": func(path string) {
			require.NoError(p.t, p.client.Delete(p.t.Context(), path, -1))
			p.create(path, "theirs")
		},
	} {
		p.create(path, "old")
		p.show(path)
		p.click("#edit")
		p.fill("#edit-data", "mine")
		p.show("/vault")
		p.awaitText(row(path), "unsaved")
		p.show(path)
		interfere(path)
		p.awaitElement("#edit-conflict")
		p.click("[data-word=review]")
		p.click("dialog .main")
		p.awaitText("dialog", "modified concurrently")
		p.expectData(path, "theirs")
		p.confirm("[data-word=cancel]")
		p.click("#edit-conflict button")
		p.awaitText("#diff del", "theirs")
		p.confirm(".danger")
		p.expectData(path, "mine")
	}
}

// checkDiff compares all pairs of texts of up to five lines with a plain recursion.
func (p treePage) checkDiff() {
	wrong := p.run(`import('./diff.js').then(({ diffLines }) => {
		const texts = Array.from({ length: 63 }, (_, n) => (n + 1).toString(2).slice(1));
		const common = (a, b) => !a || !b ? 0 : a[0] === b[0] ? 1 + common(a.slice(1), b.slice(1)) : Math.max(common(a.slice(1), b), common(a, b.slice(1)));
		return texts.flatMap((a) => texts.filter((b) => {
			const lines = diffLines([...a].join('\n'), [...b].join('\n'));
			const only = (signs) => lines.filter((l) => signs.includes(l.sign)).map((l) => String(l.text)).join('');
			return only(' -') !== a || only(' +') !== b || only(' ').length !== common(a, b);
		}).map((b) => a + '>' + b)).join();
	})`)
	if wrong != "" {
		p.t.Errorf("the difference is wrong, or not the shortest, for %.200s", wrong)
	}
}

func (p treePage) checkACLForm() {
	const added = ".acl-entry:last-child "
	p.show("/vault")
	p.click("#edit-acl")
	p.click("#acl-add")
	p.fill(added+"[name=identity]", "app:pw")
	p.click("dialog .main")
	p.awaitText("dialog", "the password in its own field")
	p.fill(added+"[name=identity]", "app")
	p.fill(added+"[name=password]", "p:ä w")
	p.confirm(".main")
	p.awaitText("#acl", "digest:app:")
	if _, _, err := connectAs(p.t, p.server, "app:p:ä w").Get(p.t.Context(), "/vault", false); err != nil {
		p.t.Errorf("a client with the password of the form cannot read the znode: %v", err)
	}

	expectAlice := func(want wire.Perm) {
		p.t.Helper()
		acl, _, err := p.client.GetACL(p.t.Context(), "/vault")
		if err != nil || len(acl) != 2 || !slices.Contains(acl, wire.ACL{Perms: want, ID: alicesDigest}) {
			p.t.Errorf("ACL = %v, %v; want app, and alice with %s", acl, err, want.Letters())
		}
	}
	p.click("#edit-acl")
	p.click(".acl-entry [value=a]")
	p.click("dialog .main")
	p.awaitText("#acl-lockout", "cannot change it back")
	p.picture("acl")
	expectAlice(wire.PermAll)
	p.click("#acl-consent")
	p.confirm(".main")
	expectAlice(wire.PermAll &^ wire.PermAdmin)
}
