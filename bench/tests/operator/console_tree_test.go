package operator

import (
	"fmt"
	"testing"

	"troupe/bench/servers/servertest"
	"troupe/wire"
)

func TestConsole_PagesFiltersAndFollowsChildren(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := start(t, 1, nil)[0]
	c := connect(t, s)
	ops := []wire.Request{&wire.Create{Kind: wire.OpCreate, Path: "/services", ACL: wire.OpenACL}}
	for i := range 1205 {
		ops = append(ops,
			&wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/services/instance-%04d-", i), Data: []byte("10.0.0.1"),
				ACL: wire.OpenACL, Mode: wire.ModeEphemeralSequential})
	}
	if _, err := c.Do(t.Context(), &wire.Multi{Ops: ops}); err != nil {
		t.Fatal(err)
	}
	b := browse(t, "en")
	b.open(s.commands + "/console/#tree/services")
	const rangeIs = "document.getElementById('children-range').textContent === "
	b.await(rangeIs + "'1 to 100 of 1,205' && document.querySelector('#children .details').textContent === 'ephemeral8 B'")
	if b.run("Boolean(document.getElementById('holder'))") == "true" {
		t.Error("a service registry has a lock holder")
	}
	b.run("document.querySelector('[data-word=lastPage]').click()")
	b.await(rangeIs + "'1,201 to 1,205 of 1,205'")
	b.run("{ const f = document.getElementById('children-filter'); f.focus(); f.value = 'CE-111'; f.dispatchEvent(new Event('input')); }")
	b.await(rangeIs + "'1 to 10 of 10'")

	if _, err := c.Create(t.Context(), "/services/instance-111x", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Set(t.Context(), "/services", []byte(`{"live":true}`), -1); err != nil {
		t.Fatal(err)
	}
	b.await(rangeIs + `'1 to 11 of 11' && document.querySelector('pre')?.textContent.includes('"live": true')`)
	if focused := b.run("document.activeElement.id"); focused != "children-filter" {
		t.Errorf("after a live update, the focus is on %q, want the filter", focused)
	}
	b.picture("children")

	b.run("URL.createObjectURL = (blob) => { blob.text().then((text) => { window.exported = text; }); return '#tree/services'; " +
		"}; document.getElementById('export').click()")
	b.await("window.exported?.includes('/services/instance-1204-') && window.exported.endsWith('# End of export\\n')")
}
