package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/security/sasl"
)

// TestClientSASL_UsesSameFilesAsZkCli: a client authenticates with the same files as zkCli.sh.
func TestClientSASL_UsesSameFilesAsZkCli(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	file := write("jaas.conf", `Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="${pw}"; };
Empty { DigestLoginModule required; };
Kafka { org.apache.kafka.common.security.plain.PlainLoginModule required username="x"; };
Keytab { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true; };`)
	write("java.env", `CLIENT_JVMFLAGS="-Djava.security.auth.login.config=`+file+` -Dpw=secret"`)
	properties := ClientSystemProperties(dir)
	login, err := ClientSASL(properties)
	if err != nil || login == nil {
		t.Fatalf("got error %v for properties %v, want a login", err, properties)
	}
	client, err := login("host:2181")
	if err != nil {
		t.Fatal(err)
	}
	server := sasl.NewDigestServer(func(user string) (sasl.Password, bool) { return "secret", user == "bob" })
	var token []byte
	for range 2 {
		next, _, err := client.Step(token)
		if err != nil {
			t.Fatal(err)
		}
		a, err := server.Step(next)
		if err != nil {
			t.Fatal(err)
		}
		token = a.Token
	}
	for _, c := range []struct{ key, value, want string }{
		{"zookeeper.sasl.client", "false", "no login"},
		{"java.security.auth.login.config", "", "no login"},
		{"java.security.auth.login.config", filepath.Join(dir, "none"), "no such file"},
		{"zookeeper.sasl.clientconfig", "Client2", `the JAAS file has no section "Client2"`},
		{"zookeeper.sasl.clientconfig", "Empty", "line 2: no username"},
		{"zookeeper.sasl.clientconfig", "Kafka", "line 3: unknown login module PlainLoginModule"},
		{"zookeeper.sasl.clientconfig", "Keytab", "line 4: useKeyTab=true requires keyTab and principal"},
	} {
		properties := ClientSystemProperties(dir)
		properties[c.key] = c.value
		login, err := ClientSASL(properties)
		if got := "no login"; login != nil || err != nil && !strings.Contains(err.Error(), c.want) || err == nil && got != c.want {
			t.Errorf("%s=%s: %v, not %s", c.key, c.value, err, c.want)
		}
	}
}
