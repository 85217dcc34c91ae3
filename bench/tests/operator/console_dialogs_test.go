//go:build integration

package operator

import (
	"errors"
	"fmt"
	"net/http/httputil"
	"os/exec"
	"strings"
	"sync"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// expectQuestionAtReload checks whether the browser would ask before it leaves the page.
func (b *browser) expectQuestionAtReload(want bool) {
	b.t.Helper()
	if asks := b.run("!dispatchEvent(new Event('beforeunload', { cancelable: true }))"); asks != fmt.Sprint(want) {
		b.t.Errorf("a reload asks first: %s, want %v", asks, want)
	}
}

func (p treePage) checkWaitingDialog() {
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	defer release()
	proxy := proxyTo(p.t, p.server.commands, func(proxy *httputil.ReverseProxy) {
		rewrite := proxy.Rewrite
		proxy.Rewrite = func(r *httputil.ProxyRequest) {
			if r.In.Method == "POST" && r.In.URL.Path == "/console/znode" {
				<-released
			}
			rewrite(r)
		}
	})
	p.create("/slow", "")
	p.open(proxy + "/console/#tree/slow")
	p.logIn("alice", "pw")
	p.click("#delete")
	p.click("dialog .danger")
	p.awaitText("#dialog-waiting", "cannot be cancelled")
	p.click("dialog [data-word=cancel]")
	p.press("Escape", "Escape", "Escape")
	p.expectQuestionAtReload(true)
	p.picture("waiting")
	if p.run(query("#dialog")+".open") != "true" {
		p.t.Error("the dialog has closed while its deletion was in flight")
	}
	release()
	p.await("!" + query("#dialog") + ".open")
	if _, err := p.client.Exists(p.t.Context(), "/slow", false); !errors.Is(err, wire.NoNode) {
		p.t.Errorf("the deleted znode gives %v, want NoNode", err)
	}
}

func (p treePage) checkChosenChildACL() {
	lb := wire.ID{Scheme: "digest", ID: "lb:" + strings.Repeat("A", 27) + "="}
	p.create("/acls", "")
	createZnode(p.t, p.client, "/acls/own", "", onlyFor(alicesDigest))
	createZnode(p.t, p.client, "/acls/masked", "", []wire.ACL{{Perms: wire.PermAll &^ wire.PermAdmin, ID: alicesDigest}, {Perms: wire.PermRead, ID: lb}})
	begin := func(parent, name string) {
		p.show(parent)
		p.click("#create")
		p.fill("#new-name", name)
	}
	begin("/acls", "changed")
	p.awaitText("#new-acl", "world:anyone:cdrwa")
	p.picture("new-child")
	p.click("#new-acl-edit")
	p.click(".acl-entry [value=w]")
	p.confirm(".main")
	p.expectACL("/acls/changed", []wire.ACL{{Perms: wire.PermAll &^ wire.PermWrite, ID: wire.OpenACL[0].ID}})

	begin("/acls", "own/nested")
	p.click("dialog .main")
	p.awaitText("dialog", "Nothing was created yet")
	p.awaitText("#new-acl", "digest:alice")
	p.confirm(".main")
	p.expectACL("/acls/own/nested", onlyFor(alicesDigest))

	begin("/acls", "late")
	_, err := p.client.SetACL(p.t.Context(), "/acls", onlyFor(alicesDigest), -1)
	require.NoError(p.t, err)
	p.click("dialog .main")
	p.awaitText("dialog", "The parent was modified concurrently")
	p.confirm(".main")
	p.expectACL("/acls/late", onlyFor(alicesDigest))

	begin("/acls/masked", "child")
	p.awaitText("#new-acl", "cannot be copied")
	p.fill(".acl-entry [name=password]", "pw")
	p.click("dialog .main")
	p.awaitText("dialog", "Enter the password of lb.")
	p.picture("new-child-masked")
	p.fill(".acl-entry:last-child [name=identity]", lb.ID)
	p.click(".acl-entry [value=a]")
	p.confirm(".main")
	p.expectACL("/acls/masked/child", []wire.ACL{{Perms: wire.PermAll, ID: alicesDigest}, {Perms: wire.PermRead, ID: lb}})
}

func (p treePage) checkLargestValue() {
	const path, requestHeader = "/largest", 20
	line := strings.Repeat("x", 999) + "\n"
	value := strings.Repeat(line, 2000)[:p.server.facts.Config.JuteMaxBuffer-requestHeader-len(path)-2] + "41"
	p.create(path, "")
	put := exec.Command(servertest.TroupeBinary(p.t), "cli", "--server", p.server.Addr().String(), "put", path)
	put.Stdin = strings.NewReader(value)
	require.NoError(p.t, put.Run())
	p.show(path)
	p.awaitText("#data", "xxx")
	p.click("#edit")
	p.replaceInEditor("41", "420")
	p.click("[data-word=review]")
	p.click("dialog .main")
	p.awaitText("dialog", "larger than jute.maxbuffer")
	p.confirm("[data-word=cancel]")
	p.replaceInEditor("420", "42")
	p.click("[data-word=review]")
	p.confirm(".main")
	if got := p.data(path); got != strings.TrimSuffix(value, "41")+"42" {
		p.t.Errorf("the value has %d bytes and ends with %q, want %d and 42", len(got), got[len(got)-3:], len(value))
	}
	const manyLines = `import('./value.js').then(async ({ decodeValue, editable, isEditable }) => {
		const value = await decodeValue(btoa('y\n'.repeat(250000)));
		const form = editable(value);
		return isEditable(value) && form.toBytes(form.text).length;
	})`
	if got := p.run(manyLines); got != "500000" {
		p.t.Errorf("a value of many lines gives %s bytes after the editor, want 500000", got)
	}
}
