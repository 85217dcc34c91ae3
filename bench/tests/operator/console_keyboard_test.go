package operator

import (
	"fmt"
	"testing"

	"troupe/actors/state"
	"troupe/bench/servers/servertest"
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
	b.await("location.hash === '#tree' && document.querySelectorAll('#children a').length === 2")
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
	if !reached["app"] || reached["zookeeper"] || !reached["language"] {
		t.Errorf("Tab reaches %v: want the first child only, and no trap", reached)
	}
	b.run("document.querySelector('#children a').focus()")
	b.press("ArrowRight") // navigate into the znode /app
	focus("a")
	b.press("ArrowDown")
	focus("b")
	b.picture("keyboard")
	b.press("Enter")
	focus("deep")
	b.press("ArrowRight")
	b.await("location.hash === '#tree/app/b/deep'")
	focus("deep")                     // a znode without children keeps the focus
	b.press("ArrowLeft", "ArrowLeft") // two presses without a pause, like keyboard auto-repeat
	focus("b")
	b.press("End")
	focus("c")
	const rightAndLeft = `for (const key of ['ArrowRight', 'ArrowLeft']) document.activeElement.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
		location.hash`
	if got := b.run(rightAndLeft); got != "#tree/app" { // the second key arrives before the page has handled the first
		t.Errorf("ArrowRight and ArrowLeft in quick succession lead to %s, want #tree/app", got)
	}
	if unnamed := b.run(`[...document.querySelectorAll('input, textarea, button, a, nav, [role]')].filter((e) =>
		!(e.textContent.trim() || e.getAttribute('aria-label') || document.getElementById(e.getAttribute('aria-labelledby'))?.textContent ||
		e.labels?.length || e.matches('[role=alert], dialog'))).map((e) => e.outerHTML).join()`); unnamed != "" {
		t.Errorf("these elements have no accessible name: %s", unnamed)
	}
}
