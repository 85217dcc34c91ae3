package config

import (
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/security/certtest"
	"troupe/wire"
)

const threeServers = "dataDir=@/data\ninitLimit=10\nsyncLimit=5\n" +
	"server.1=zoo1:2888:3888;2181\nserver.2=zoo2:2888:3888;2182\nserver.3=zoo3:2888:3888:observer;2183\n"

const aSecret = "correct horse battery staple"

// load writes files into a new directory, and loads the zoo.cfg among them. An @ stands for that directory's path.
func load(t *testing.T, files map[string]string) (c Config, warnings, problems string) {
	t.Helper()
	dir := write(t, files)
	c, list, err := Load(filepath.Join(dir, "zoo.cfg"))
	if err != nil {
		problems = strings.ReplaceAll(err.Error(), dir, "@")
	}
	return c, strings.ReplaceAll(describeWarnings(list), dir, "@"), problems
}

func TestLoad_MyIDMustMatchAServerLine(t *testing.T) {
	const want = "write this server's id (the N of its server.N line) into the file; the listed ids are 1, 2, 3"
	for myid, problem := range map[string]string{
		"2\n": "",
		"":    "@/data/myid: myid: there is no such file; " + want + "; if dataDir had data before, check that its volume is mounted",
		"two": "@/data/myid:1: myid=two: the myid file must contain only this server's numeric id; " + want,
		" \n": `@/data/myid:1: myid="": the myid file must contain only this server's numeric id; ` + want,
		"7":   "@/data/myid:1: myid=7: there is no line server.7; " + want,
	} {
		files := map[string]string{"zoo.cfg": threeServers}
		if myid != "" {
			files["data/myid"] = myid
		}
		if c, _, got := load(t, files); got != problem || got == "" && (c.MyID != 2 || c.ClientPort != 2182) {
			t.Errorf("%q: got %q, want %q, %+v", myid, got, problem, c)
		}
	}
}

// TestLoad_DataDirThatIsAFileIsReportedOnce: if dataDir is a file, Load does not also report a missing myid.
func TestLoad_DataDirThatIsAFileIsReportedOnce(t *testing.T) {
	_, _, got := load(t, map[string]string{"zoo.cfg": threeServers, "data": "a file"})
	if !strings.HasSuffix(got, "want a directory, but this path or one of its parents is a file") || strings.Contains(got, "\n") {
		t.Errorf("problems = %q, want only that dataDir is no directory", got)
	}
}

// TestLoad_SingleServerLineWithDifferentMyIDRunsStandalone: with one server line, a server that is not listed is
// standalone, as in Apache ZooKeeper. With standaloneEnabled=false, or without a port for its clients, it does not
// start.
func TestLoad_SingleServerLineWithDifferentMyIDRunsStandalone(t *testing.T) {
	const (
		absent = "@/data/myid: myid: there is no such file; write 1 into it if this is that server, or add a server line for this one; " +
			"if dataDir had data before, check that its volume is mounted"
		unlisted = "@/data/myid:1: myid=2: there is no line server.2; write 1 into it if this is that server, or add a server line for this one"
		noPort   = "@/data/myid:1: myid=2: there is no line server.2, and the only client port is in the line of server.1; " +
			"write 1 into it if this is that server, or add a server line for this one"
	)
	for _, c := range []struct {
		name, lines, myid, problem string
		port                       int
	}{
		{"listed", "clientPort=2181\nserver.1=zoo1:2888:3888", "1", "", 2181},
		{"not listed", "clientPort=2181\nserver.1=zoo1:2888:3888", "2", "", 2181},
		{"no myid", "server.1=zoo1:2888:3888;2182", "", "", 2182},
		{"no myid, server 0", "server.0=zoo1:2888:3888;2182", "", "", 2182},
		{"not listed, another's port", "server.1=zoo1:2888:3888;2182", "2", noPort, 0},
		{"never alone, listed", "standaloneEnabled=false\nserver.1=zoo1:2888:3888;2182", "1", "", 2182},
		{"never alone, server 0", "standaloneEnabled=false\nserver.0=zoo1:2888:3888;2182", "0", "", 2182},
		{"never alone, not listed", "standaloneEnabled=false\nclientPort=2181\nserver.1=zoo1:2888:3888", "2", unlisted, 0},
		{"never alone, another's port", "standaloneEnabled=False\nserver.1=zoo1:2888:3888;2182", "2", unlisted, 0},
		{"never alone, no myid", "standaloneEnabled=false\nclientPort=2181\nserver.1=zoo1:2888:3888", "", absent, 0},
	} {
		files := map[string]string{"zoo.cfg": "dataDir=@/data\n" + c.lines + "\n"}
		if c.myid != "" {
			files["data/myid"] = c.myid
		}
		if got, _, problem := load(t, files); problem != c.problem || got.ClientPort != c.port {
			t.Errorf("%s: got port %d, problem %q; want %d, %q", c.name, got.ClientPort, problem, c.port, c.problem)
		}
	}
}

