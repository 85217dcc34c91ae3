package config

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the golden files in testdata")

// describe lists the fields in which the first Config differs from the second, one per line.
func describe(c, from Config) string {
	var b strings.Builder
	v, w := reflect.ValueOf(c), reflect.ValueOf(from)
	for i := range v.NumField() {
		if reflect.DeepEqual(v.Field(i).Interface(), w.Field(i).Interface()) {
			continue
		}
		value := fmt.Sprintf("%+v", reflect.Indirect(v.Field(i)).Interface())
		if set, ok := v.Field(i).Interface().(map[string]bool); ok {
			value = strings.Join(slices.Sorted(maps.Keys(set)), " ")
		}
		fmt.Fprintf(&b, "%s: %s\n", v.Type().Field(i).Name, value)
	}
	// Fields of servers that most tests do not set are left out.
	return strings.NewReplacer(" SecureAddress: SecurePort:0", "", " More:[]", "").Replace(b.String())
}

func describeWarnings(warnings []Warning) string {
	var b strings.Builder
	for _, w := range warnings {
		fmt.Fprintf(&b, "warning: %v\n", w)
	}
	return b.String()
}

// golden compares got with the golden file of path.
func golden(t *testing.T, path, got string) {
	t.Helper()
	path += ".golden"
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// eachFile runs test on every configuration in a directory of testdata.
func eachFile(t *testing.T, dir string, test func(t *testing.T, path string, data []byte)) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join("testdata", dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for _, path := range paths {
		if filepath.Ext(path) == ".golden" {
			continue
		}
		n++
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(filepath.Base(path), func(t *testing.T) { test(t, path, data) })
	}
	if n == 0 {
		t.Fatalf("no files in testdata/%s", dir)
	}
}

func TestParse_ValidFilesMatchGolden(t *testing.T) {
	eachFile(t, "good", func(t *testing.T, path string, data []byte) {
		c, warnings, err := Parse(bytes.NewReader(data), "zoo.cfg")
		if err != nil {
			t.Fatal(err)
		}
		golden(t, path,
			describe(c, Config{Admin: adminDefaults(), Exporter: defaults().Exporter, Traces: defaults().Traces, FourLetterWords: defaultWords()})+
				describeWarnings(warnings))
	})
}

func TestParse_InvalidFilesMatchGoldenErrors(t *testing.T) {
	eachFile(t, "bad", func(t *testing.T, path string, data []byte) {
		_, warnings, err := Parse(bytes.NewReader(data), "zoo.cfg")
		var problems Problems
		if !errors.As(err, &problems) || len(problems) == 0 {
			t.Fatalf("got %v, want problems", err)
		}
		golden(t, path, err.Error()+"\n"+describeWarnings(warnings))
	})
}

const enough = "dataDir=/data\nclientPort=2181\n"

func parseString(text string) (Config, []Warning, error) {
	return Parse(strings.NewReader(text), "zoo.cfg")
}

// TestParse_EachKeySetsItsField adds one key at a time to a valid file, and checks which Config field changes.
func TestParse_EachKeySetsItsField(t *testing.T) {
	base, _, err := parseString(enough)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ line, want string }{
		{"clientPort=0", "ClientPort: 0\nwarning: zoo.cfg:2: clientPort: ignored: line 3 sets it again\n"},
		{"clientPortAddress=db-1.example.com", "ClientAddress: db-1.example.com\n"},
		{"clientPortAddress=[fe80::1]", "ClientAddress: fe80::1\n"},
		{"clientPortAddress=::1", "ClientAddress: ::1\n"},
		{"clientPortListenBacklog=1024", "ClientPortListenBacklog: 1024\nwarning: zoo.cfg:3: clientPortListenBacklog: ignored: " +
			"the operating system's limit applies to the listen backlog (net.core.somaxconn)\n"},
		{"zookeeper.skipACL=yes", "warning: zoo.cfg:3: zookeeper.skipACL: ignored, as in Apache ZooKeeper: " +
			"only a line with the key skipACL lifts this protection\n"},
		{"clientTcpKeepAlive=true", "TCPKeepAlive: true\n"},
		{"datadir.autocreate=false", "DataDirAutocreate: false\n"},
		{"tickTime=500", "TickTime: 500ms\nMinSessionTimeout: 1s\nMaxSessionTimeout: 10s\n"},
		{"tickTime=+500", "TickTime: 500ms\nMinSessionTimeout: 1s\nMaxSessionTimeout: 10s\n"},
		{"minSessionTimeout=1", "MinSessionTimeout: 1ms\n"},
		{"minSessionTimeout=-1", ""},
		{"maxSessionTimeout=2147483647", "MaxSessionTimeout: 596h31m23.647s\n"},
		{"maxClientCnxns=-5", "MaxClientCnxns: 0\n"},
		{"maxCnxns=100", "MaxCnxns: 100\n"},
		{"globalOutstandingLimit=1", "GlobalOutstandingLimit: 1\n"},
		{"jute.maxbuffer=0x400000", "JuteMaxBuffer: 4194304\n"},
		{"extendedTypesEnabled=false", "ExtendedTypes: false\n"},
		{"extendedTypesEnabled=true", ""},
		{"enforceQuota=TRUE", "EnforceQuota: true\n"},
		{"sessionPasswords=random", ""},
		{"sessionPasswords=zookeeper", "OldPasswords: true\n" +
			"warning: zoo.cfg:3: sessionPasswords: with this setting, as in Apache ZooKeeper, " +
			"anybody who sees a session id (such as a znode's ephemeralOwner) can hijack the session; " +
			"remove the line once you no longer need to roll back to ZooKeeper\n"},
		{"skipACL=yes", "SkipACL: true\n"},
		{"skipACL=false", ""},
		{"forceSync=no", "ForceSync: false\n"},
		{"forceSync=true", ""},
		{"snapCount=2", "SnapCount: 2\n"},
		{"autopurge.purgeInterval=24", "AutopurgePurgeInterval: 24h0m0s\n"},
		{"ensembleAuthName=a, b", "EnsembleAuthNames: [a b]\n"},
		{"DigestAuthenticationProvider.digestAlg=sha-256", "DigestAlg: SHA-256\n"},
		{"DigestAuthenticationProvider.digestAlg=SHA3-256", "DigestAlg: SHA3-256\n"},
		{"DigestAuthenticationProvider.digestAlg=SHA-1", ""},
		{"DigestAuthenticationProvider.enabled=true", ""},
		{"4lw.commands.whitelist=", "FourLetterWords: srvr\n"},
		{"4lw.commands.whitelist=ruok", "FourLetterWords: ruok srvr\n"},
		{"4lw.commands.whitelist=*", "FourLetterWords: " + strings.Join(slices.Sorted(maps.Keys(words)), " ") + "\n"},
		{"4lw.commands.whitelist=ruok\nreadonlymode.enabled=yes", "FourLetterWords: isro ruok srvr\nReadOnlyMode: true\n"},
		{"peerType=participant", ""},
		{"electionAlg=3", ""},
		{"secureClientPort=0", ""},
		{"sslQuorum=false", ""},
		{"sslQuorum=true", ""},
		{"peerTimeout=250", "PeerTimeout: 250ms\n"},
		{"quorumListenOnAllIPs=true", "QuorumListenOnAllIPs: true\n"},
		{"trustEmptyServers=false", ""},
		{"quorumSecret=short", ""},
		{"ssl.quorum.keyStore.location=/x",
			"warning: zoo.cfg:3: ssl.quorum.keyStore.location: ignored: it takes effect only in an ensemble with sslQuorum=true\n"},
		{"ssl.quorum.crl=true", "warning: zoo.cfg:3: ssl.quorum.crl: ignored: it takes effect only in an ensemble with sslQuorum=true\n"},
		{"ssl.quorum.nonsense=1", "warning: zoo.cfg:3: ssl.quorum.nonsense: unknown key, ignored\n"},
		{"leaderServes=no", "warning: zoo.cfg:3: leaderServes: ignored: the leader always serves clients\n"},
		{"reconfigEnabled=false", ""},
		{"server.7=h:1:2", "Servers: [{ID:7 Host:h QuorumPort:1 ElectionPort:2 Role:participant ClientAddress: ClientPort:0}]\n"},
		{"server.7=h:1:2;", "Servers: [{ID:7 Host:h QuorumPort:1 ElectionPort:2 Role:participant ClientAddress: ClientPort:0}]\n"},
		{"server.7=h:1:2;127.0.0.1:2181", "ClientAddress: 127.0.0.1\n" +
			"Servers: [{ID:7 Host:h QuorumPort:1 ElectionPort:2 Role:participant ClientAddress:127.0.0.1 ClientPort:2181}]\n"},
		{"quorum.auth.enableSasl=true", ""},
		{"zookeeper.maxCnxns=9\nmaxCnxns=8", "MaxCnxns: 8\nwarning: zoo.cfg:3: zookeeper.maxCnxns: ignored: line 4 sets it again\n"},
		{"nonsense", "warning: zoo.cfg:3: nonsense: unknown key, ignored\n"},
		{"ExtendedTypesEnabled=false", "warning: zoo.cfg:3: ExtendedTypesEnabled: unknown key, ignored; did you mean extendedTypesEnabled?\n"},
		{"tickTme=3000", "warning: zoo.cfg:3: tickTme: unknown key, ignored; did you mean tickTime?\n"},
		{"autopruge.snapRetianCount=3", "warning: zoo.cfg:3: autopruge.snapRetianCount: unknown key, ignored; did you mean autopurge.snapRetainCount?\n"},
		{"sever.1=a:1:2", "warning: zoo.cfg:3: sever.1: unknown key, ignored; did you mean server.1?\n"},
		{"wieght.2=1", "warning: zoo.cfg:3: wieght.2: unknown key, ignored; did you mean weight.2?\n"},
		{"zookeeper.superdigest=a",
			"warning: zoo.cfg:3: zookeeper.superdigest: unknown key, ignored; did you mean DigestAuthenticationProvider.superDigest?\n"},
		{"snapRetainCount=3", "warning: zoo.cfg:3: snapRetainCount: unknown key, ignored; did you mean autopurge.snapRetainCount?\n"},
		{"enabled=true", "warning: zoo.cfg:3: enabled: unknown key, ignored\n"},
		{"Initlimt=3", "warning: zoo.cfg:3: Initlimt: unknown key, ignored; did you mean initLimit?\n"},
		{"port=3", "warning: zoo.cfg:3: port: unknown key, ignored\n"},
	} {
		got, warnings, err := parseString(enough + c.line + "\n")
		if err != nil {
			t.Errorf("%s: %v, want it accepted", c.line, err)
			continue
		}
		if d := describe(got, base) + describeWarnings(warnings); d != c.want {
			t.Errorf("%s: got\n%swant\n%s", c.line, d, c.want)
		}
	}
}

