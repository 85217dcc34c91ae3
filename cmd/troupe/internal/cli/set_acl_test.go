//go:build integration

package cli

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
)

func TestSetACL_LeavesNothingOpenUnderAWriter(t *testing.T) {
	server := inmemory.Start(t).Addr()
	dial := func(auths ...wire.Auth) *client.Conn {
		conn, err := client.Dial(wait.Context(t), client.Options{Servers: []string{server}, Auth: auths})
		require.NoError(t, err)
		t.Cleanup(conn.Abandon)
		return conn
	}
	writer, owner := dial(), dial(wire.Auth{Scheme: "digest", Auth: []byte("ann:pw")})
	_, err := owner.Create(t.Context(), "/sample", nil, []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}, wire.ModePersistent)
	require.NoError(t, err)
	private, _, err := owner.GetACL(t.Context(), "/sample")
	require.NoError(t, err)
	for i, c := range []struct {
		acl      string
		want     []wire.ACL
		aversion int32
	}{
		{acl: "world:anyone:r", want: wire.ReadACL, aversion: 1},
		{acl: "ip:127.0.0.1:r", want: []wire.ACL{{Perms: wire.PermRead, ID: wire.ID{Scheme: "ip", ID: "127.0.0.1"}}}, aversion: 1},
		{acl: "digest:" + private[0].ID.ID + ":cdrwa", want: private, aversion: 2}, // locks the caller out
	} {
		root := fmt.Sprint("/app", i)
		created := []string{root, root + "/queue"}
		for n := range 200 { // these come between the queue's listing and its change
			created = append(created, fmt.Sprint(root, "/a", n))
		}
		created = append(created, root+"/z")
		for _, path := range created {
			_, err := writer.Create(t.Context(), path, nil, wire.OpenACL, wire.ModePersistent)
			require.NoError(t, err)
		}
		stopped := make(chan error)
		go func() {
			for {
				path, err := writer.Create(t.Context(), root+"/queue/job-", nil, wire.OpenACL, wire.ModePersistentSequential)
				if err != nil {
					stopped <- err
					return
				}
				created = append(created, path)
			}
		}()
		if _, errs, err := runOnce(t.Context(), server, nil, "setAcl", "-R", "-v", "0", root, c.acl); err != nil {
			t.Fatal(err, errs)
		}
		if err := wait.Receive(t, stopped); !errors.Is(err, wire.NoAuth) {
			t.Fatalf("the writer has stopped with %v, want NoAuth", err)
		}
		for _, path := range created {
			acl, stat, err := owner.GetACL(t.Context(), path)
			if err != nil || !slices.Equal(acl, c.want) || path == root && stat.Aversion != c.aversion {
				t.Errorf("after setAcl -R %s, %s has %v with version %d, error %v", c.acl, path, acl, stat.Aversion, err)
			}
		}
	}
}
