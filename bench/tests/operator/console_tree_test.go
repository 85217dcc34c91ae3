//go:build integration

package operator

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	kafkaBroker = "/kafka/brokers/ids/1"
	solrState   = "/solr/collections/products/state.json"
)

// treePage is the Tree page of a server, with alice logged in, and a client of the super user.
type treePage struct {
	*browser
	server *server
	client *client.Conn
}

// The tasks share a browser, which takes long to start.
func TestConsole_TreePage(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := start(t, 1, withSuper)[0]
	p := treePage{browser: browse(t, "en"), server: s, client: connectAs(t, s, "super:test")}
	loadTree(t, p.client, "testdata/kafka-3.9.1.jsonl")
	loadTree(t, p.client, "testdata/solr-8.11.4.jsonl")
	createZnode(t, p.client, "/vault", "", onlyFor(alicesDigest))
	p.open(s.commands + "/console/")
	p.run(`fetch('login', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{"user":"alice","password":"pw","path":"/"}' })`)
	for i, task := range []struct {
		name string
		run  func(treePage)
	}{
		{"shows twenty znodes and the value", treePage.checkLayout},
		{"follows 50,000 children", treePage.checkLargeParent},
		{"decodes values and names", treePage.checkDecoding},
		{"reaches a znode below an unreadable one", treePage.checkUnreadableAncestor},
		{"searches", treePage.checkSearch},
		{"lists every kind of watch", treePage.checkWatches},
		{"keeps the bytes that were not edited", treePage.checkExactEdits},
		{"asks before it saves broken JSON", treePage.checkJSONEdit},
		{"refuses a concurrent edit", treePage.checkConcurrentEdit},
		{"computes shortest differences", treePage.checkDiff},
		{"edits an ACL", treePage.checkACLForm},
		{"shows children instead of no data", treePage.checkChildrenInPane},
		{"shows JSON that formats to a huge text", treePage.checkHostileJSON},
		{"deletes what it may of a subtree", treePage.checkSubtreeDeletion},
		{"exports a subtree before it deletes it", treePage.checkExportBeforeDeletion},
		{"stops a deletion of 100,000 znodes", treePage.checkStoppedDeletion},
		{"applies an ACL to a subtree", treePage.checkSubtreeACL},
		{"asks again after an application has written", treePage.checkOutdatedDeletion},
		{"asks again after a write during the deletion", treePage.checkWriteDuringDeletion},
		{"deletes a queue that keeps growing", treePage.checkGrowingQueue},
		{"warns before it opens private znodes", treePage.checkOpeningACL},
		{"spares a lock that was taken again", treePage.checkReplacedZnode},
		{"refuses an ACL for a znode that was replaced", treePage.checkACLOfReplacedZnode},
		{"previews only real changes of ACLs", treePage.checkACLPreview},
		{"tells the truth after a lost reply", treePage.checkLostReplies},
		{"creates a child no more open than its parent", treePage.checkNewChild},
		{"lets the user choose a child's ACL", treePage.checkChosenChildACL},
		{"shows a request that waits", treePage.checkWaitingDialog},
		{"saves the largest value", treePage.checkLargestValue},
		{"keeps results in step with access", treePage.checkResultsAfterLostAccess},
		{"counts hidden ephemerals, and lists owners first", treePage.checkOwners},
		{"drops a deleted znode from the results", treePage.checkDeletedResult},
		{"agrees with du", treePage.checkSizes},
		{"does not ask alice to log in", treePage.checkRefusalsAfterLogin},
	} {
		passed := t.Run(task.name, func(t *testing.T) {
			p.t = t
			p.screen(1280, 800, false)
			p.open(fmt.Sprintf("%s/console/?task=%d#tree", s.commands, i))
			p.awaitElement(row("/kafka"))
			task.run(p)
		})
		if !passed {
			return // an unsaved edit would block the next navigation
		}
	}
}

// loadTree creates the znodes that were recorded from a running application.
func loadTree(t *testing.T, c *client.Conn, file string) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	for line := range bytes.Lines(text) {
		var z struct {
			Path, Data string
			Ephemeral  bool
		}
		require.NoError(t, json.Unmarshal(line, &z))
		mode := wire.ModePersistent
		if z.Ephemeral {
			mode = wire.ModeEphemeral
		}
		_, err := c.Create(t.Context(), z.Path, []byte(z.Data), wire.OpenACL, mode)
		require.NoError(t, err)
	}
}