// TestLoad_AcceptsAllServerIDsThatApacheDoes: every server id that Apache ZooKeeper accepts is valid.
func TestLoad_AcceptsAllServerIDsThatApacheDoes(t *testing.T) {
	const lines = "dataDir=@/data\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n" +
		"server.0=zoo0:2888:3888\nserver.1001=zoo1:2888:3888\nserver.-9223372036854775808=zoo2:2888:3888\nserver.3232235777=zoo3:2888:3888\n"
	for _, id := range []wire.ServerID{0, 1001, math.MinInt64, 3232235777} {
		c, _, problems := load(t, map[string]string{"zoo.cfg": lines, "data/myid": fmt.Sprintln(id)})
		if problems != "" || c.MyID != id || c.Self().ID != id || len(c.OtherServers()) != 3 {
			t.Errorf("MyID = %d, problems %q; want %d and none", c.MyID, problems, id)
		}
	}
}

// TestLoad_ServerLineOverridesPeerType: if peerType and the server.N line name different roles, the line wins, as in
// Apache ZooKeeper 3.8.0.
func TestLoad_ServerLineOverridesPeerType(t *testing.T) {
	for _, c := range []struct {
		myid, peerType string
		observer, warn bool
	}{
		{"1", "", false, false},
		{"1", "participant", false, false},
		{"1", "observer", false, true},
		{"3", "", true, false},
		{"3", "observer", true, false},
		{"3", "participant", true, true},
	} {
		cfg := threeServers + "quorumSecret=" + aSecret + "\n"
		if c.peerType != "" {
			cfg += "peerType=" + c.peerType + "\n"
		}
		got, warnings, problems := load(t, map[string]string{"zoo.cfg": cfg, "data/myid": c.myid})
		if problems != "" || got.Observer() != c.observer || c.warn != strings.Contains(warnings, "all other servers use that line") {
			t.Errorf("%+v: observer = %t, warnings and problems: %s%s; want the case's role and warning, and no problem", c, got.Observer(), warnings, problems)
		}
	}
}

// TestLoadPartial_IgnoresMissingFiles: LoadPartial accepts a zoo.cfg that names a missing file, or lacks a required
// certificate.
func TestLoadPartial_IgnoresMissingFiles(t *testing.T) {
	dir := write(t, map[string]string{"zoo.cfg": threeServers + "quorumSecretFile=@/nowhere\nsecureClientPort=2281\n", "data/myid": "2"})
	c, err := LoadPartial(filepath.Join(dir, "zoo.cfg"))
	if err != nil || c.DataDir != filepath.Join(dir, "data") || c.ClientPort != 2182 || !c.Ensemble() {
		t.Errorf("got %+v, %v; want an ensemble member with its dataDir and client port 2182", c, err)
	}
	if _, err := LoadPartial(filepath.Join(write(t, map[string]string{"zoo.cfg": "clientPort=1\n"}), "zoo.cfg")); err == nil {
		t.Error("LoadPartial accepted a file without dataDir, want an error")
	}
}

