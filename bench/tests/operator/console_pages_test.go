//go:build integration

package operator

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// The clients use one server, and the console is that of another.
func TestConsole_LoadAndSessionsCoverTheEnsemble(t *testing.T) {
	servertest.SkipUnlessLong(t)
	all := start(t, 3, nil)
	c := connectAs(t, all[1], "<b>alice:pw")
	createChildren(t, c, "/big", 1000)
	createZnode(t, c, "/shop", "", wire.OpenACL)
	createZnode(t, c, "/secret", "", onlyFor(nobody))
	for range 7 {
		_, _, err := c.Get(t.Context(), "/shop", false)
		require.NoError(t, err)
	}
	b := browse(t, "en")
	b.do("Emulation.setTimezoneOverride", map[string]any{"timezoneId": "America/St_Johns"}, nil)
	b.screen(1280, 800, false)
	b.open(all[0].commands + "/console/#load")
	b.await("[...document.querySelectorAll('#busiest tr')].find((r) => r.cells[0].textContent === '/shop').cells[3].textContent === '8'") // and one write
	wait.Until(t, "the page explains the hidden path of a failing request", func() bool {
		for range 100 { // paths are sampled
			if _, _, err := c.Get(t.Context(), "/secret", false); !errors.Is(err, wire.NoAuth) {
				t.Fatalf("reading /secret = %v, want NoAuth", err)
			}
		}
		return strings.Contains(b.run(query("#top-paths-note")+".textContent"), "ACLs hide")
	})
	b.awaitText("#load-failures tbody tr", "NoAuth")
	b.awaitText("#largest tbody tr", "/big")
	for range 2 {
		for _, size := range [][2]int{{1280, 800}, {390, 844}} {
			b.screen(size[0], size[1], false)
			b.await(fmt.Sprintf("document.documentElement.scrollWidth === %d && ['top-clients', 'load-failures', 'largest']"+
				".map((id) => document.getElementById(id).getBoundingClientRect()).every((r) => r.height && r.bottom <= %d)", size[0], size[1]))
		}
		b.click("#language")
	}

	b.awaitText("#top-clients .users", "digest:<b>alice")
	b.screen(1280, 800, false)
	b.picture("load-users")
	b.click("#top-clients a")
	b.awaitText("#sessions-list", c.SessionID().String())
	wait.Until(t, "the page shows the path that the client reads", func() bool {
		_, _, err := c.Get(t.Context(), "/shop", false)
		require.NoError(t, err)
		return strings.Contains(b.run(query("#client-paths")+".innerText"), "shop")
	})
	b.picture("client")
	b.expectNowhere("/secret")
	b.fill("#sessions-filter", "client=127.0.0")
	b.awaitText("#sessions-count", "No session matches.")
	b.awaitText("#client-paths-note", "No path has enough requests")
	b.fill("#sessions-filter", "0x")
	b.checkPauseWhileMembersHang()

	b.awaitText("#expiries-note", "No expiry is on record")
	b.awaitText("#sessions-list thead", "Requests/s")
	if status, text, _ := fetch(t, "POST", all[1].commands+"/commands/end_session?session="+c.SessionID().String(), "ip", ""); status != http.StatusOK {
		t.Fatalf("end_session = %d %s, want status 200", status, text)
	}
	wait.Until(t, "the servers know the expiry with its client", func() bool {
		_, text, _ := fetch(t, "GET", all[0].commands+"/console/expiries", "", "")
		return strings.Contains(text, "alice")
	})
	b.click("#sessions-form button")
	b.awaitText("#expiries-list", "<b>alice")
	b.awaitText("#expiries-list", c.SessionID().String())
	b.awaitText("#expiries-list", "Ended by an operator")
	b.click("#language")
	b.awaitText("#expiries-list", "운영자")
	if got, want := b.run("import('./page.js').then((page) => page.moment(Date.UTC(2027, 0, 2, 1, 2, 3)))"), "2027-01-01 21:32:03 UTC-3:30"; got != want {
		t.Errorf("a time reads %s, want %s", got, want)
	}
	const untranslated = `import('./translations_tables.js').then(({ tableWords: { en, ko } }) => Object.keys(en).filter((word) => !ko[word]).join())`
	if words := b.run(untranslated); words != "" {
		t.Errorf("these words have no Korean text: %s", words)
	}
}

// checkPauseWhileMembersHang checks the pause that Sessions chooses. If it grew with the wait, the list would get old.
func (b *browser) checkPauseWhileMembersHang() {
	b.run(`{ const real = { fetch, setTimeout }, hang = new Promise((end) => { window.endHang = end; });
		let now = Date.now();
		real.now = Date.now;
		Date.now = () => now; // only the wait for a member takes time
		window.fetch = (url, ...rest) => (url.includes('/members/') ? hang.then(() => real.fetch.call(window, url, ...rest)) : real.fetch.call(window, url, ...rest));
		window.longestPause = 0;
		window.setTimeout = (f, ms) => {
			if (f.name === 'next') longestPause = Math.max(longestPause, ms);
			const isWait = new Error().stack.includes('askOther');
			return real.setTimeout.call(window, isWait ? () => { now += ms; f(); } : f, ms);
		};
		void hang.then(() => { Date.now = real.now; window.setTimeout = real.setTimeout; });
	}`)
	b.awaitText("#sessions-missing", "No answer from server 2")
	if pause := b.run("endHang(), longestPause"); pause != "2000" {
		b.t.Errorf("after a wait for hung members, the page pauses for %s ms, want 2000", pause)
	}
}

func (p treePage) checkChildrenInPane() {
	name := strings.Repeat("_c_6f1c2a9e-77b1-4d0c", 12) + "-lock-0000000042"
	p.create("/locks", "")
	p.create("/locks/"+name, "holder")
	p.show("/locks")
	p.await("document.getElementById('children-list').checkVisibility() && !document.getElementById('data').checkVisibility()")
	for _, width := range []int{390, 1280} {
		p.screen(width, 1600, false)
		for _, link := range []string{row("/locks/" + name), "#children-list a"} {
			p.await(fmt.Sprintf(`((e) => {
				e.scrollIntoView({ block: 'nearest' });
				const number = e.querySelector('.stored > :last-child');
				return number.textContent === '0000000042' && number.getBoundingClientRect().right <= Math.min(number.parentNode.getBoundingClientRect().right + 1, %d);
			})(%s)`, width, query(link)))
		}
	}
	p.click("#children-list a")
	p.awaitText("#data", "holder")
}

// Parsed or formatted in full, each of these values would take hundreds of megabytes, or overflow a stack.
func (p treePage) checkHostileJSON() {
	const size = 4 << 20
	p.create("/json", "previous")
	for name, c := range map[string]struct{ text, want string }{
		"deep":    {text: strings.Repeat("[", size) + strings.Repeat("]", size), want: "[[[["},
		"wide":    {text: strings.Repeat("[", 40) + strings.Repeat("0,", size-50) + "0" + strings.Repeat("]", 40), want: "  0,\n"},
		"escapes": {text: `["` + strings.Repeat(`\"`, size-2) + `"]`, want: `  "\"\"`},
		"many":    {text: "[" + strings.Repeat("[[[]]],", size/4) + "0]", want: "[[[]]],[[[]]]"},
	} {
		p.create("/json/"+name, gzipped(p.t, c.text))
		p.show("/json")
		p.show("/json/" + name)
		p.awaitText("#data", c.want)
		p.awaitText("#data-note", "The first 262,144 characters")
	}
}