func connectAs(t *testing.T, s *server, credential string) *client.Conn {
	c := connect(t, s)
	require.NoError(t, c.AddAuth(t.Context(), "digest", []byte(credential)))
	return c
}

func onlyFor(id wire.ID) []wire.ACL { return []wire.ACL{{Perms: wire.PermAll, ID: id}} }

var nobody = wire.ID{Scheme: "digest", ID: "nobody:x"}

func createZnode(t *testing.T, c *client.Conn, path, data string, acl []wire.ACL) {
	t.Helper()
	_, err := c.Create(t.Context(), path, []byte(data), acl, wire.ModePersistent)
	require.NoError(t, err)
}

// createChildren creates a parent with the children n00000, n00001 and so on.
func createChildren(t *testing.T, c *client.Conn, parent string, count int) {
	t.Helper()
	createZnode(t, c, parent, "", wire.OpenACL)
	ops := make([]wire.Request, count)
	for i := range ops {
		ops[i] = &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("%s/n%05d", parent, i), Data: []byte("10.0.0.1"), ACL: wire.OpenACL}
	}
	for some := range slices.Chunk(ops, 5000) {
		_, err := c.Multi(t.Context(), some...)
		require.NoError(t, err)
	}
}

func gzipped(t *testing.T, text string) string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return packed.String()
}

// row returns the selector of a znode's row in the tree.
func row(path string) string { return fmt.Sprintf("#znodes [data-path=%q]", path) }

func (p treePage) create(path, data string) {
	p.t.Helper()
	createZnode(p.t, p.client, path, data, wire.OpenACL)
}

// show enters a path, and waits until both panes show it.
func (p treePage) show(path string) {
	p.t.Helper()
	p.fill("#path", path)
	p.press("Enter")
	p.await("document.querySelector('#crumbs [aria-current]')?.hash === location.hash")
	p.awaitElement(row(path) + "[aria-selected=true]")
}

func (p treePage) checkLayout() {
	_, _, err := p.client.Get(p.t.Context(), kafkaBroker, true)
	require.NoError(p.t, err)
	for _, path := range []string{"/kafka", "/kafka/brokers", "/kafka/brokers/topics", "/kafka/brokers/ids", kafkaBroker} {
		p.click(row(path))
	}
	p.awaitText("#data", `"port": 25092`)
	p.awaitText("#metadata", p.client.SessionID().String())
	p.awaitText("#watchers", p.client.SessionID().String())
	p.picture("tree")
	const inSight = `(e) => { const r = e.getBoundingClientRect(); return e.contains(document.elementFromPoint(r.left + 20, r.bottom - 4)); }`
	for range 2 {
		p.screen(1280, 800, false)
		p.await("[...document.querySelectorAll('#znodes a')].filter(" + inSight + ").length >= 20")
		p.await("[...document.querySelectorAll('#data, #acl, #watchers')].every(" + inSight + ") && document.documentElement.scrollHeight === 800")
		p.screen(390, 844, true)
		p.await("document.documentElement.scrollWidth === 390 && document.getElementById('data').clientWidth > 300")
		p.click("#language")
	}
	const untranslated = `import('./translations_tree.js').then(({ treeWords: { en, ko } }) => Object.keys(en).filter((word) => !ko[word]).join())`
	if words := p.run(untranslated); words != "" {
		p.t.Errorf("these words have no Korean text: %s", words)
	}
	p.run("URL.createObjectURL = (blob) => { blob.text().then((text) => { window.exported = text; }); return '#'; }; HTMLElement.prototype.click = () => {}")
	p.click("#export")
	p.await("window.exported?.includes('PLAINTEXT') && window.exported.endsWith('# End of export\\n')")
}

