package site

import (
	"crypto/x509"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/security/grants"
)

func newSite(t *testing.T) *Site {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "site")
	require.NoError(t, Init(dir, InitOptions{Hosts: []string{"zk1", "192.0.2.2", "2001:db8::3"}, Backup: "/backups"}))
	s, err := Open(dir)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s
}

func TestInit_WritesPrivateFilesWhoseSecretsGitIgnores(t *testing.T) {
	s := newSite(t)
	require.NoError(t, s.issue(bundleFile("billing", clientCertFile), clientTemplate("billing")))
	require.NoError(t, s.changePasswords(passwords{"user_billing": "secret"}))
	require.NoError(t, s.writeCredentials())
	require.NoError(t, filepath.Walk(s.dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
		return err
	}))
	git := exec.Command("sh", "-ec", "git init -q . && git add . && git ls-files")
	git.Dir = filepath.Dir(s.dir)
	out, err := git.Output()
	if want := "site/.gitignore\nsite/ca.pem\nsite/grants\nsite/zoo.cfg\n"; err != nil || string(out) != want {
		t.Errorf("Git has %q (%v), want %q", out, err, want)
	}
	if err := Init(s.dir, InitOptions{Hosts: []string{"other"}}); err == nil {
		t.Error("a second init has succeeded")
	}
	if second, err := Open(s.dir); err == nil {
		t.Error("a second command has opened the directory", second.Close())
	}
}

func TestInit_RefusesHostsThatAreFlagsOrOtherFiles(t *testing.T) {
	for _, hosts := range [][]string{{"-oProxyCommand=x"}, {"root@zk1"}, {"zk1:2888"}, {"ca"}, {"Super"}, {"../zk1"}, {"zk1", "ZK1"}, {""}} {
		dir := filepath.Join(t.TempDir(), "site")
		if err := Init(dir, InitOptions{Hosts: hosts}); err == nil {
			t.Errorf("%q: no error", hosts)
		}
	}
}

func TestServerFiles_AreOnlyThatServersOwn(t *testing.T) {
	s := newSite(t)
	cas, err := s.trustedCAs()
	require.NoError(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(cas)
	for i, host := range s.Hosts() {
		require.NoError(t, s.reissue(host+".pem"))
		pair, err := s.keyPair(host + ".pem")
		require.NoError(t, err)
		_, err = pair.Leaf.Verify(x509.VerifyOptions{DNSName: host, Roots: roots})
		require.NoError(t, err)
		all, err := s.filesOf(host)
		require.NoError(t, err)
		want := []string{"backup.env", "ca.pem", "grants", "jaas.conf", "secret", "secret.accept", "server.pem", "zoo.cfg"}[min(i, 1):]
		if got := slices.Sorted(maps.Keys(all)); !slices.Equal(got, want) {
			t.Errorf("%s gets %q, want %q", host, got, want)
		}
	}
	key, err := os.ReadFile(s.path(caKeyFile))
	require.NoError(t, err)
	require.NoError(t, s.write("zk1.pem", string(key)+string(cas)))
	if _, err := s.filesOf("zk1"); err == nil {
		t.Error("a server gets the CA's key")
	}
	require.NoError(t, os.Remove(s.path(jaasFile))) // as in a checkout
	if _, err := s.filesOf("192.0.2.2"); err == nil {
		t.Error("a site without its passwords is deployed")
	}
}

func TestPasswords_AreEditedWithoutTouchingTheRest(t *testing.T) {
	const module = "Server {\n    org.apache.zookeeper.server.auth.DigestLoginModule required"
	for _, c := range []struct {
		before  string
		changes passwords
		want    string // "" for a refusal
	}{
		{"\n    user_super=\"a\"\n    user_app=\"b\";\n};", passwords{"user_app": ""}, "\n    user_super=\"a\";\n};"},
		{"\nuser_app2=\"c\"\n    user_app=\"b\" old_user_app='a'; };", passwords{"user_app": "", "old_user_app": ""}, "\nuser_app2=\"c\"; };"},
		{" // users\r\n user_app=\"b\";\r\n};", passwords{"user_new": `x"y`}, "\n    user_new=\"x\\\"y\" // users\r\n user_app=\"b\";\r\n};"},
		{" user_app=\"b\"; };", passwords{"user_app": "c", "old_user_app": "b"}, "\n    old_user_app=\"b\"\n    user_app=\"c\"; };"},
		{" user_super=\"a user_app=b\" user_app=\"b\"; };", passwords{"user_app": ""}, ""},
	} {
		got, err := editPasswords(module+c.before, c.changes)
		if c.want == "" && err == nil || c.want != "" && got != module+c.want {
			t.Errorf("%q with %q: got %q, %v, want %q", c.before, c.changes, got, err, c.want)
		}
	}
}

func TestGrants_AreEditedWithoutTouchingTheRest(t *testing.T) {
	const before = "# teams\n/app   rw sasl:app\r\n/app r x509:CN=app\n/apple rw sasl:apple\n end \n# last"
	add := Team{User: "apple", Write: []string{"/apple", "/a b"}}.grants()
	got := editGrants(before, add, func(g grants.Grant) bool { return isGrantOf(g, "app") })
	if want := "# teams\n/apple rw sasl:apple\n\"/a b\" rw sasl:apple\n end \n# last"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDescription_ShowsNoSecret(t *testing.T) {
	const jaas = "Server { DigestLoginModule required "
	have := files{configFile: []byte("quorumSecret=hunter1"), secretFile: []byte("hunter1"), jaasFile: []byte(jaas + "user_a=hunter1 user_b=hunter1; };")}
	want := files{configFile: []byte("quorumSecret=hunter2"), secretFile: []byte("hunter2"), jaasFile: []byte(jaas + "user_a=hunter2 user_c=hunter2; };")}
	var lines []string
	for _, name := range differingFiles(want, have) {
		lines = append(lines, describeChange(name, have, want))
	}
	const expected = "jaas.conf: removes b, adds c, changes the password of a\nsecret: changed\nzoo.cfg: quorumSecret"
	if got := strings.Join(lines, "\n"); got != expected {
		t.Errorf("got %q, want %q", got, expected)
	}
}
