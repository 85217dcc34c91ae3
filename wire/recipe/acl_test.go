package recipe_test

import (
	"errors"
	"path"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// authenticated returns a client with digest users, and without WithACL.
func authenticated(t *testing.T, server string, users ...string) *recipe.Client {
	var auths []wire.Auth
	for _, user := range users {
		auths = append(auths, wire.Auth{Scheme: "digest", Auth: []byte(user + ":password")})
	}
	return connect(t, server, recipe.WithClientOptions(client.Options{Auth: auths}))
}

// reserve creates a znode on which the client's users have some permissions.
func reserve(t *testing.T, c *recipe.Client, znode, letters string) {
	t.Helper()
	perms, _ := wire.ParsePerms(letters)
	_, err := conn(t, c).Create(t.Context(), znode, nil, []wire.ACL{{Perms: perms, ID: wire.ID{Scheme: "auth"}}}, wire.ModePersistent)
	require.NoError(t, err)
}

func TestACL_NewZnodesAreNoMoreOpenThanTheirParent(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	alice, bob := authenticated(t, server, "alice"), conn(t, authenticated(t, server, "bob"))
	for _, perms := range []string{"cdrwa", "cdr", "c"} { // the ACL is visible, masked, and unreadable
		root := "/" + perms
		reserve(t, alice, root, perms)
		held, err := alice.Lock(wait.Context(t), root+"/locks/a")
		require.NoError(t, err)
		entry, err := alice.Register(wait.Context(t), root+"/services/a", nil)
		require.NoError(t, err)
		require.NoError(t, alice.Create(wait.Context(t), root+"/config/db/password", []byte("secret")))
		for _, znode := range []string{held.Path(), entry.Path(), root + "/config/db/password"} {
			for ; znode != root; znode = path.Dir(znode) {
				_, _, readErr := bob.Get(t.Context(), znode, false)
				_, writeErr := bob.Set(t.Context(), znode, nil, client.AnyVersion)
				if !errors.Is(readErr, wire.NoAuth) || !errors.Is(writeErr, wire.NoAuth) {
					t.Errorf("another user reads %s: %v, and writes it: %v; want NoAuth", znode, readErr, writeErr)
				}
			}
		}
		unlock(t, held)
	}
	acl, _, err := bob.GetACL(t.Context(), lock(t, alice).Path())
	if err != nil || !slices.Equal(acl, wire.OpenACL) {
		t.Errorf("in an open tree, the ACL is %v, error %v; want an open one", acl, err)
	}
}

func TestACL_UsersWhoShareALockWaitForEachOther(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		perms, shared string
		// Curator reads its predecessor. A private path is deleted with its lock, so that is for this package alone.
		suitsCurator bool
	}{
		{perms: "cdrwa", shared: "/locks", suitsCurator: true},
		{perms: "cdr", shared: lockPath, suitsCurator: true},
		{perms: "cdr", shared: "/locks"},
	} {
		server := inmemory.Start(t).Addr()
		both, alice, bob := authenticated(t, server, "alice", "bob"), authenticated(t, server, "alice"), authenticated(t, server, "bob")
		if c.shared == lockPath {
			create(t, both, "/locks", "")
		}
		reserve(t, both, c.shared, c.perms)
		held := lock(t, alice)
		if _, _, err := conn(t, bob).Get(t.Context(), held.Path(), false); c.suitsCurator && err != nil {
			t.Errorf("%+v: reading the holder's znode: %v", c, err)
		}
		if _, err := bob.TryLock(t.Context(), lockPath); !errors.Is(err, recipe.ErrLocked) {
			t.Errorf("%+v: TryLock: %v, want ErrLocked", c, err)
		}
		if _, err := authenticated(t, server, "carol").Lock(wait.Context(t), lockPath); !errors.Is(err, wire.NoAuth) {
			t.Errorf("%+v: Lock of a third user: %v, want NoAuth", c, err)
		}
		waiter := enqueue(t.Context(), t, bob)
		unlock(t, held)
		if wait.Receive(t, waiter) == nil {
			t.Errorf("%+v: the waiter has failed", c)
		}
	}
}
