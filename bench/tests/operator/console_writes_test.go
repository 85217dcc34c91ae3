//go:build integration

package operator

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httputil"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

func (p treePage) expectACL(path string, want []wire.ACL) {
	p.t.Helper()
	if got, _, err := p.client.GetACL(p.t.Context(), path); err != nil || !slices.Equal(got, want) {
		p.t.Errorf("ACL of %s = %v, %v; want %v", path, got, err, want)
	}
}

func (p treePage) checkACLOfReplacedZnode() {
	p.create("/replaced", "")
	p.show("/replaced")
	p.click("#edit-acl")
	p.click(".acl-entry [value=d]")
	require.NoError(p.t, p.client.Delete(p.t.Context(), "/replaced", client.AnyVersion))
	createZnode(p.t, p.client, "/replaced", "secret", onlyFor(alicesDigest))
	p.click("dialog .main")
	p.awaitText("dialog", "modified concurrently")
	p.expectACL("/replaced", onlyFor(alicesDigest))
	p.confirm("[data-word=cancel]")
}

func (p treePage) checkACLPreview() {
	p.create("/teams", "")
	createZnode(p.t, p.client, "/teams/done", "", onlyFor(alicesDigest))
	for i := range 5 {
		createZnode(p.t, p.client, fmt.Sprint("/teams/t", i), "", []wire.ACL{{Perms: wire.PermAll &^ wire.PermDelete, ID: alicesDigest},
			{Perms: wire.PermRead, ID: wire.ID{Scheme: "ip", ID: fmt.Sprint("10.0.0.", i)}}})
	}
	chooseScheme := func(scheme string) {
		p.run(fmt.Sprintf("{ const e = %s; e.value = %q; for (const type of ['input', 'change']) e.dispatchEvent(new Event(type, { bubbles: true })); }",
			query("[name=scheme]"), scheme))
	}
	p.show("/teams")
	p.click("#edit-acl")
	p.click("#acl-descendants")
	chooseScheme("ip")
	p.fill("[name=identity]", "10.0.0.300")
	p.click("dialog .main")
	p.awaitText("dialog", "The ACL is not valid")
	chooseScheme("auth")
	p.click("dialog .main")
	p.awaitCount("To get the ACL", 6)
	p.awaitCount("Have it already", 1)
	p.awaitText("#subtree-auth", "auth stands for you: alice")
	p.picture("subtree-preview")
	p.await(`[...document.querySelectorAll('#subtree-replaced tr, #subtree-confirm, #subtree-close')].every((e) => {
		const r = e.getBoundingClientRect();
		return e.contains(document.elementFromPoint(r.left + 20, r.bottom - 4));
	})`)
	p.expectQuestionAtReload(true)
	p.click("#subtree-close")
	p.await(query("[name=scheme]") + ".value === 'auth' && " + query("#acl-descendants") + ".checked")
	p.click("dialog .main")
	p.click("#subtree-confirm")
	p.awaitText("#subtree-state", "The ACL is applied.")
	p.expectACL("/teams/t4", onlyFor(alicesDigest))
	p.confirm("#subtree-close")
	p.expectQuestionAtReload(false)
}

func (p treePage) checkLostReplies() {
	var toLose atomic.Int32
	proxy := proxyTo(p.t, p.server.commands, func(proxy *httputil.ReverseProxy) {
		proxy.ModifyResponse = func(r *http.Response) error {
			if r.Request.Method == http.MethodPost && r.Request.URL.Path == "/console/znode" && toLose.Add(-1) >= 0 {
				return errors.New("the connection breaks")
			}
			return nil
		}
	})
	p.create("/lossy", "")
	p.open(proxy + "/console/#tree/lossy")
	p.logIn("alice", "pw")
	for _, losses := range []int32{1, 1000} {
		toLose.Store(losses)
		p.click("#edit")
		p.fill("#edit-data", fmt.Sprint("after ", losses))
		p.click("[data-word=review]")
		p.confirm(".main")
		p.expectData("/lossy", fmt.Sprint("after ", losses))
		p.awaitText("#data", fmt.Sprint("after ", losses))
	}
	p.click("#create")
	p.fill("#new-name", "child")
	p.click("dialog .main")
	p.awaitText("dialog", "may have been saved")
	toLose.Store(0)
	p.confirm(".main")
	p.await("location.hash === '#tree/lossy/child'")

	// The same create from a new dialog is a new request.
	p.show("/lossy")
	toLose.Store(1000)
	p.click("#create")
	p.fill("#new-name", "again")
	p.click("dialog .main")
	p.awaitText("dialog", "may have been saved")
	p.awaitText("dialog [data-word=cancel]", "Close")
	p.confirm("[data-word=cancel]")
	toLose.Store(0)
	require.NoError(p.t, p.client.Delete(p.t.Context(), "/lossy/again", client.AnyVersion))
	p.click("#create")
	p.fill("#new-name", "again")
	p.confirm(".main")
	p.expectData("/lossy/again", "")
}

