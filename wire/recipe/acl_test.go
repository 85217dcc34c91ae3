package recipe_test

import (
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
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
	for _, perms := range []string{"cdrwa", "cdr"} { // the ACL is visible, and masked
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

// digestACL parses entries such as "alice:cdr". The users anyone and here stand for world:anyone and the test's address.
func digestACL(entries ...string) (acl []wire.ACL) {
	for _, entry := range entries {
		user, letters, _ := strings.Cut(entry, ":")
		hash := sha1.Sum([]byte(user + ":password"))
		id := wire.ID{Scheme: "digest", ID: user + ":" + base64.StdEncoding.EncodeToString(hash[:])}
		switch user {
		case "anyone":
			id = wire.OpenACL[0].ID
		case "here":
			id = wire.ID{Scheme: "ip", ID: "127.0.0.1"}
		}
		perms, _ := wire.ParsePerms(letters)
		acl = append(acl, wire.ACL{Perms: perms, ID: id})
	}
	return acl
}

// accessTo returns what the server lets a client do to a znode.
func accessTo(t *testing.T, c *recipe.Client, znode string) (perms wire.Perm) {
	t.Helper()
	const wrongVersion = 1000 // the server checks the ACL first, so nothing changes
	_, _, readErr := conn(t, c).Get(t.Context(), znode, false)
	_, writeErr := conn(t, c).Set(t.Context(), znode, nil, wrongVersion)
	_, adminErr := conn(t, c).SetACL(t.Context(), znode, wire.OpenACL, wrongVersion)
	for perm, err := range map[wire.Perm]error{wire.PermRead: readErr, wire.PermWrite: writeErr, wire.PermAdmin: adminErr} {
		if err == nil || errors.Is(err, wire.BadVersion) {
			perms |= perm
		} else if !errors.Is(err, wire.NoAuth) {
			t.Fatal(err)
		}
	}
	return perms
}

func TestACL_NobodyButTheCreatorGainsOrLosesAccessBelowRandomParents(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	names := []string{"alice", "bob", "carol", "anyone", "here"}
	users := []*recipe.Client{authenticated(t, server, "alice"), authenticated(t, server, "bob"), authenticated(t, server, "carol"), connect(t, server)}
	const anonymous, readWrite = 3, wire.PermRead | wire.PermWrite
	random := rand.New(rand.NewPCG(1, 2))
	created, refused := 0, 0
	for round := range 300 {
		var entries []string
		for range 1 + random.IntN(4) {
			entries = append(entries, names[random.IntN(len(names))]+":"+wire.Perm(random.IntN(32)|random.IntN(16)).Letters())
		}
		parent, creator := fmt.Sprint("/", round), random.IntN(len(users))
		_, err := conn(t, users[anonymous]).Create(t.Context(), parent, nil, digestACL(entries...), wire.ModePersistent)
		require.NoError(t, err)
		children := []string{parent + "/a", parent + "/a/b"}
		err = users[creator].Create(wait.Context(t), children[1], nil)
		if errors.Is(err, client.ErrACLNotCopied) && accessTo(t, users[creator], parent)&wire.PermAdmin != 0 {
			t.Errorf("below %v, user %d sees the whole ACL, and gets: %v", entries, creator, err)
		}
		if errors.Is(err, wire.NoAuth) {
			refused++
			continue
		}
		require.NoError(t, err)
		created++
		for i, user := range users {
			above := accessTo(t, user, parent)
			for _, child := range children {
				below := accessTo(t, user, child)
				want := above & readWrite
				if i == creator && i != anonymous {
					want |= wire.PermWrite
				} else if below&^above != 0 {
					t.Errorf("below %v, user %d gains %q on %s of user %d", entries, i, (below &^ above).Letters(), child, creator)
				}
				if want&^below != 0 {
					t.Errorf("below %v, user %d lacks %q on %s of user %d", entries, i, (want &^ below).Letters(), child, creator)
				}
			}
		}
	}
	if created < 75 || refused < 75 {
		t.Errorf("%d znodes were created, and %d refused; want at least 75 of each", created, refused)
	}
}

func TestACL_PreparedLockWorksIfAllItsUsersCanReadTheContenders(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		acl         []string
		isAnonymous bool
		isRefused   bool
	}{
		{acl: []string{"alice:cdrwa", "bob:cdrwa"}},
		{acl: []string{"admin:cdrwa", "alice:cdrw", "bob:cdr", "anyone:r"}},
		{acl: []string{"anyone:cdr"}},
		{acl: []string{"admin:cdrwa", "anyone:cdr"}, isAnonymous: true},
		{acl: []string{"here:cdr"}, isAnonymous: true},
		{acl: []string{"alice:cdr", "bob:cdr"}, isRefused: true},
	} {
		server := inmemory.Start(t).Addr()
		first, second := authenticated(t, server, "alice"), authenticated(t, server, "bob")
		if c.isAnonymous {
			first, second = connect(t, server), connect(t, server)
		}
		create(t, first, "/locks", "")
		_, err := conn(t, first).Create(t.Context(), lockPath, nil, digestACL(c.acl...), wire.ModePersistent)
		require.NoError(t, err)
		held, err := first.Lock(wait.Context(t), lockPath, recipe.WithLabel("first"))
		if c.isRefused {
			if !errors.Is(err, client.ErrACLNotCopied) {
				t.Errorf("%+v: Lock: %v, want ErrACLNotCopied", c, err)
			}
			continue
		}
		require.NoError(t, err)
		if _, err := second.TryLock(t.Context(), lockPath); !errors.Is(err, recipe.ErrLocked) {
			t.Errorf("%+v: TryLock: %v, want ErrLocked", c, err)
		}
		waiter := enqueue(t.Context(), t, second)
		all := contenders(t, second)
		if !all[0].Holding || all[0].Label != "first" || all[0].Token != held.Token() || all[len(all)-1].Holding {
			t.Errorf("%+v: the contenders are %+v, want a holder with the token %d, and a waiter", c, all, held.Token())
		}
		unlock(t, held)
		if wait.Receive(t, waiter) == nil {
			t.Errorf("%+v: the waiter has failed", c)
		}
	}
}
