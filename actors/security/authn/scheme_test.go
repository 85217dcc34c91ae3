package authn

import (
	"reflect"
	"testing"

	"troupe/wire"
)

// TestAuthenticate_DigestHashesMatchZooKeeper: the expected hashes are from ZooKeeper's documentation and from openssl.
func TestAuthenticate_DigestHashesMatchZooKeeper(t *testing.T) {
	for _, c := range []struct{ alg, credentials, want string }{
		{"SHA1", "super:test", "super:D/InIHSb7yEEbrWz8b9l71RjZJU="},
		{"", "super:test", "super:D/InIHSb7yEEbrWz8b9l71RjZJU="},
		{"SHA-256", "super:test", "super:wjySwxg860UATFtciuZ1lpzrCHrPeov6SPu/ZD56uig="},
		{"SHA3-256", "a:b", "a:ejvga8z66+WtMLJrmlP4mB2ikyi0ZnEdX7dJ2QqhVbg="},
		{"SHA1", "nocolon", "nocolon:Ra+cHr2ZoHvBjtNArFGNGlVie4g="},
		{"SHA1", "", ":2jmj7l5rSw0yVb/vlWAYkK/YBwk="},
	} {
		a := Settings{DigestAlg: c.alg}
		ids, verdict := a.Authenticate("digest", []byte(c.credentials))
		if want := []wire.ID{{Scheme: "digest", ID: c.want}}; verdict != Authenticated || !reflect.DeepEqual(ids, want) {
			t.Errorf("%s digest of %q = %v, %v; want %v", c.alg, c.credentials, ids, verdict, want)
		}
	}
	a, b, c := Settings{DigestAlg: "SHA1"}, Settings{DigestAlg: "SHA-256"}, Settings{DigestAlg: "SHA3-256"}
	if x, y, z := a.hash("a:b:c"), b.hash("a:b:c"), c.hash("a:b:c"); x == y || y == z || x[:2] != "a:" || len(z) != 2+44 {
		t.Errorf("hashes = %s, %s, %s; want a different one per algorithm", x, y, z)
	}
}

func TestAuthenticate_ReturnsVerdictPerScheme(t *testing.T) {
	plain := Settings{}
	full := Settings{SuperDigest: "super:D/InIHSb7yEEbrWz8b9l71RjZJU=", EnsembleNames: []string{"one", "two"}}
	for _, c := range []struct {
		a       *Settings
		scheme  string
		auth    []byte
		verdict Outcome
		ids     int
	}{
		{&plain, "digest", nil, Failed, 0}, {&plain, "digest", []byte{}, Authenticated, 1},
		{&plain, "ip", nil, Authenticated, 0}, {&plain, "ip", []byte("10.0.0.1"), Authenticated, 0},
		{&plain, "world", []byte("anyone"), Failed, 0}, {&plain, "super", []byte("x"), Failed, 0},
		{&plain, "auth", nil, Failed, 0}, {&plain, "sasl", nil, Failed, 0}, {&plain, "x509", nil, Failed, 0},
		{&plain, "", nil, Failed, 0}, {&plain, "Digest", []byte("a:b"), Failed, 0}, {&plain, "ensemble", []byte("one"), Failed, 0},
		{&plain, "digest", []byte("super:test"), Authenticated, 1},
		{&full, "digest", []byte("super:test"), Authenticated, 2}, {&full, "digest", []byte("super:other"), Authenticated, 1},
		{&Settings{DigestDisabled: true}, "digest", []byte("a:b"), Failed, 0},
		{&full, "ensemble", []byte("two"), Authenticated, 0}, {&full, "ensemble", nil, Authenticated, 0},
		{&full, "ensemble", []byte("three"), Disconnect, 0},
		{&Settings{EnsembleSchemeEnabled: true}, "ensemble", []byte("any"), Authenticated, 0},
	} {
		ids, verdict := c.a.Authenticate(c.scheme, c.auth)
		if verdict != c.verdict || len(ids) != c.ids {
			t.Errorf("%s %q = %v, %v; want %d ids, %v", c.scheme, c.auth, ids, verdict, c.ids, c.verdict)
		}
	}
	ids, _ := full.Authenticate("digest", []byte("super:test"))
	if ids[0] != (wire.ID{Scheme: "super"}) {
		t.Errorf("the first identity of the super user is not super: %v", ids)
	}
}

// TestAuthenticate_DetectsWrongPasswordOnlyForSuperUser: only the super user's password is known to the server, so only
// a wrong one for that user is detected and delayed.
func TestAuthenticate_DetectsWrongPasswordOnlyForSuperUser(t *testing.T) {
	const digest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="
	for _, c := range []struct {
		super, credentials string
		want               bool
	}{
		{digest, "super:test", false}, {digest, "super:other", true}, {digest, "super", true}, {digest, "superb:other", false},
		{digest, "bob:test", false}, {"", "super:test", false}, {"", "", false},
	} {
		a := Settings{SuperDigest: c.super}
		if ids, _ := a.Authenticate("digest", []byte(c.credentials)); a.IsWrongSuperPassword(ids) != c.want {
			t.Errorf("%q with the digest %q: %t", c.credentials, c.super, !c.want)
		}
	}
}
