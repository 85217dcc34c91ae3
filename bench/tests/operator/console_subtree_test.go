//go:build integration

package operator

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treeedit"
)

// subtreeEnd is the last line of the response to a change of a subtree.
type subtreeEnd struct {
	Totals                   treeedit.Totals
	End, Reason, Fingerprint string
}

// changeSubtree requests a change of the subtree that a client sees at path. fields are further JSON fields.
func changeSubtree(t *testing.T, post func(route, body string) string, c *client.Conn, path, fields string) (last subtreeEnd) {
	t.Helper()
	stat, err := c.Exists(t.Context(), path, false)
	require.NoError(t, err)
	lines := strings.Split(strings.TrimSpace(post("subtree", fmt.Sprintf(`{"path":%q,"czxid":"%v",%s}`, path, stat.Czxid, fields))), "\n")
	require.NoError(t, json.Unmarshal([]byte(lines[len(lines)-1]), &last))
	return last
}

// The oracle is a plain client of the same user, which makes the same changes in a copy of the subtree.
func TestConsoleSubtree_DoesWhatItsUsersClientMayDo(t *testing.T) {
	t.Parallel()
	s := start(t, 1, withSuper)[0]
	super, alice := connectAs(t, s, "super:test"), connectAs(t, s, "alice:pw")
	createZnode(t, super, "/vault", "", onlyFor(alicesDigest))
	post := consoleUser(t, s, "alice", "pw")
	readable := func(perms wire.Perm, id wire.ID) []wire.ACL {
		return []wire.ACL{{Perms: wire.PermRead, ID: wire.OpenACL[0].ID}, {Perms: perms, ID: id}}
	}
	parents := map[string][]wire.ACL{
		"/hers":     onlyFor(alicesDigest),
		"/noadmin":  readable(wire.PermDelete, alicesDigest), // getACL gives alice the same ACL as for the next
		"/namesake": readable(wire.PermDelete, wire.ID{Scheme: "digest", ID: "alice:otherPassword"}),
		"/nodelete": readable(wire.PermAdmin, alicesDigest),
		"/near":     readable(wire.PermAll, wire.ID{Scheme: "ip", ID: "127.0.0.1"}),
		"/far":      readable(wire.PermAll, wire.ID{Scheme: "ip", ID: "192.0.2.1"}),
	}
	var paths []string // children first
	for parent := range parents {
		paths = append(paths, parent+"/child", parent)
	}
	paths = append(paths, "")
	for do, fields := range map[string]string{"delete": `"do":"delete"`, "acl": `"do":"acl","acl":[{"scheme":"world","id":"anyone","perms":"c"}]`} {
		root, twin := "/"+do, "/twin-"+do
		for _, top := range []string{root, twin} {
			createZnode(t, super, top, "", wire.OpenACL)
			for parent, acl := range parents {
				createZnode(t, super, top+parent, "", acl)
				createZnode(t, super, top+parent+"/child", "", wire.OpenACL)
			}
		}
		forecast := changeSubtree(t, post, super, root, fields+`,"preview":true`)
		result := changeSubtree(t, post, super, root, fields)
		allowed := 0
		for _, path := range paths {
			var refusal error
			if do == "delete" {
				refusal = alice.Delete(t.Context(), twin+path, client.AnyVersion)
			} else {
				_, refusal = alice.SetACL(t.Context(), twin+path, wire.OpenACL, client.AnyVersion)
			}
			if refusal == nil {
				allowed++
			}
			stat, err := super.Exists(t.Context(), root+path, false)
			if changed := errors.Is(err, wire.NoNode) || stat.Aversion > 0; changed != (refusal == nil) {
				t.Errorf("%s: changed = %v, but the client gets %v", root+path, changed, refusal)
			}
		}
		if forecast.Totals.Pending != allowed || result.Totals.Changed != allowed || result.End != "complete" {
			t.Errorf("%s: forecast %+v and result %+v, want %d changes in both", do, forecast, result, allowed)
		}
	}
}