func TestLoad_QuorumSecretSourcesMustAgree(t *testing.T) {
	const other = "another secret altogether"
	for _, c := range []struct{ name, lines, file, environment, want, problem string }{
		{name: "none"},
		{name: "line", lines: "quorumSecret=" + aSecret, want: aSecret},
		{name: "file", lines: "quorumSecretFile=@/secret", file: aSecret + "\r\n", want: aSecret},
		{name: "environment", environment: aSecret, want: aSecret},
		{name: "all the same", lines: "quorumSecret=" + aSecret + "\nquorumSecretFile=@/secret", file: aSecret, environment: aSecret, want: aSecret},
		{name: "two", lines: "quorumSecret=" + aSecret + "\nquorumSecretFile=@/secret", file: other,
			problem: "@/zoo.cfg:8: quorumSecretFile: differs from the secret in quorumSecret; keep one"},
		{name: "line and environment", lines: "quorumSecret=" + aSecret, environment: other,
			problem: "environment: TROUPE_QUORUM_SECRET: differs from the secret in quorumSecret; keep one"},
		{name: "no file", lines: "quorumSecretFile=@/secret",
			problem: "@/zoo.cfg:7: quorumSecretFile=@/secret: open @/secret: no such file or directory"},
		{name: "short file", lines: "quorumSecretFile=@/secret", file: "0123456789abcde\n",
			problem: "@/zoo.cfg:7: quorumSecretFile: the secret has 15 bytes; want 16 or more, such as the output of 'openssl rand -hex 32'"},
		{name: "empty environment", environment: "-",
			problem: "environment: TROUPE_QUORUM_SECRET: the secret has 1 bytes; want 16 or more, such as the output of 'openssl rand -hex 32'"},
		{name: "not a secret", lines: "quorumSecretFile=@/secret", file: strings.Repeat("x", 4<<10+1),
			problem: "@/zoo.cfg:7: quorumSecretFile=@/secret: the file is too large for a secret or password: the limit is 4096 bytes"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.environment != "" {
				t.Setenv(secretVariable, c.environment)
			}
			files := map[string]string{"zoo.cfg": threeServers + c.lines + "\n", "data/myid": "1"}
			if c.file != "" {
				files["secret"] = c.file
			}
			got, warnings, problems := load(t, files)
			if string(got.QuorumSecret) != c.want || shortened(problems) != c.problem {
				t.Errorf("got secret %q and problems\n%s\nwant %q and\n%s", string(got.QuorumSecret), problems, c.want, c.problem)
			}
			if open := c.want == "" && c.problem == ""; open != strings.Contains(warnings, "only by the addresses") ||
				open != (problems == "" && got.QuorumUnauthenticated()) {
				t.Errorf("the warning about an unauthenticated quorum does not match the configuration: %s", warnings)
			}
			if said := warnings + problems + fmt.Sprintf("%v %+v %s", got, got, got.QuorumSecret); strings.Contains(said, aSecret) {
				t.Errorf("the output reveals the quorum secret: %s", said)
			}
		})
	}
}

// shortened replaces the abbreviated path of the secret file in an error message with the placeholder @/secret.
func shortened(s string) string {
	before, after, cut := strings.Cut(s, "...:")
	if !cut {
		return s
	}
	key, _, _ := strings.Cut(before, "=")
	return key + "=@/secret:" + after
}

// TestLoad_OpensQuorumStoresInAllFormats: stores in all formats are opened at the start, and errors in them reported.
func TestLoad_OpensQuorumStoresInAllFormats(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	id := ca.Issue(t, certtest.NamedTemplate("zoo1", "zoo1"))
	const lines = "sslQuorum=true\nssl.quorum.keyStore.location=@/key\nssl.quorum.trustStore.location=@/ca\n"
	const passwords = "ssl.quorum.keyStore.password=changeit\nssl.quorum.trustStore.password=changeit\n"
	for _, c := range []struct{ name, lines, key, trust, problem string }{
		{"PEM", "", string(id.PEM(t)), string(ca.CertificatePEM()), ""},
		{"JKS", passwords, string(id.JKS(t)), string(ca.TrustJKS(t)), ""},
		{"PKCS12", passwords, string(id.PKCS12(t)), string(ca.TrustPKCS12(t)), ""},
		{"no password", "", string(id.JKS(t)), string(ca.CertificatePEM()), "ssl.quorum.keyStore.password is not set"},
		{"no key", "", string(id.CertificatePEM()), string(ca.CertificatePEM()), "the store contains no private key"},
		{"trust in a key", "", string(id.PEM(t)), string(id.KeyPEM(t)), "the store contains no trusted certificate"},
	} {
		files := map[string]string{"zoo.cfg": threeServers + lines + c.lines, "data/myid": "1", "key": c.key, "ca": c.trust}
		got, warnings, problems := load(t, files)
		if c.problem != "" {
			if !strings.Contains(problems, c.problem) || strings.Count(problems, "\n") > 0 {
				t.Errorf("%s: problems = %q, want only %q", c.name, problems, c.problem)
			}
			continue
		}
		if problems != "" || strings.Contains(strings.ReplaceAll(warnings, "world-readable", ""), "ssl") && c.lines == "" ||
			got.QuorumTLS == nil || !filepath.IsAbs(got.QuorumTLS.KeyStore.Path) || got.QuorumUnauthenticated() {
			t.Errorf("%s: QuorumTLS = %+v, want stores with absolute paths\n%s%s", c.name, got.QuorumTLS, warnings, problems)
		}
	}
	_, _, problems := load(t, map[string]string{"zoo.cfg": threeServers + lines, "data/myid": "1"})
	if strings.Count(problems, "no such file") != 2 || strings.Contains(problems, "is not set") {
		t.Errorf("want two errors about missing files, and none about passwords, got: %s", problems)
	}
}
