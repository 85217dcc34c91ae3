package admission

import "testing"

func TestSessionUsage_MatchesTheKeysOfFairnessRules(t *testing.T) {
	u := SessionUsage{Remote: "[2001:db8::1]:51544", Client: "x509:CN=billing,O=Acme", Users: []string{"x509:CN=billing,O=Acme", "digest:bob"}}
	for key, want := range map[string]bool{
		"2001:db8::1": true, "2001:db8::/32": true, "2001:db9::/32": false, "10.0.0.0/8": false,
		"billing": true, "CN=billing,O=Acme": true, "bob": true, "digest:bob": true, "sasl:bob": false,
	} {
		if got := u.Matches(key); got != want {
			t.Errorf("Matches(%q) = %v, want %v", key, got, want)
		}
	}
}