func TestConsoleSubtree_SparesSystemZnodesAndReplacedRoots(t *testing.T) {
	t.Parallel()
	s := start(t, 1, withSuper)[0]
	super := connectAs(t, s, "super:test")
	createChildren(t, super, "/app", 3)
	createZnode(t, super, "/zookeeper/quota/app", "", wire.OpenACL)
	createZnode(t, super, "/zookeeper2", "", wire.OpenACL)
	post := consoleUser(t, s, "super", "test")
	const acl = `"do":"acl","acl":[{"scheme":"world","id":"anyone","perms":"r"}]`
	if got := changeSubtree(t, post, super, "/", acl); got.End != "complete" || got.Totals.Changed != 6 {
		t.Errorf("an ACL for the whole tree gives %+v, want 6 changes", got)
	}
	for _, path := range []string{"/zookeeper", "/zookeeper/quota", "/zookeeper/quota/app"} {
		if stat, err := super.Exists(t.Context(), path, false); err != nil || stat.Aversion != 0 {
			t.Errorf("%s has the stat %+v, %v; want its first ACL", path, stat, err)
		}
	}
	for name, fields := range map[string]string{"another czxid": `"do":"delete","czxid":"0x999"`, "an earlier aversion": acl} {
		if got := changeSubtree(t, post, super, "/app", fields); got.Reason != "-103" || got.Totals.Changed != 0 {
			t.Errorf("a change with %s gives %+v, want BadVersion and no change", name, got)
		}
	}

	p := &securitySetup{server: s}
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	if status, text := p.fetch(t, principal{}, "POST", "/console/subtree", `{"do":"delete","path":"/app"}`, jar); status != http.StatusUnauthorized {
		t.Errorf("a deletion without a login = %d %s, want status 401", status, text)
	}
	p.fetch(t, principal{}, "POST", "/console/login", `{"user":"super","password":"test","path":"/"}`, jar)
	for _, body := range []string{
		`{"do":"delete","path":"/"}`, `{"do":"delete","path":"/zookeeper/quota/app"}`, `{"path":"/zookeeper",` + acl + `}`,
		`{"do":"delete","path":"/app/../zookeeper"}`, `{"do":"acl","path":"/app"}`, `{"do":"acl","path":"/app","acl":[]}`, `{"path":"/app"}`, `{`,
		`{"do":"delete","path":"/app","scope":"unchanged"}`, `{"do":"delete","path":"/app","fingerprint":"00"}`, `{"do":"delete","path":"/app","scope":"all"}`,
	} {
		if status, text := p.fetch(t, principal{}, "POST", "/console/subtree", body, jar); status != http.StatusBadRequest {
			t.Errorf("%s = %d %s, want status 400", body, status, text)
		}
	}
}

func (p treePage) awaitCount(label string, count int) {
	p.t.Helper()
	p.await(fmt.Sprintf("[...document.querySelectorAll('#subtree dt')].find((e) => e.textContent === %q).nextSibling.textContent === (%d).toLocaleString('en')",
		label, count))
}

func (p treePage) descendants(path string) int {
	p.t.Helper()
	count, err := p.client.AllChildrenNumber(p.t.Context(), path)
	require.NoError(p.t, err)
	return count
}

func (p treePage) checkSubtreeDeletion() {
	createChildren(p.t, p.client, "/old", 5)
	createZnode(p.t, p.client, "/old/<b>private", "", onlyFor(nobody))
	_, err := p.client.Create(p.t.Context(), "/old/owner", nil, wire.OpenACL, wire.ModeEphemeral)
	require.NoError(p.t, err)
	p.show("/old")
	p.click("#delete-subtree")
	for label, count := range map[string]int{"Znodes in the subtree": 8, "To be deleted": 6, "Ephemeral among them": 1, "You may not delete": 2} {
		p.awaitCount(label, count)
	}
	p.awaitText("#subtree-kept", "/old/<b>private unreadable")
	p.click("#subtree-export")
	p.awaitText("#subtree-failure", "Not authorized to read /old/<b>private")
	p.picture("subtree")
	p.fill("#subtree-name", "ol")
	p.press("Enter")
	p.run(query("#subtree") + ".requestSubmit()")
	p.await(query("#subtree-confirm") + ".disabled && " + query("#subtree-confirm") + ".checkVisibility()")
	p.fill("#subtree-name", "old")
	p.press("Enter")
	p.awaitText("#subtree-state", "some znodes are unchanged")
	p.awaitCount("Deleted", 6)
	if left := p.descendants("/old"); left != 1 {
		p.t.Errorf("%d descendants are left, want 1", left)
	}
}

