package authn

import (
	"slices"
	"testing"

	"troupe/wire"
)

func TestMatches_AppliesAnACLEntryOnlyToItsClients(t *testing.T) {
	for _, c := range []struct {
		scheme, acl     string
		matches, others []string
	}{
		{scheme: "digest", acl: "bob:1", matches: []string{"bob:1"}, others: []string{"bob:2", "bob", "super", ""}},
		{scheme: "sasl", acl: "bob", matches: []string{"bob", "super"}, others: []string{"Bob", "bob@SITE", ""}},
		{scheme: "x509", acl: "CN=bob", matches: []string{"CN=bob"}, others: []string{"CN=bob,O=x", "super", ""}},
		{scheme: "ip", acl: "10.0.0.1", matches: []string{"10.0.0.1"}, others: []string{"10.0.0.2", "10.0.0.257", ""}},
		{scheme: "ip", acl: "10.0.0.0/24", matches: []string{"10.0.0.0", "10.0.0.255"}, others: []string{"10.0.1.0", "::1"}},
		{scheme: "ip", acl: "::/0", matches: []string{"0:0:0:0:0:0:0:1"}, others: []string{"10.0.0.1", "::10.0.0.1"}},
		{scheme: "ip", acl: "::0.0.0.1", others: []string{"::1"}},
		{scheme: "ensemble", acl: "a", others: []string{"a"}},
		{scheme: "unknown", acl: "a", others: []string{"a"}},
	} {
		for _, id := range slices.Concat(c.matches, c.others) {
			if got, want := LookupScheme(c.scheme).Matches(c.acl, id), slices.Contains(c.matches, id); got != want {
				t.Errorf("%s:%s applies to %q: %t, want %t", c.scheme, c.acl, id, got, want)
			}
		}
	}
}

func TestIsValidID_AcceptsOnlyTheFormOfEachScheme(t *testing.T) {
	for scheme, c := range map[string]struct{ valid, invalid []string }{
		"digest": {valid: []string{"a:b", ":b", "a:b:"}, invalid: []string{"", "a", "a:", "a:b:c"}},
		"sasl":   {valid: []string{"bob", "a/b/c", "zk/host@SITE"}, invalid: []string{"a/b/c@SITE", "a@b@c", "a@b/c"}},
		"x509":   {valid: []string{"", "CN=a,O=b", `CN="a,b"`, `CN=a\,b`}, invalid: []string{"a", "CN=a,b", `CN="a`, `CN=a\`}},
		"ip": {valid: []string{"0.0.0.0/0", "255.255.255.255/32", "::1"},
			invalid: []string{"1.2.3", "1.2.3.4.5", "1.2.3.x", "1.2.3.-1", "1.2.3.256", "1.2.3.4/", "1.2.3.4/-1", "1.2.3.4/33", "fe80::1%eth0"}},
		"super": {invalid: []string{"", "a"}},
	} {
		for _, id := range slices.Concat(c.valid, c.invalid) {
			if got, want := LookupScheme(scheme).IsValidID(id), slices.Contains(c.valid, id); got != want {
				t.Errorf("%s:%s is valid: %t, want %t", scheme, id, got, want)
			}
		}
	}
}

func TestAuthenticate_AcceptsTheOldSuperPasswordOnlyDuringARotation(t *testing.T) {
	const old = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="
	for current, want := range map[string]bool{"super:new": true, "": false} {
		s := Settings{SuperDigest: current, OldSuperDigest: old}
		if ids, _ := s.Authenticate("digest", []byte("super:test")); slices.Contains(ids, wire.ID{Scheme: "super"}) != want {
			t.Errorf("with the super digest %q, the old password gives %v; want the super user: %t", current, ids, want)
		}
	}
}

func TestIsWrongSuperPassword_IgnoresOtherSchemes(t *testing.T) {
	s := Settings{SuperDigest: "super:hash"}
	for _, ids := range [][]wire.ID{nil, {{Scheme: "sasl", ID: "super:x"}}} {
		if s.IsWrongSuperPassword(ids) {
			t.Errorf("%v counts as a wrong password", ids)
		}
	}
}

func TestUserNames_ShowNoPasswordAndNoHash(t *testing.T) {
	for _, algorithm := range []string{"SHA1", "SHA-256", "SHA3-256"} {
		for credentials, name := range map[string]string{"bob:secret": "bob", "bob:": "bob", "secret": "(no user name)", "s\xffcret": "(no user name)"} {
			ids, _ := (&Settings{DigestAlg: algorithm}).Authenticate("digest", []byte(credentials))
			if got := UserName(ids[0]); got != name {
				t.Errorf("%s: the user of %q is %q, want %q", algorithm, credentials, got, name)
			}
			ids = append(ids, wire.ID{Scheme: "ip", ID: "::1"}, wire.ID{Scheme: "super"}, wire.ID{Scheme: "sasl", ID: "ann"})
			if got, want := UserNames(ids), []string{"digest:" + name, "sasl:ann"}; !slices.Equal(got, want) {
				t.Errorf("%s: the users of %q are %q, want %q", algorithm, credentials, got, want)
			}
		}
	}
}
