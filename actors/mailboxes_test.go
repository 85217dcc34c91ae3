//go:build integration

package actors

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/clientconn/gateway"
	"troupe/actors/inject"
	"troupe/wire"
	"troupe/wire/client"
)

// TestServer_MailboxesCountQueuedMessages blocks actors and counts their backlog.
func TestServer_MailboxesCountQueuedMessages(t *testing.T) {
	world := new(inject.TestControl)
	s := launch(t, testConfig(t), Options{Log: watchedLog(t), World: world})
	dial(t, s, client.Options{})
	world.Halt()
	defer world.Resume()
	for range 100 {
		s.send(&gateway.SetLimits{})
	}
	all := s.Mailboxes()
	if got := all["server"]; got.Actors != 1 || got.QueuedMessages < 99 || got.MaxQueueLength != got.QueuedMessages {
		t.Errorf("root actor's mailbox = %+v, want one actor with at least 99 queued messages", got)
	}
	for _, kind := range []string{"tree", "txlog", "checkpoint", "gateway", "session", "leader", "replica", "peer"} {
		if all[kind].Actors != 1 {
			t.Errorf("%s: %+v, want one actor", kind, all[kind])
		}
	}
}

// TestServer_InProcessClientHasItsGivenIdentity also checks the client's address.
func TestServer_InProcessClientHasItsGivenIdentity(t *testing.T) {
	s := start(t, testConfig(t))
	alice := wire.ID{Scheme: "digest", ID: "alice:x"}
	c, err := client.Dial(wait.Context(t), client.Options{Servers: []string{"here"}, Dial: func(context.Context, string) (net.Conn, error) {
		return s.Enter(netip.MustParseAddrPort("10.0.0.7:5000"), []wire.ID{alice})
	}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(wait.Context(t), "/a", []byte("x"), []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	if who, err := c.WhoAmI(wait.Context(t)); err != nil || !slices.ContainsFunc(who, func(id wire.ID) bool { return id.ID == "10.0.0.7" }) {
		t.Errorf("whoAmI = %v, %v, want the address 10.0.0.7", who, err)
	}
	if found, err := s.ReadZnode("/a", []wire.ID{alice}, stopTimeout); err != nil || string(found.Data) != "x" || found.ACL[0].ID != alice ||
		found.Permissions != wire.PermAll {
		t.Errorf("/a = %+v, %v, want it owned by alice", found, err)
	}
	if known, err := s.IsKnownUser("/", []wire.ID{alice}, stopTimeout); err != nil || !known {
		t.Errorf("IsKnownUser(alice) = %v, %v; want true", known, err)
	}
	if known, err := s.IsKnownUser("/", []wire.ID{{Scheme: "digest", ID: "alice:y"}}, stopTimeout); err != nil || known {
		t.Errorf("Known with a wrong password = %v, %v; want false, nil", known, err)
	}
	if err := c.Close(wait.Context(t)); err != nil {
		t.Error(err)
	}
}
