//go:build integration

package operator

import (
	"fmt"
	"testing"

	"troupe/actors/state"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// A follower's console can be used with the keyboard alone, and the focus is always visible.
func TestConsole_WorksByKeyboardAlone(t *testing.T) {
	servertest.SkipUnlessLong(t)
	all := start(t, 3, nil)
	s := awaitMode(t, all, state.RoleFollower)
	c := connect(t, s)
	for _, path := range []string{"/app", "/app/a", "/app/b", "/app/b/deep", "/app/c"} {
		if _, err := c.Create(t.Context(), path, []byte("data of "+path), wire.OpenACL, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Set(t.Context(), "/", []byte("root"), -1); err != nil { // without data, the pane lists the children
		t.Fatal(err)
	}
	b := browse(t, "ko")
	b.screen(1100, 900, false)
	b.open(s.commands + "/console/")
	b.await("document.querySelectorAll('#servers .good').length === 2 && document.getElementById('servers-note').textContent.includes('리더')")
	b.picture("follower")
	b.screen(360, 740, true)
	b.picture("follower-phone")

	const at = "(document.activeElement.id || document.activeElement.textContent)"
	focus := func(want string) {
		t.Helper()
		b.await(fmt.Sprintf("%s === %q", at, want))
		if b.run("document.activeElement.matches(':focus-visible') || document.activeElement.matches('h1, main')") != "true" {
			t.Errorf("%s has the keyboard, and does not show it", want)
		}
	}
	b.press("Tab")
	focus("skip")
	b.press("Enter")
	focus("main")
	b.run("document.querySelector('header a').focus()")
	b.press("Tab", "Tab")
	focus("트리")
	b.press("Enter")
	b.await("location.hash === '#tree' && document.querySelectorAll('#znodes a').length === 3")
	b.awaitText("#data", "root")
	b.run("document.getElementById('path').focus()")
	reached := map[string]bool{} // elements that Tab reaches before the focus leaves the page
	for range 30 {
		b.press("Tab")
		here := b.run(at)
		if reached[here] {
			break
		}
		reached[here] = true
	}
	if !reached["znodes"] || !reached["search-text"] || !reached["data"] || !reached["language"] {
		t.Errorf("Tab reaches %v: want the tree, the search and the data, and no trap", reached)
	}
	b.run("document.getElementById('znodes').focus()")
	cursor := func(want string) {
		t.Helper()
		focus("znodes")
		b.await(fmt.Sprintf("document.getElementById(document.activeElement.getAttribute('aria-activedescendant')).dataset.path === %q", want))
	}
	b.press("ArrowDown", "ArrowRight")
	b.awaitElement(row("/app/a"))
	b.press("ArrowRight", "ArrowDown", "Enter")
	cursor("/app/b")
	b.awaitText("#data", "data of /app/b")
	b.awaitElement(row("/app/b/deep"))
	b.picture("keyboard")
	b.press("ArrowRight")
	cursor("/app/b/deep")
	b.press("ArrowLeft", "ArrowLeft", "ArrowDown") // to the parent, which then collapses
	cursor("/app/c")
	b.press("End")
	cursor("/zookeeper")
	if unnamed := b.run(`[...document.querySelectorAll('input, textarea, select, button, a, nav, [role]')].filter((e) =>
		!(e.textContent.trim() || e.getAttribute('aria-label') || document.getElementById(e.getAttribute('aria-labelledby'))?.textContent ||
		e.labels?.length || e.matches('[role=alert], dialog'))).map((e) => e.outerHTML).join()`); unnamed != "" {
		t.Errorf("these elements have no accessible name: %s", unnamed)
	}
}
