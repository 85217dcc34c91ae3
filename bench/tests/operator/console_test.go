//go:build integration

package operator

import (
	"context"
	"fmt"
	"math"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// The console shows the server's state, applies edits for a logged-in user, and never renders stored data as markup.
func TestConsole_WorksInABrowser(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := start(t, 1, nil)[0]
	c := connect(t, s)
	if err := c.AddAuth(t.Context(), "digest", []byte("alice:pw")); err != nil {
		t.Fatal(err)
	}
	own := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}
	const markup = `/<img src=x onerror=document.title=1>"'`
	for path, data := range map[string]string{markup: "<b>data</b>", "/secret": `{"a": 1}`} {
		if _, err := c.Create(t.Context(), path, []byte(data), own, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Create(t.Context(), "/here", nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	b := browse(t, "en")
	b.screen(1100, 900, false)
	shows := func(text string) string { return fmt.Sprintf("document.body?.innerText.includes(%q)", text) }
	b.open(s.commands + "/console/")
	// wait for the page to show the server's last zxid
	b.await(shows("Znodes") + "&&" + shows("A standalone server") + "&& /0x[1-9a-f]/.test(document.getElementById('figures').textContent)")
	b.await(shows("The server is healthy") + "&& document.title === 'Server – Troupe' && !" + shows("Ensemble") + "&& !" + shows("to the ensemble"))
	b.picture("ensemble")
	if lines := b.run(linesOf("#servers li")); lines != "1" {
		t.Errorf("the entry of a standalone server takes %s lines, want 1", lines)
	}
	b.run("location.hash = '#sessions'")
	b.await(shows(fmt.Sprintf("0x%x", uint64(c.SessionID()))) + "&& document.querySelector('#sessions-list td.ephemerals').textContent === '1'")
	b.run("location.hash = '#tree/here'")
	b.click(`#znode a[href^="#sessions/0x"]`)
	b.await(shows("1 of 1 sessions") + fmt.Sprintf("&& document.getElementById('sessions-filter').value === '0x%x'", uint64(c.SessionID())))
	b.run("location.hash = '#load'")
	b.awaitText("#load-page", "/zookeeper")
	b.picture("load")

	b.run("location.hash = '#tree/secret'")
	b.await(shows("Log in as a user who may read this znode"))
	logIn := func(password string) {
		b.run("document.getElementById('log-in').click()")
		b.run(fmt.Sprintf("document.getElementById('user').value = 'alice'; document.getElementById('password').value = %q; "+
			"document.querySelector('#dialog form').requestSubmit()", password))
	}
	logIn("wrong")
	b.await(shows("The user or the password is wrong"))
	b.picture("login")
	const name = "document.getElementById('user-name').textContent"
	for b.run(name) != "alice" { // retry, because the earlier failed login has started a backoff
		b.run("document.getElementById('dialog').close()")
		logIn("pw")
		b.await(name + " === 'alice' || document.querySelector('#dialog [role=alert]').textContent")
	}
	b.await(shows(`"a": 1`) + "&&" + name + "=== 'alice'")
	if b.run("document.cookie + localStorage.length + location.href.includes('pw')") != "0false" {
		t.Error("a script in the page can read the credentials")
	}

	button := func(text string) string {
		return fmt.Sprintf("[...document.querySelectorAll('button')].find((b) => b.checkVisibility() && b.textContent === %q).click()", text)
	}
	b.run(button("New child"))
	b.run("document.getElementById('new-name').value = 'a/b'; document.querySelector('#dialog form').requestSubmit()")
	b.await(shows("The parent /secret/a does not exist"))
	b.run("document.getElementById('new-name').value = 'child'; document.querySelector('#dialog form').requestSubmit()")
	b.await("location.hash === '#tree/secret/child' && " + shows("No data."))
	if _, stat, err := c.Get(t.Context(), "/secret/child", false); err != nil || stat.EphemeralOwner != 0 {
		t.Errorf("the new znode has the stat %+v, %v; want a persistent znode", stat, err)
	}
	b.run(button("Delete"))
	b.await(shows("Delete this znode?"))
	b.picture("delete")
	b.run("document.querySelector('#dialog form').requestSubmit()")
	b.await("location.hash === '#tree/secret' && !" + query(row("/secret/child")))

	checkChartHasHistory(t, b, s.commands+"/console/?again")

	b.screen(360, 740, true)
	b.run("document.getElementById('language').click(); location.hash = '#tree/' + encodeURIComponent(" + fmt.Sprintf("%q", markup[1:]) + ")")
	b.await(shows("<b>data</b>") + "&&" + shows("메타데이터"))
	b.picture("markup")
	if b.run("document.querySelectorAll('img, #znode b').length + document.title") != "0트리 – Troupe" {
		t.Errorf("markup stored in a znode was rendered, want it escaped: %s", b.run("document.body.innerHTML"))
	}
	checkMobileLayout(t, b)
}

// checkChartHasHistory reloads the console, and checks that a chart has more points than the page has polled for: it includes
// the server's history.
func checkChartHasHistory(t *testing.T, b *browser, address string) {
	t.Helper()
	b.await("fetch('own_overview?minutes=5').then((a) => a.json()).then(({ points }) => { window.filled = points.filter(Boolean).length; }) && window.filled > 2")
	b.open(address)
	b.await("document.querySelector('#charts polyline')?.getAttribute('points').split(' ').length > " +
		"performance.getEntriesByType('resource').filter((r) => r.name.includes('/overview')).length")
}

// linesOf returns a script that counts the lines of the longest text that a selector matches.
func linesOf(selector string) string {
	return fmt.Sprintf("Math.max(...[...document.querySelectorAll(%q)].map((e) => { const r = document.createRange(); "+
		"r.selectNodeContents(e); return r.getClientRects().length; }))", selector)
}

// checkMobileLayout checks each page in both languages on the smallest screens: nothing overflows, and no number wraps.
func checkMobileLayout(t *testing.T, b *browser) {
	t.Helper()
	b.screen(320, 640, true)
	const numbers = "#load-page td + td" // hidden pages have tables, too
	drawn := map[string]string{          // what a page shows only once its answers have arrived
		"ensemble": "#servers li, #figures > *, #charts polyline, #latest-events li",
		"sessions": "#sessions-list td.id",
		"load":     "#largest td, #busiest td",
		"actors":   "#supervision td",
		"tree":     "#znodes a, #metadata dd",
		"events":   "#events-list li",
	}
	for range 2 {
		for _, page := range []string{"ensemble", "sessions", "load", "actors", "tree", "events"} {
			b.run(fmt.Sprintf("location.hash = %q", page))
			for part := range strings.SplitSeq(drawn[page], ", ") {
				b.awaitElement(part)
			}
			if wide := b.run("document.documentElement.scrollWidth"); wide != "320" {
				t.Errorf("%s: on a phone, the page %q is %s pixels wide, want 320", b.run("document.documentElement.lang"), page, wide)
			}
			if lines := b.run(linesOf(numbers)); page == "load" && lines != "1" {
				t.Errorf("a number wraps over %s lines, want 1", lines)
			}
			if text := b.run("document.body.innerText"); strings.Contains(text, "undefined") {
				t.Errorf("the page %q shows \"undefined\":\n%s", page, text)
			}
		}
		b.run("document.getElementById('language').click()")
	}
}

// TestConsole_TakesPictureForTheManual takes the manual's screenshot of an ensemble under load. It runs only if
// TROUPE_PICTURES names a directory, and takes some minutes.
func TestConsole_TakesPictureForTheManual(t *testing.T) {
	if os.Getenv("TROUPE_PICTURES") == "" {
		t.Skip("TROUPE_PICTURES names no folder")
	}
	all := start(t, 3, nil)
	var clients sync.WaitGroup
	defer clients.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for i := range 12 {
		c, path := connect(t, all[i%3]), fmt.Sprintf("/app-%d", i)
		if _, err := c.Create(ctx, path, make([]byte, 100), wire.OpenACL, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
		clients.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				if _, err := c.Set(ctx, path, make([]byte, 100), -1); err != nil {
					return // the test is ending
				}
				time.Sleep(time.Duration(20+15*math.Sin(float64(n)/100+float64(i)/3)) * time.Millisecond)
			}
		})
	}
	b := browse(t, "en")
	b.screen(788, 800, false)
	b.do("Emulation.setScrollbarsHidden", map[string]any{"hidden": true}, nil)
	b.open(all[0].commands + "/console/")
	const points = "document.querySelector('polyline')?.getAttribute('points').split(' ').length"
	for b.run("Boolean(document.querySelectorAll('#servers .good').length === 2 && "+points+" > 55)") != "true" {
		time.Sleep(time.Second) // poll slowly: the chart gains a point every five seconds
	}
	b.picture("console")
}