// The oracle is 'troupe export', before the deletion and after the import.
func (p treePage) checkExportBeforeDeletion() {
	createChildren(p.t, p.client, "/shop", 300)
	createZnode(p.t, p.client, "/shop/n00000/hers", "\x00\xff", onlyFor(alicesDigest))
	p.create("/shop/n00000-한 #", "a: \"b\"\r\n")
	p.create("/shop/large", strings.Repeat("x", 300<<10)) // it ends one of the tree's batches early
	troupe := func(args ...string) string {
		cmd := exec.Command(servertest.TroupeBinary(p.t), append(args, "--server", p.server.Addr().String(), "--auth", "digest:alice:pw")...)
		var errs strings.Builder
		cmd.Stderr = &errs
		out, err := cmd.Output()
		if err != nil {
			p.t.Fatalf("troupe %q: %v: %s", args, err, errs.String())
		}
		return string(out)
	}
	before, downloads := troupe("export", "--path", "/shop"), p.t.TempDir()
	p.do("Page.setDownloadBehavior", map[string]any{"behavior": "allow", "downloadPath": downloads}, nil)
	p.show("/shop")
	p.click("#delete-subtree")
	p.fill("#subtree-name", "shop")
	p.run(`{ const real = fetch, held = new Promise((end) => { window.releaseExport = end; });
		window.fetch = async (url, ...rest) => { if (url.startsWith('export')) await held; return real(url, ...rest); }; }`)
	p.click("#subtree-export")
	p.run(query("#subtree") + ".requestSubmit()")
	if p.run(query("#subtree-confirm")+".disabled && "+query("#subtree-confirm")+".checkVisibility()") != "true" {
		p.t.Fatal("the deletion does not wait for the export")
	}
	p.run("releaseExport()")
	p.awaitText("#subtree-exported", "Downloaded as shop.yaml.")
	p.click("#subtree-confirm")
	p.awaitText("#subtree-state", "The subtree is deleted.")
	file := filepath.Join(downloads, "shop.yaml")
	wait.Succeeds(p.t, "the browser has saved the export", func() error {
		_, err := os.Stat(file)
		return err
	})
	troupe("import", file)
	if after := troupe("export", "--path", "/shop"); after != before {
		p.t.Errorf("the import has restored %d bytes, want %d:\n%.500s\nwant\n%.500s", len(after), len(before), after, before)
	}
}

func (p treePage) checkStoppedDeletion() {
	const children = 100_000
	createChildren(p.t, p.client, "/huge", children)
	p.show("/huge")
	begin := func(count int) {
		p.click("#delete-subtree")
		p.awaitCount("To be deleted", count)
		p.fill("#subtree-name", "huge")
		p.press("Enter")
	}
	// The page itself clicks at the first progress, since the deletion might end between two looks of the test.
	p.run(`new MutationObserver((_, observer) => {
		if (!(document.getElementById('subtree-progress')?.value > 0)) return;
		observer.disconnect();
		document.getElementById('subtree-stop').click();
	}).observe(document.getElementById('dialog'), { subtree: true, attributes: true })`)
	begin(children + 1)
	p.awaitText("#subtree-state", "Stopped.")
	left := p.descendants("/huge")
	p.awaitCount("Deleted", children-left)
	p.awaitCount("Not reached", left+1)
	p.click("#subtree-close")
	begin(left + 1)
	p.awaitText("#subtree-state", "The subtree is deleted.")
	p.awaitCount("Deleted", left+1)
	p.await("location.hash === '#tree/' && !" + query(row("/huge")))
}

func (p treePage) checkSubtreeACL() {
	createChildren(p.t, p.client, "/team", 3)
	p.show("/team")
	p.click("#edit-acl")
	p.click(".acl-entry [value=r]")
	p.click("#acl-descendants")
	p.click("#dialog button.main")
	p.click("#acl-consent")
	p.click("#dialog button.main")
	p.awaitCount("To get the ACL", 4)
	p.click("#subtree-confirm")
	p.awaitText("#subtree-state", "The ACL is applied.")
	for _, path := range []string{"/team", "/team/n00002"} {
		if acl, _, err := p.client.GetACL(p.t.Context(), path); err != nil || acl[0].Perms != wire.PermAll&^wire.PermRead {
			p.t.Errorf("the ACL of %s = %v, %v; want all permissions but read", path, acl, err)
		}
	}
}
