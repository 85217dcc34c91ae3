//go:build integration

package operator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dustin/go-humanize"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/admin/adminapi"
	"troupe/actors/config"
	"troupe/wire"
	"troupe/wire/client"
)

// The oracle is the application's acknowledged writes. It writes at any moment after the preview, also during the deletion.
func TestConsoleSubtree_KeepsEveryWriteAfterThePreview(t *testing.T) {
	t.Parallel()
	s := start(t, 1, withSuper)[0]
	app := connectAs(t, s, "super:test")
	post := consoleUser(t, s, "super", "test")
	const fields = `"do":"delete","scope":"unchanged"`
	for round := range 12 {
		root := fmt.Sprint("/app", round)
		createChildren(t, app, root, 600)
		preview := changeSubtree(t, post, app, root, fields+`,"preview":true`)
		trigger, lock := root+"/n00599", root+"/n00000" // the first and the last child to be deleted
		var written error
		var writer sync.WaitGroup
		writer.Go(func() {
			for round%2 == 1 && t.Context().Err() == nil {
				if _, err := app.Exists(t.Context(), trigger, false); err != nil {
					break
				}
			}
			_, written = app.Multi(t.Context(), &wire.Delete{Path: lock}, &wire.Create{Kind: wire.OpCreate, Path: lock, ACL: wire.OpenACL, Mode: wire.ModeEphemeral})
		})
		result := changeSubtree(t, post, app, root, fmt.Sprintf(`%s,"fingerprint":%q`, fields, preview.Fingerprint))
		if result.End != "changed" && result.End != "complete" {
			t.Fatalf("round %d: result = %+v", round, result)
		}
		writer.Wait()
		_, found := app.Exists(t.Context(), lock, false)
		if (written == nil) != (found == nil) || (written == nil) != (result.End == "changed") {
			t.Errorf("round %d: taking the lock gave %v, and it now gives %v, after %+v", round, written, found, result)
		}
	}
}

func TestRefusal_NamesTheKindOfSuperUser(t *testing.T) {
	t.Parallel()
	s := start(t, 1, func(c *config.Config) {
		withSuper(c)
		c.Admin.SuperUsersOnly = true
	})[0]
	request, err := http.NewRequestWithContext(t.Context(), "GET", s.commands+"/commands/snapshot", nil)
	require.NoError(t, err)
	request.Header.Set("Authorization", "ip")
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	if kinds := response.Header.Get(adminapi.SuperUserHeader); kinds != "digest" || !strings.Contains(string(text), "a super user (of the scheme digest)") {
		t.Errorf("the refusal is %s with the kinds %q, want digest in both", text, kinds)
	}
}

// awaitEvent waits until the Events page shows alice's action.
func (p treePage) awaitEvent(code, path string, count int) {
	p.t.Helper()
	p.click("#subtree-close")
	p.run("location.hash = '#events/operator'")
	p.awaitText(fmt.Sprintf("#events-list [data-code=%s]", code), fmt.Sprintf("znodes: %d", count))
	request, err := http.NewRequestWithContext(p.t.Context(), "GET", p.server.commands+"/commands/events?kind=operator", nil)
	require.NoError(p.t, err)
	request.SetBasicAuth("super", "test")
	response, err := http.DefaultClient.Do(request)
	require.NoError(p.t, err)
	defer response.Body.Close()
	var history struct {
		Events []struct {
			Code, Path, Detail string
			Users              []string
		}
	}
	require.NoError(p.t, json.NewDecoder(response.Body).Decode(&history))
	if got, want := fmt.Sprint(history.Events), fmt.Sprintf("{%s %s znodes: %d [alice]}", code, path, count); !strings.Contains(got, want) {
		p.t.Errorf("the events are %s, want %s", got, want)
	}
}