// TestParse_RefusesAccessControlKeysThatCannotBeEnforced: each of these lines restricts access, so startup fails if it
// cannot be enforced.
func TestParse_RefusesAccessControlKeysThatCannotBeEnforced(t *testing.T) {
	for _, line := range []string{
		"secureClientPort=2281", "secureClientPortAddress=127.0.0.1", "client.portUnification=true",
		secured + "ssl.context.supplier.class=x", secured + "ssl.authProvider=x",
		secured + "ssl.keyStore.type=BCFKS", secured + "ssl.enabledProtocols=TLSv1.1", secured + "ssl.ciphersuites=TLS_NONE",
		secured + "ssl.enabledProtocols=TLSv1.3\nssl.ciphersuites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
		"sessionRequireClientSASLAuth=true", "zookeeper.sessionRequireClientSASLAuth=true",
		"-Dzookeeper.sessionRequireClientSASLAuth=true", "enforce.auth.enabled=true",
		"enforce.auth.enabled=true\nenforce.auth.schemes=sasl", "enforce.auth.enabled=true\nenforce.auth.schemes=x509",
		"enforce.auth.enabled=true\nenforce.auth.schemes=world", "enforce.auth.enabled=true\nenforce.auth.schemes=,",
		pair + "quorum.auth.enableSasl=true", pair + "quorum.auth.learnerRequireSasl=true", pair + "quorum.auth.serverRequireSasl=true",
		"authProvider.1=x", "authProvider.key=org.apache.zookeeper.server.auth.KeyAuthenticationProvider", "java.security.auth.login.config=/x",
		"security.auth_to_local=RULE:[3:$1]",
		"group.1=1:2", "weight.1=2", pair + "group.1=1", pair + "group.1=1:2\ngroup.2=2", pair + "group.1=1:2\nweight.1=0\nweight.2=0",
		"oraclePath=/x", "DigestAuthenticationProvider.enabled=false\nenforce.auth.enabled=true\nenforce.auth.schemes=digest", "peerType=observer",
		"server.1=a:1:2:observer", pair + "sslQuorum=true",
		pair + certificates + "ssl.quorum.context.supplier.class=x",
		pair + certificates + "ssl.quorum.keyStore.type=BCFKS", pair + certificates + "quorumSecret=0123456789abcdef",
		pair + "quorumSecret=0123456789abcde",
	} {
		if _, _, err := parseString(enough + line + "\n"); err == nil {
			t.Errorf("the line %s was accepted, want an error", line)
		}
	}
}