func (p treePage) checkLargeParent() {
	createChildren(p.t, p.client, "/wide", 50_000)
	p.show("/wide/n40000")
	p.awaitText(row("/wide/n40001"), "8 B")
	p.await("document.querySelectorAll('#znodes a').length < 100")
	position := query(row("/wide/n40000")) + ".getBoundingClientRect().top"
	before := p.run(position)
	p.create("/wide/first", "")
	p.create("/wide/n40000x", "")
	p.awaitElement(row("/wide/n40000x"))
	if after := p.run(position); after != before {
		p.t.Errorf("a new znode above it has moved the selected row from %s to %s", before, after)
	}

	p.fill("#children-filter", "N1234")
	p.awaitText(row("/wide"), "matching: 10")
	p.click(row("/wide/n12345"))
	p.await("location.hash === '#tree/wide/n12345?filter=N1234&in=%2Fwide'")
	p.click(row("/solr"))
	p.await("location.hash === '#tree/solr' && document.getElementById('children-filter').value === ''")
	p.run("history.back()")
	p.awaitText(row("/wide"), "matching: 10")
	p.await("document.getElementById('children-filter').value === 'N1234'")
	p.open(p.server.commands + "/console/#tree/wide?filter=none")
	p.awaitText("#znodes", "No child matches.")

	p.fill("#search-text", "n")
	p.press("Enter")
	p.awaitText("#search-state", "Ended at the limit of 1,000 matches")
}

func (p treePage) checkDecoding() {
	const provider = "dubbo://10.0.0.7:20880/org.example.Greeter?side=provider&note=<b>"
	p.create("/values", "")
	for _, c := range []struct{ name, data, selector, want string }{
		{name: "gzip", data: gzipped(p.t, `{"id":9007199254740993}`), selector: "#data", want: `"id": 9007199254740993`},
		{name: "bomb", data: gzipped(p.t, strings.Repeat("x", 8<<20+1)), selector: "#data-note", want: "more than 8 MiB"},
		{name: "damaged", data: gzipped(p.t, "text")[:15], selector: "#data-note", want: "cannot be unpacked"},
		{name: "binary", data: "\x00\xffA", selector: "#data", want: "00 ff 41"},
		{name: "100% a?filter=b#c", data: "<b>text</b>", selector: "#data", want: "<b>text</b>"},
		{name: url.QueryEscape(provider), selector: "#decoded-name", want: provider},
	} {
		p.create("/values/"+c.name, c.data)
		p.show("/values/" + c.name)
		p.awaitText(c.selector, c.want)
	}
	p.fill("#children-filter", "7:20880/")
	p.awaitText(row("/values"), "matching: 1")
	p.awaitText("#znodes", provider)
}

func (p treePage) checkUnreadableAncestor() {
	createZnode(p.t, p.client, "/tenants", "", onlyFor(nobody))
	p.create("/tenants/alice", "hers")
	p.show("/tenants/alice")
	p.awaitText("#data", "hers")
	p.awaitText(row("/tenants"), "hidden by its ACL")
}

func (p treePage) checkSearch() {
	createZnode(p.t, p.client, "/solr/private", "compositeId", onlyFor(nobody))
	p.create("/solr/<b>compositeId", "<b>compositeId</b>")
	p.show("/solr")
	p.await("document.getElementById('search-root').value === '/solr'")
	p.fill("#search-text", "compositeid")
	p.press("Enter")
	p.awaitText("#search-state", "complete")
	p.awaitText("#search-totals", "Found: 2.")
	p.awaitText("#search-unreadable", "could not be read: 1.")
	p.awaitText("#search-results", "<b>compositeId</b>")
	p.click("#search-results li:last-child a")
	p.awaitText("#data", `"name": "compositeId"`)
	p.picture("search")
	p.click("#search-close")
	p.awaitElement(row(solrState) + "[aria-selected=true]")
	p.click(row("/solr/collections"))
	p.fill("#search-text", "compositeid")
	p.press("Enter")
	p.awaitText("#search-state", "The search below /solr is complete")
	p.show("/kafka/brokers")
	p.await("document.getElementById('search-root').value === '/'")
}

func (p treePage) checkWatches() {
	c := connect(p.t, p.server)
	setEveryKindOfWatch(p.t, c, "/solr/live_nodes")
	p.show("/solr/live_nodes")
	for _, kind := range []string{"data", "children", "persistent", "recursive /solr"} {
		p.awaitText("#watchers", c.SessionID().String()+" "+kind)
	}
	_, _, err := c.Children(p.t.Context(), "/kafka/brokers/topics", true)
	require.NoError(p.t, err)
	p.run("location.hash = '#sessions'")
	p.fill("#sessions-filter", "/kafka/brokers/topics")
	p.awaitText("#sessions-list td.watches", "5")
	p.await("[...document.querySelectorAll('#sessions-list .badge')].map((e) => e.textContent).join() === 'children,data,children,persistent,recursive'")
	p.picture("watches")
}
