//go:build integration

package operator

import (
	"net/http"
	"testing"

	"troupe/wire"
)

// TestAccessControl_CannotBeBypassed: no path spelling, HTTP method, duplicate header or self-made ACL lets a user of
// the admin server read data that ACLs hide.
func TestAccessControl_CannotBeBypassed(t *testing.T) {
	s := start(t, 1, withSuper)[0]
	c := connect(t, s)
	for _, path := range []string{"/mine", "/mine2"} { // create znodes whose ACLs name eve, so that she counts as a known user
		if _, err := c.Create(t.Context(), path, nil,
			[]wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "eve:YiMbOj1WI9VYOgjU1K2LVfeDKEM="}}}, wire.ModeEphemeral); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Create(t.Context(), "/hidden", []byte("x"), []wire.ACL{{Perms: wire.PermAll, ID: alicesDigest}}, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	if err := c.AddAuth(t.Context(), "digest", []byte("eve:x")); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), "/own", nil, []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	for _, one := range []struct {
		method, path string
		headers      []string
	}{
		{"GET", "/commands/snapshot", []string{"digest eve:x"}}, {"GET", "/commands/snap", []string{"digest eve:x"}},
		{"GET", "/commands/transactions?from=1", []string{"digest eve:x"}},
		{"HEAD", "/commands/snapshot", []string{"ip"}}, {"OPTIONS", "/commands/snapshot", []string{"ip"}}, {"GET", "/commands/%73napshot", []string{"ip"}},
		{"GET", "/commands%2Fsnapshot", []string{"ip"}}, {"GET", "/commands/snapshot", []string{"ip", "digest super:test"}},
		{"GET", "/commands/snapshot", []string{"", "digest super:test"}},
		{"GET", "/commands/snapshot?streaming=false", []string{"digest eve:x"}}, {"POST", "/commands/restore", []string{"digest eve:x"}},
		{"GET", "/commands/znode?path=/hidden", []string{"digest eve:x"}}, {"GET", "/console/znode?path=/hidden", []string{"digest eve:x"}},
	} {
		r, err := http.NewRequestWithContext(t.Context(), one.method, s.commands+one.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header["Authorization"] = one.headers
		a, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if _ = a.Body.Close(); a.StatusCode < 400 {
			t.Errorf("%s %s with headers %q = %s, want a refusal", one.method, one.path, one.headers, a.Status)
		}
	}
	if status, _, _ := fetch(t, "GET", s.commands+"/commands/snapshot", "digest super:test", ""); status != http.StatusOK {
		t.Errorf("the superuser gets status %d, want 200", status)
	}
}
