//go:build integration

package operator

import (
	"fmt"

	"troupe/actors/actortest/require"
	"troupe/wire"
	"troupe/wire/client"
)

func (p treePage) checkResultsAfterLostAccess() {
	p.create("/finds", "")
	createZnode(p.t, p.client, "/finds/pin-listed", "", onlyFor(nobody))
	p.create("/finds/pin%2Fencoded", "")
	p.create("/finds/a", "pin 1111")
	p.create("/finds/b", "")
	p.create("/finds/b/closed", "pin 2222")
	p.create("/finds/b/open", "pin 3333")
	p.fill("#search-root", "/finds")
	p.fill("#search-text", "pin")
	p.press("Enter")
	result := func(path string) string { return fmt.Sprintf("#search-results [data-path=%q]", path) }
	p.awaitText(result("/finds/pin-listed"), "hidden by its ACL")
	p.awaitText("#search-totals", "Found: 5.")
	p.awaitText(result("/finds/pin%2Fencoded"), "/finds/%pin/encoded")
	p.awaitElement(result("/finds/pin%2Fencoded") + " abbr.badge")
	for _, path := range []string{"/finds/a", "/finds/b/closed", "/finds/b"} {
		_, err := p.client.SetACL(p.t.Context(), path, onlyFor(nobody), client.AnyVersion)
		require.NoError(p.t, err)
	}
	p.awaitText("#search-totals", "Deleted or hidden since then: 1.")
	p.awaitText(result("/finds/a"), "hidden by its ACL")
	p.awaitText(result("/finds/b/open"), "pin 3333")
	p.picture("search-hidden")
	p.expectNowhere("1111")
	p.expectNowhere("2222")
}

// The owner has the highest session id, which is the order without a filter.
func (p treePage) checkOwners() {
	watcher, waiter, owner, gone := connect(p.t, p.server), connect(p.t, p.server), connect(p.t, p.server), connect(p.t, p.server)
	p.create("/turn", "")
	for _, z := range []struct {
		owner *client.Conn
		path  string
		acl   []wire.ACL
	}{
		{owner: owner, path: "/turn/1", acl: wire.OpenACL},
		{owner: waiter, path: "/turn/2", acl: wire.OpenACL},
		{owner: owner, path: "/turn/hidden", acl: onlyFor(nobody)},
		{owner: gone, path: "/turn/hidden-too", acl: onlyFor(nobody)},
	} {
		_, err := z.owner.Create(p.t.Context(), z.path, nil, z.acl, wire.ModeEphemeral)
		require.NoError(p.t, err)
	}
	for _, c := range []*client.Conn{watcher, waiter} {
		_, err := c.Exists(p.t.Context(), "/turn/1", true)
		require.NoError(p.t, err)
	}
	gone.Abandon()
	p.run("location.hash = '#sessions'")
	for c, count := range map[*client.Conn]string{watcher: "0", owner: "2", gone: "1"} {
		p.awaitText(fmt.Sprintf(`#sessions-list [data-session="%d"] td.ephemerals`, int64(c.SessionID())), count)
	}
	for filter, want := range map[string][]*client.Conn{"/turn/1": {owner, watcher, waiter}, "/turn": {owner, waiter, watcher}} {
		p.fill("#sessions-filter", filter)
		p.await(fmt.Sprintf("[...document.querySelectorAll('#sessions-list td.id')].map((e) => e.textContent).join() === '%v,%v,%v'",
			want[0].SessionID(), want[1].SessionID(), want[2].SessionID()))
	}
	p.fill("#sessions-filter", "/turn/1")
	p.awaitText("#sessions-list .facts", "1 on paths that ACLs hide from you")
	p.picture("owner")
	p.expectNowhere("turn/hidden")
}