func TestParse_RefusesBinaryAndOversizedFiles(t *testing.T) {
	for _, c := range []struct{ name, data, want string }{
		{"too long", strings.Repeat("#\n", maxFileSize), "read zoo.cfg: more than 1048576 bytes, which is too long for a configuration"},
		{"UTF-32", "\xff\xfe\x00\x00t\x00\x00\x00", "read zoo.cfg: line 1 has a NUL character; save the whole file as UTF-8"},
		{"UTF-16 behind UTF-8", "tickTime=1\nd\x00", "read zoo.cfg: line 2 has a NUL character; save the whole file as UTF-8"},
	} {
		if _, _, err := parseString(c.data); err == nil || err.Error() != c.want {
			t.Errorf("%s: error = %v, want %q", c.name, err, c.want)
		}
	}
}

func TestParse_RefusesOnlyTheBytesOfAnotherEncodingThatMatter(t *testing.T) {
	for line, isRefused := range map[string]bool{
		"dataLogDir=/srv/b\xfcro": true,
		"tickTime\xa0=3000":       true,
		"# b\xfcro":               false,
		"owner=M\xfcller":         false,
	} {
		_, _, err := parseString(enough + line + "\n")
		if (err != nil) != isRefused || isRefused && !(strings.Contains(err.Error(), "zoo.cfg:3") && strings.Contains(err.Error(), "UTF-8")) {
			t.Errorf("%q: got the error %v, want a refusal of line 3: %t", line, err, isRefused)
		}
	}
}

