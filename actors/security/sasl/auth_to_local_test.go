package sasl

import "testing"

// TestNames_MapPrincipalsLikeZooKeeper: the expected ids are those that KerberosName and SaslServerCallbackHandler of
// Apache ZooKeeper return.
func TestNames_MapPrincipalsLikeZooKeeper(t *testing.T) {
	const site = "SITE.COM"
	for _, c := range []struct {
		rules       string
		host, realm bool // whether the host and the realm are removed
		principal   string
		want        string
	}{
		{"", false, false, "bob", "bob"},
		{"", false, false, "alice@SITE.COM", "alice@SITE.COM"},
		{"", true, false, "kafka/k1.site@SITE.COM", "kafka@SITE.COM"},
		{"", false, true, "kafka/k1.site@SITE.COM", "kafka/k1.site"},
		{"", true, true, "kafka/k1.site@SITE.COM", "kafka"},
		{"DEFAULT", true, true, "alice@OTHER.COM", "alice@OTHER.COM"}, // no rule fits
		{"RULE:[1:$1@$0](.*@OTHER.COM)s/@.*// DEFAULT", false, true, "alice@OTHER.COM", "alice"},
		{"RULE:[1:$1@$0](.*@OTHER.COM)s/@.*// DEFAULT", false, true, "alice@SITE.COM", "alice"},
		{"RULE:[2:$1](kafka)s/k(a)fka/b$1oker/", true, true, "kafka/k1.site@SITE.COM", "baoker"},
		{"RULE:[2:$1;$2](.*)s/[0-9]/n/g", true, true, "k12/h3@SITE.COM", "knn;hn"},
		{"RULE:[2:$1;$2](.*)s/[0-9]/n/", true, true, "k12/h3@SITE.COM", "kn2;h3"},
		{"RULE:[1:$1@$0]", true, true, "alice@SITE.COM", "alice@SITE.COM"}, // a short name must not have an @
		{"", true, true, "kafka/k1.site", "kafka/k1.site"},
		{"RULE:[1:$1]", true, true, "admin@a@SITE.COM", "admin@a@SITE.COM"},
		{"RULE:[1:$1]", true, true, "admin/host@SITE.COM", "admin/host@SITE.COM"},
		{"RULE:[2:$2]", true, true, "alice@SITE.COM", "alice@SITE.COM"},
		{"RULE:[1:admin]", true, true, "bob", "bob"},
		{"RULE:[1:$1@$0](.*@SITE.COM)s/@.*//", true, true, "admin@SITE.COM.ORG", "admin@SITE.COM.ORG"},
		{"RULE:[1:$1]s/x/y/", true, true, "alice@SITE.COM", "alice"},
		{"", true, true, "a/b/c@SITE.COM", "a/b/c@SITE.COM"},
		{"", true, true, "a@b@SITE.COM", "a@b@SITE.COM"},
	} {
		rules, err := ParseRules(c.rules)
		if err != nil {
			t.Fatal(err)
		}
		n := Names{Rules: rules, Realm: site, RemoveHost: c.host, RemoveRealm: c.realm}
		if got := n.ID(c.principal); got != c.want {
			t.Errorf("%q, remove host %t, realm %t: %s is %s, not %s", c.rules, c.host, c.realm, c.principal, got, c.want)
		}
	}
}

func TestParseRules_RejectsMalformedRules(t *testing.T) {
	for _, s := range []string{"default", "RULE:[x:$1]", "RULE:[1:$2]", "RULE:[3:$1]", "RULE:[0:x]", "RULE:[1:$1](()", "DEFAULT,DEFAULT", "RULE:[1:$1](a(?=b))"} {
		if rules, err := ParseRules(s); err == nil {
			t.Errorf("%q is accepted as %v", s, rules)
		}
	}
}
