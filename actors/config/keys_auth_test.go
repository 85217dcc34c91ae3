package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestLoad_ValidatesAuthenticationKeys(t *testing.T) {
	const (
		plain = "dataDir=@/data\nclientPort=2181\n"
		named = plain + "java.security.auth.login.config=@/jaas.conf\n"
		users = `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_super="hunter2" user_bob="hunter3"; };
Other { DigestLoginModule required user_ann="hunter4"; };
Nobody { DigestLoginModule required; };
Kafka { org.apache.kafka.common.security.plain.PlainLoginModule required user_bob="hunter5"; };
Keys { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="/none" principal="zookeeper/h@R"; };
Cache { com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true; };
Scram { org.apache.kafka.common.security.scram.ScramLoginModule required username="x" password="${user.home}" user_ann="hunter6"; };
Tokens { org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required file="${kafka.home}"; };
Custom { com.example.LdapLoginModule required; };`
	)
	for _, c := range []struct{ name, cfg, jaas, want string }{
		{"users", named, users, "bob super"},
		{"as Java's -Dname==FILE", plain + "java.security.auth.login.config==@/jaas.conf\n", users, "bob super"},
		{"a URL", plain + "java.security.auth.login.config=file://@/jaas.conf\n", users, "bob super"},
		{"a short URL", plain + "java.security.auth.login.config=file:@/jaas.conf\n", users, "bob super"},
		{"another section", named + "sasl.serverconfig=Other\n", users, "ann"},
		{"a section that is not there", named + "sasl.serverconfig=Mine\n", users,
			"sasl.serverconfig=Mine: there is no such section in the JAAS file @/jaas.conf"},
		{"no section", named, "Client { DigestLoginModule required; };", "warning: the JAAS file has no section named Server"},
		{"no users", named + "sasl.serverconfig=Nobody\n", users, "warning: the JAAS file's server section defines no user"},
		{"a damaged file", named, "Server { DigestLoginModule required user_bob=\"hunter2 };", "@/jaas.conf: line 1: a quoted value has no closing quote"},
		{"Kafka's PLAIN module", named + "sasl.serverconfig=Kafka\n", users, "bob"},
		{"Kafka's SCRAM module", named + "sasl.serverconfig=Scram\n", users, "ann"},
		{"an unset property", named + "sasl.serverconfig=Tokens\n", users, "line 8: a value refers with ${...} to a system property that is not set"},
		{"another module", named + "sasl.serverconfig=Custom\n", users, "line 9: unknown login module LdapLoginModule"},
		{"not a keytab", named + "sasl.serverconfig=Keys\n", users, "line 5: stat /none: no such file"},
		{"a ticket cache", named + "sasl.serverconfig=Cache\n", users, "line 6: a server needs a keytab for Kerberos"},
		{"FIPS", named + "fips-mode=true\n", users, "fips-mode=true: FIPS mode forbids DIGEST-MD5"},
		{"required", named + "sessionRequireClientSASLAuth=true\n", users, "bob super, by [sasl]"},
		{"one of several", named + "enforce.auth.enabled=true\nenforce.auth.schemes= digest , sasl\n", users, "bob super, by [digest sasl]"},
		{"schemes switched off", plain + "enforce.auth.enabled=false\nenforce.auth.schemes=digest\n", users, "warning: ignored: it takes effect only together with enforce.auth.enabled=true"},
	} {
		got, warnings, problems := load(t, map[string]string{"zoo.cfg": c.cfg, "jaas.conf": c.jaas, "data/myid": "1"})
		said := problems + warnings
		var names []string
		for _, name := range []string{"ann", "bob", "super"} {
			if _, there := got.Secure.Login.Users[name]; there {
				names = append(names, name)
			}
		}
		all := strings.Join(names, " ")
		if len(got.Secure.Login.Required) > 0 {
			all += fmt.Sprintf(", by %v", got.Secure.Login.Required)
		}
		want, warned := strings.CutPrefix(c.want, "warning: ")
		if all != c.want && (!strings.Contains(said, want) || warned != (problems == "")) {
			t.Errorf("%s: %s and\n%s\nnot %s", c.name, all, said, c.want)
		}
		if shown := fmt.Sprintf("%v %+v %#v %s", got, got, got.Secure.Login, said); strings.Contains(shown, "hunter") {
			t.Errorf("%s: the output reveals a password: %s", c.name, shown)
		}
	}
}

// TestLoad_QuorumSASLNeedsSecretOrTLS: a configuration that requires SASL between servers is accepted only with a
// quorum secret or quorum TLS.
func TestLoad_QuorumSASLNeedsSecretOrTLS(t *testing.T) {
	files := map[string]string{"zoo.cfg": threeServers + "quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true\n", "data/myid": "1"}
	if _, _, problems := load(t, files); strings.Count(problems, "give all servers the same secret with quorumSecretFile=PATH") != 2 {
		t.Errorf("problems = %q, want two that ask for a quorum secret", problems)
	}
	files["zoo.cfg"] += "quorumSecret=0123456789abcdef\n"
	if _, warnings, problems := load(t, files); problems != "" ||
		strings.Count(warnings, "is already configured: servers authenticate each other with a quorum secret") != 2 {
		t.Errorf("got %q, %q; want two warnings and no problem", warnings, problems)
	}
}
