//go:build integration

package stock_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
)

// A client that loses its connection resumes its session, with its ephemerals, watches and credentials, and gets the
// watch events that it missed.
func TestGoZk_ResumesSession(t *testing.T) { onEachDeployment(t, goZkResume) }

func goZkResume(t *testing.T, f deployment) {
	at := shared(t, f)
	p := startProxy(t, at.here, at.there)
	z, other := connect(t, p.addr()), connect(t, at.there)
	if err := z.AddAuth("digest", []byte("joe:pass")); err != nil {
		t.Fatal(err)
	}
	z.mustCreate("/gozk-resume", "")
	z.mustCreate("/gozk-resume/gone", "")
	z.mustCreateWith("/gozk-resume/eph", "", zk.FlagEphemeral, worldACL)
	z.mustCreateWith("/gozk-resume/joe", "joe's", 0, zk.AuthACL(zk.PermAll))
	for _, err := range []error{
		errOnly(z.GetW("/gozk-resume")), errOnly(z.ChildrenW("/gozk-resume/eph")), errOnly(z.GetW("/gozk-resume/gone")),
		errOnly(z.ExistsW("/gozk-resume/late")),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	id := z.SessionID()

	p.refuse(true)
	z.awaitState(zk.StateDisconnected, 1)
	other.mustSet("/gozk-resume", "changed")
	other.mustDelete("/gozk-resume/gone")
	p.refuse(false)
	z.awaitState(zk.StateHasSession, 2)
	if z.SessionID() != id {
		t.Errorf("got session %x after the reconnect, want %x", z.SessionID(), id)
	}
	// The order among catch-up events follows the client's own list of watches.
	wait.Until(t, "catch-up events", func() bool {
		return z.has("NodeDataChanged /gozk-resume", "NodeDeleted /gozk-resume/gone") ||
			z.has("NodeDeleted /gozk-resume/gone", "NodeDataChanged /gozk-resume")
	})
	other.catchUp()
	if _, stat := other.mustGet("/gozk-resume/eph"); stat.EphemeralOwner != id {
		t.Errorf("ephemeralOwner = %x, want %x", stat.EphemeralOwner, id)
	}
	if data, _ := z.mustGet("/gozk-resume/joe"); data != "joe's" {
		t.Errorf("data = %q, want joe's", data)
	}
	other.mustCreate("/gozk-resume/late", "")
	z.awaitFired("NodeCreated /gozk-resume/late")
	other.mustDelete("/gozk-resume/eph")
	z.awaitFired("NodeDeleted /gozk-resume/eph")
}

// A session that was closed from another connection looks expired to its client, which opens a new session.
func TestGoZk_LearnsOfSessionExpiry(t *testing.T) { onEachDeployment(t, goZkExpired) }

func goZkExpired(t *testing.T, f deployment) {
	at := shared(t, f)
	p := startProxy(t, at.here, at.there)
	z, other := connect(t, p.addr()), connect(t, at.there)
	z.mustCreateWith("/gozk-expired", "", zk.FlagEphemeral, worldACL)
	other.catchUp()
	if there, _, _, err := other.ExistsW("/gozk-expired"); err != nil || !there {
		t.Fatalf("ExistsW = %t, %v; want the ephemeral to exist", there, err)
	}
	id := z.SessionID()
	p.endSession()
	other.awaitFired("NodeDeleted /gozk-expired")
	z.awaitState(zk.StateExpired, 1)
	z.awaitState(zk.StateHasSession, 2)
	if z.SessionID() == id {
		t.Errorf("the expired session %x was resumed", id)
	}
}

// A client that falls silent loses its session after the timeout, not before.
func TestGoZk_SilentClientExpiresAfterTimeout(t *testing.T) {
	servertest.SkipUnlessLong(t)
	onEachDeployment(t, goZkSilent)
}

func goZkSilent(t *testing.T, f deployment) {
	at := shared(t, f)
	p := startProxy(t, at.here, at.there)
	const timeout = 6 * time.Second
	z, other := dial(t, p.addr(), timeout), connect(t, at.there)
	z.awaitState(zk.StateHasSession, 1)
	z.mustCreateWith("/gozk-silent", "", zk.FlagEphemeral, worldACL)
	other.catchUp()
	if there, _, _, err := other.ExistsW("/gozk-silent"); err != nil || !there {
		t.Fatalf("ExistsW = %t, %v; want the ephemeral to exist", there, err)
	}
	last := time.Now()
	if _, err := z.Sync("/"); err != nil { // this request is the session's last heartbeat
		t.Fatal(err)
	}
	p.refuse(true)
	other.awaitFired("NodeDeleted /gozk-silent")
	if lived := time.Since(last); lived < timeout*9/10 {
		t.Errorf("the session expired after %s, want about its timeout of %s", lived, timeout)
	}
	p.refuse(false)
	z.awaitState(zk.StateExpired, 1)
}

// Requests of one client are answered in order though many are in flight, and none is lost.
func TestGoZk_PipelinedRequestsSucceed(t *testing.T) { onEachDeployment(t, goZkPipelined) }

func goZkPipelined(t *testing.T, f deployment) {
	z := connect(t, shared(t, f).here)
	z.mustCreate("/gozk-pipe", "")
	const writers, each = 20, 20
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			for i := range each {
				path := fmt.Sprintf("/gozk-pipe/%02d-%02d", w, i)
				if _, err := z.Create(path, []byte(path), 0, worldACL); err != nil {
					t.Error(err)
				}
				if data, _, err := z.Get(path); err != nil || string(data) != path {
					t.Errorf("%s: got %q, %v; want the path as its data", path, data, err)
				}
			}
		})
	}
	wg.Wait()
	_, stat := z.mustGet("/gozk-pipe")
	if stat.NumChildren != writers*each || stat.Cversion != writers*each || stat.Pzxid < stat.Czxid+writers*each {
		t.Errorf("after %d creates, the parent's Stat is wrong: %+v", writers*each, stat)
	}
}