func (p treePage) checkOutdatedDeletion() {
	createChildren(p.t, p.client, "/idle", 1)
	p.do("Page.setDownloadBehavior", map[string]any{"behavior": "allow", "downloadPath": p.t.TempDir()}, nil)
	p.show("/idle")
	p.click("#delete-subtree")
	p.awaitCount("To be deleted", 2)
	p.click("#subtree-export")
	p.awaitText("#subtree-exported", "Downloaded")
	createChildren(p.t, p.client, "/idle/jobs", 499)
	_, err := p.client.Create(p.t.Context(), "/idle/lock", nil, wire.OpenACL, wire.ModeEphemeral)
	require.NoError(p.t, err)
	p.fill("#subtree-name", "idle")
	p.press("Enter")
	p.awaitText("#subtree-outdated", "since the preview that counted 2. Nothing was deleted.")
	p.awaitCount("To be deleted", 503)
	p.awaitCount("Ephemeral among them", 1)
	p.awaitText("#subtree-exported", "may lack the latest changes")
	p.press("Enter")
	p.await(query("#subtree-confirm") + ".disabled && " + query("#subtree-confirm") + ".checkVisibility()")
	p.picture("subtree-outdated")
	if left := p.descendants("/idle"); left != 502 {
		p.t.Fatalf("%d descendants are left, want all 502", left)
	}
	p.fill("#subtree-name", "idle")
	p.press("Enter")
	p.awaitText("#subtree-state", "The subtree is deleted.")
	p.awaitEvent("subtree_deleted", "/idle", 503)
	p.picture("subtree-event")
}

// The application writes to the last znode of the deletion as soon as the first one is gone.
func (p treePage) checkWriteDuringDeletion() {
	const children = 20_000
	createChildren(p.t, p.client, "/busy", children)
	p.show("/busy")
	p.click("#delete-subtree")
	p.awaitCount("To be deleted", children+1)
	p.fill("#subtree-name", "busy")
	var application sync.WaitGroup
	defer application.Wait()
	application.Go(func() {
		for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); {
			if _, err := p.client.Exists(p.t.Context(), "/busy/n19999", false); err != nil {
				break
			}
		}
		if _, err := p.client.Set(p.t.Context(), "/busy/n00000", []byte("in use"), 0); err != nil {
			p.t.Error(err)
		}
	})
	p.press("Enter")
	p.awaitText("#subtree-outdated", "since the preview that counted 20,001.")
	left := p.descendants("/busy")
	p.awaitText("#subtree-outdated", "already deleted: "+humanize.Comma(int64(children-left))+". Check")
	p.awaitCount("To be deleted", left+1)
	p.awaitCount("Deleted before the subtree changed", children-left)
	p.picture("subtree-interrupted")
	_, err := p.client.Exists(p.t.Context(), "/busy/n00000", false)
	require.NoError(p.t, err)
}

func (p treePage) checkGrowingQueue() {
	createChildren(p.t, p.client, "/queue", 300)
	ctx, stop := context.WithCancel(p.t.Context())
	var producer sync.WaitGroup
	defer producer.Wait()
	defer stop()
	producer.Go(func() {
		for pace := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-pace {
			_, err := p.client.Create(p.t.Context(), "/queue/item-", nil, wire.OpenACL, wire.ModePersistentSequential)
			if err != nil && !errors.Is(err, wire.NoNode) {
				p.t.Error(err)
				return
			}
		}
	})
	p.show("/queue")
	p.click("#delete-subtree")
	p.await(query("#subtree-confirm") + ".checkVisibility()")
	previewed := p.descendants("/queue")
	wait.Succeeds(p.t, "the queue has grown", func() error {
		if p.descendants("/queue") == previewed {
			return errors.New("no new item")
		}
		return nil
	})
	p.fill("#subtree-name", "queue")
	p.press("Enter")
	p.awaitText("#subtree-outdated", "Nothing was deleted.")
	p.click("#subtree-everything")
	p.awaitText("#subtree-confirm", "Delete whatever is there")
	p.fill("#subtree-name", "queue")
	p.picture("subtree-everything")
	p.press("Enter")
	// On a slow machine the producer may win every pass, which leaves the root with its latest items.
	p.await("/is deleted|some znodes are unchanged/.test(" + query("#subtree-state") + ".textContent)")
	p.picture("subtree-everything-result")
	if _, err := p.client.Exists(p.t.Context(), "/queue/item-0000000300", false); !errors.Is(err, wire.NoNode) {
		p.t.Errorf("the producer's first item gives %v, want NoNode", err)
	}
}