func (p treePage) checkNewChild() {
	reader := wire.ACL{Perms: wire.PermRead, ID: wire.ID{Scheme: "ip", ID: "10.0.0.1"}}
	parent := []wire.ACL{reader, {Perms: wire.PermCreate | wire.PermDelete | wire.PermRead, ID: alicesDigest}}
	createZnode(p.t, p.client, "/cdr", "", parent)
	p.show("/cdr")
	p.click("#create")
	p.fill("#new-name", "child")
	p.fill("#new-data", "typed")
	p.expectQuestionAtReload(true)
	shown := p.run(query("#new-acl pre") + ".textContent")
	p.press("Escape", "Escape", "Escape")
	p.awaitText("#dialog-discard", "Discard your unsaved changes?")
	p.picture("escape")
	p.click("[data-word=keepEditing]")
	p.confirm(".main")
	p.expectData("/cdr/child", "typed")
	p.expectACL("/cdr/child", slices.Concat(parent, onlyFor(alicesDigest)))
	if want := fmt.Sprintf("ip:10.0.0.1:r\ndigest:%[1]s:cdr\ndigest:%[1]s:cdrwa", alicesDigest.ID); shown != want {
		p.t.Errorf("the dialog has shown the ACL %q, want %q", shown, want)
	}

	stat, err := p.client.Exists(p.t.Context(), "/cdr", false)
	require.NoError(p.t, err)
	p.show("/cdr")
	p.awaitText("#metadata", fmt.Sprintf("cversion1aclVersion0pZxid0x%x", uint64(stat.Pzxid)))
}

func (p treePage) checkDeletedResult() {
	p.create("/needle1", "")
	p.create("/needle2", "")
	p.create("/needle2/needle3", "")
	p.fill("#search-root", "/")
	p.fill("#search-text", "needle")
	p.press("Enter")
	p.awaitText("#search-totals", "Found: 3.")
	require.NoError(p.t, p.client.Delete(p.t.Context(), "/needle2/needle3", client.AnyVersion))
	require.NoError(p.t, p.client.Delete(p.t.Context(), "/needle2", client.AnyVersion))
	p.await(query("#search-results") + ".textContent === '/needle1'")
	p.awaitText("#search-totals", "Found: 3.")
	p.awaitText("#search-totals", "Deleted or hidden since then: 2.")
}

// checkSizes needs a server of its own, whose whole tree it knows.
func (p treePage) checkSizes() {
	s := start(p.t, 1, nil)[0]
	p.client = connect(p.t, s)
	p.create("/cfg", strings.Repeat("x", 900_000))
	p.create("/cfg/a", "12345")
	p.create("/leaf", strings.Repeat("x", 500_000))
	createChildren(p.t, p.client, "/many", 3000)
	p.open(s.commands + "/console/#load")
	p.awaitText("#largest tbody", "/cfg2900 kB/leaf1500 kB/many3,00124 kB")
	du, err := exec.Command(servertest.TroupeBinary(p.t), "cli", "--server", s.Addr().String(), "du", "/").Output()
	require.NoError(p.t, err)
	listed := p.run("fetch('subtrees').then((r) => r.json()).then((a) => a.subtrees.map((s) => `${s.bytes}\\t${s.znodes}\\t${s.path}\\n`).join(''))")
	for line := range strings.Lines(string(du)) {
		if !strings.HasSuffix(line, "\t/\n") && !strings.Contains(listed, line) {
			p.t.Errorf("du prints %q, but the console has:\n%s", line, listed)
		}
	}
	p.create("/later", strings.Repeat("x", 950_000))
	p.awaitText("#largest tbody tr", "/later")
}