func TestParse_SecretsAreNotShown(t *testing.T) {
	text := enough + `DigestAuthenticationProvider.superDigest=hunter2
ssl.keyStore.password=hunter2
zookeeper.ssl.trustStore.password=hunter2\uzzzz
SASLAuthenticationProvider.superPassword=hunter2
`
	_, warnings, err := parseString(text)
	if err == nil || len(warnings) != 3 {
		t.Fatalf("got %v and %v, want three warnings and an error", warnings, err)
	}
	if said := describeWarnings(warnings) + err.Error(); strings.Contains(said, "hunter2") {
		t.Errorf("the messages reveal a secret:\n%s", said)
	}
}

func TestDefault_MatchesSampleConfig(t *testing.T) {
	c := Default()
	file := "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=./troupe-data\nclientPort=2181\nclientPortAddress=127.0.0.1\n"
	want, warnings, err := parseString(file)
	if err != nil || len(warnings) > 0 {
		t.Fatalf("got %v, %v; want no warning and no error", warnings, err)
	}
	if d := describe(c, want); d != "" {
		t.Errorf("Default() differs from the sample zoo.cfg:\n%s", d)
	}
	if c.Ensemble() || c.FourLetterWords["wchp"] || !c.FourLetterWords["srvr"] {
		t.Errorf("got %+v, want a standalone server with the default four-letter words", c)
	}
}

// TestConfCommand_StandaloneOutputMatchesZooKeeper compares the output of conf with that of Apache ZooKeeper 3.8.0,
// apart from the directories.
func TestConfCommand_StandaloneOutputMatchesZooKeeper(t *testing.T) {
	c, _, err := parseString("tickTime=2000\ndataDir=/srv/data\ndataLogDir=/srv/log\nclientPort=38141\n" +
		"clientPortListenBacklog=77\nserver.5=localhost:2888:3888\nminSessionTimeout=5000\n")
	if err != nil {
		t.Fatal(err)
	}
	c.MyID = 5
	const want = `clientPort=38141
secureClientPort=-1
dataDir=/srv/data/troupe
dataDirSize=0
dataLogDir=/srv/log/troupe
dataLogSize=457
tickTime=2000
maxClientCnxns=60
minSessionTimeout=5000
maxSessionTimeout=40000
clientPortListenBacklog=77
serverId=0`
	if got := c.ConfCommandOutput(0, 457); got != want+"\n" {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