func (p treePage) checkOpeningACL() {
	createChildren(p.t, p.client, "/shared", 3)
	createZnode(p.t, p.client, "/shared/<i>keys", "", onlyFor(alicesDigest))
	createZnode(p.t, p.client, "/shared/<i>keys/db", "", onlyFor(alicesDigest))
	p.do("Page.setDownloadBehavior", map[string]any{"behavior": "allow", "downloadPath": p.t.TempDir()}, nil)
	p.show("/shared")
	p.click("#edit-acl")
	p.click("#acl-descendants")
	p.click("#dialog button.main")
	p.awaitText("#subtree-gains", "Everybody: create, delete, read, write, admin. Znodes: 2, such as /shared/<i>keys")
	p.awaitText("#subtree-replaced", "digest:"+alicesDigest.ID+":cdrwa access widens2/shared/<i>keys")
	p.awaitCount("Have it already", 4)
	p.click("#subtree-export")
	p.awaitText("#subtree-exported", "Downloaded as shared.yaml.")
	p.picture("subtree-acl")

	createZnode(p.t, p.client, "/shared/token", "", onlyFor(alicesDigest))
	p.click("#subtree-confirm")
	p.awaitText("#subtree-gains", "Znodes: 3")
	if _, err := connect(p.t, p.server).Exists(p.t.Context(), "/shared/token", false); !errors.Is(err, wire.NoAuth) {
		p.t.Errorf("a znode that was created after the preview gives a stranger %v, want NoAuth", err)
	}
	p.click("#subtree-confirm")
	p.awaitText("#subtree-state", "The ACL is applied.")
	p.await(query("#subtree-inheritance") + ".checkVisibility()")
	p.picture("subtree-acl-result")
	p.awaitEvent("subtree_acl_set", "/shared", 3)
}

func (p treePage) checkReplacedZnode() {
	p.create("/leader", "")
	p.show("/leader")
	p.click("#delete")
	p.awaitElement("#dialog button.danger")
	require.NoError(p.t, p.client.Delete(p.t.Context(), "/leader", client.AnyVersion))
	p.create("/leader", "")
	p.click("#dialog button.danger")
	p.awaitText("#dialog", "modified concurrently")
	_, err := p.client.Exists(p.t.Context(), "/leader", false)
	require.NoError(p.t, err)
}

func (p treePage) checkRefusalsAfterLogin() {
	createZnode(p.t, p.client, "/theirs", "", onlyFor(nobody))
	_, err := p.client.SetACL(p.t.Context(), "/", wire.ReadACL, client.AnyVersion)
	require.NoError(p.t, err)
	defer func() {
		_, err := p.client.SetACL(p.t.Context(), "/", wire.OpenACL, client.AnyVersion)
		require.NoError(p.t, err)
	}()
	checkPage := func() {
		p.t.Helper()
		if text := p.run("document.body.innerText"); strings.Contains(strings.ToLower(text), "log in") {
			p.t.Errorf("the page asks alice to log in:\n%s", text)
		}
	}
	p.run("location.hash = '#tree/theirs'")
	p.awaitText("#may-not", "does not let your user read it")
	checkPage()
	p.open(p.server.commands + "/console/?first=load#load")
	p.awaitText("#load-page", "which your user may not")
	checkPage()
	p.open(p.server.commands + "/console/?first=sessions#sessions")
	p.awaitText("#sessions-note", "which your user may not")
	p.click("#sessions-list tbody button[aria-expanded]")
	p.click("#sessions-list [data-word=endSession]")
	p.click("#dialog button.danger")
	p.awaitText("#dialog", "This needs all permissions on /.")
	checkPage()
}
