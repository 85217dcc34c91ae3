package config

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/security/certtest"
	"troupe/cluster/membership"
	"troupe/wire"
)

const threeKeepers = `<server><id>1</id><hostname>k1</hostname><port>9234</port></server>
<server><id>2</id><hostname>k2</hostname><port>9234</port></server>
<server><id>3</id><hostname>fd00::3</hostname><port>9234</port><can_become_leader>false</can_become_leader></server>`

// keeperXML returns a Keeper configuration with extra XML at the top level, in keeper_server and in raft_configuration.
func keeperXML(top, server, raft string) string {
	return "<clickhouse>" + top + "<path>/k</path>\n<keeper_server>" + server + "<tcp_port>9181</tcp_port><server_id>2</server_id>\n<raft_configuration>" +
		raft + threeKeepers + "</raft_configuration></keeper_server></clickhouse>"
}

// loadKeeperFiles writes files, given as alternating names and contents, and loads the first one. It returns the warnings
// and problems as text.
func loadKeeperFiles(t *testing.T, files ...string) (c Config, warned, refused string) {
	t.Helper()
	dir := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		path := filepath.Join(dir, files[i])
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(files[i+1], "$DIR", dir)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c, warnings, err := Load(filepath.Join(dir, files[0]))
	for _, w := range warnings {
		if !strings.HasPrefix(w.Reason, "peers are authenticated only") {
			warned += w.String() + "\n"
		}
	}
	if err != nil {
		refused = err.Error()
	}
	return c, strings.ReplaceAll(warned, dir+"/", ""), strings.ReplaceAll(refused, dir+"/", "")
}

func TestKeeperFile_UsesKeeperDefaults(t *testing.T) {
	c, warned, refused := loadKeeperFiles(t, "keeper_config.xml", keeperXML("", "", ""))
	got := fmt.Sprintln(c.MyID, c.ClientAddress, c.ClientPort, c.DataDir, c.DataLogDir, c.MinSessionTimeout, c.MaxSessionTimeout,
		c.MaxClientCnxns, c.JuteMaxBuffer,
		c.Voters(), c.Observers(), c.Servers[2].QuorumAddress(), c.BindAddress(), c.Admin.Address, c.Exporter.Enabled,
		c.FourLetterWords["csnp"], c.FourLetterWords["dump"])
	const want = "2 127.0.0.1 9181 /k/snapshots /k/logs 10s 1m40s 0 16777216 [1 2] [3] [fd00::3]:9234 :9234 127.0.0.1 false true false\n"
	if got != want || warned+refused != "" {
		t.Errorf("got  %swant %s%s%s", got, want, warned, refused)
	}
}

func TestKeeperFile_AppliesSupportedKeys(t *testing.T) {
	settings := func(s string) string { return "<coordination_settings>" + s + "</coordination_settings>" }
	for _, c := range []struct {
		top, server string
		holds       func(c Config) bool
	}{
		{"<listen_host>::1</listen_host><listen_host>0.0.0.0</listen_host><prometheus><port>7001</port><events>true</events></prometheus>",
			"<http_control><port>9182</port></http_control>",
			func(c Config) bool {
				return membership.IsWildcard(c.ClientAddress) && c.Admin.Address == "" && c.Admin.Port == 9182 && c.Exporter.Enabled && c.Exporter.Port == 7001
			}},
		{"<prometheus><port>7001</port></prometheus>", "<http_control><port>9182</port></http_control>",
			func(c Config) bool { return c.Admin.Address == "127.0.0.1" && c.Exporter.Address == "127.0.0.1" }},
		{"<interserver_listen_host>k2</interserver_listen_host>", "", func(c Config) bool { return c.BindAddress() == "k2:9234" }},
		{"<interserver_listen_host>10.0.0.1</interserver_listen_host><interserver_listen_host>::1</interserver_listen_host>", "",
			func(c Config) bool { return c.BindAddress() == "10.0.0.1:9234|[::1]:9234" }},
		{"<interserver_listen_host>0.0.0.0</interserver_listen_host>", "", func(c Config) bool { return c.BindAddress() == ":9234" && c.Keeper.RaftIPv4 }},
		{"", "<enable_ipv6>false</enable_ipv6>", func(c Config) bool { return c.Keeper.RaftIPv4 }},
		{"", "", func(c Config) bool {
			return fmt.Sprint(c.ClientPortBinding()) == "{127.0.0.1 9181 [127.0.0.1 ::1] true}" &&
				c.ContainerMaxNeverUsedInterval == 0 && !c.LinearizableReads && !c.Keeper.RaftIPv4
		}},
		{"<listen_host>::1</listen_host><listen_host>10.0.0.1</listen_host><troupe><admin.serverAddress>10.0.0.1</admin.serverAddress></troupe>",
			"<http_control><port>9182</port></http_control>",
			func(c Config) bool {
				return fmt.Sprint(c.ClientPortBinding(), c.AdminBinding()) == "{10.0.0.1 9181 [10.0.0.1 ::1] false} {10.0.0.1 9182 [] false}"
			}},
		{"", settings("<quorum_reads>true</quorum_reads>") + "<max_memory_usage_soft_limit>1000</max_memory_usage_soft_limit>",
			func(c Config) bool { return c.LinearizableReads && c.Keeper.MemorySoftLimit == 1000 }},
		{"<max_connections>32</max_connections>", "", func(c Config) bool { return c.MaxCnxns == 32 }},
		{"", "<log_storage_path>/l</log_storage_path>", func(c Config) bool { return c.DataLogDir == "/l" && c.DataDir == "/k/snapshots" }},
		{"", settings("<session_timeout_ms>5000</session_timeout_ms>"), func(c Config) bool {
			return c.MinSessionTimeout == 5*time.Second && c.MaxSessionTimeout == 5*time.Second
		}},
		{"", settings("<force_sync>0</force_sync><snapshot_distance>75</snapshot_distance><max_request_size>5000</max_request_size><quorum_reads>false</quorum_reads>"),
			func(c Config) bool { return !c.ForceSync && c.SnapCount == 75 && c.JuteMaxBuffer == 5000 }},
		{"", "<feature_flags><multi_read>0</multi_read><check_stat>1</check_stat></feature_flags>",
			func(c Config) bool { return c.Keeper.Hidden == wire.FeatureMultiRead }},
		{"", "<four_letter_word_white_list>ruok, dump</four_letter_word_white_list>", func(c Config) bool {
			return c.FourLetterWords["dump"] && !c.FourLetterWords["mntr"]
		}},
		{"", "<availability_zone><value>a</value></availability_zone><superdigest>super:xQJmxLMiHGwaqBvst5y6rkB6HQs=</superdigest>",
			func(c Config) bool { return c.Keeper.Zone == "a" && strings.HasPrefix(c.SuperDigest, "super:xQ") }},
		{"<troupe><maxClientCnxns>7</maxClientCnxns><audit><enable>true</enable></audit><traces.oneOf>5</traces.oneOf></troupe>", "",
			func(c Config) bool { return c.MaxClientCnxns == 7 && c.Traces.OneOf == 5 }},
	} {
		got, warned, refused := loadKeeperFiles(t, "k.xml", keeperXML(c.top, c.server, ""))
		if warned+refused != "" || !c.holds(got) {
			t.Errorf("%s%s: messages %q %q, config %+v; want the setting applied without a message", c.top, c.server, warned, refused, got)
		}
	}
}

// TestKeeperFile_ReportsIgnoredAndRefusedKeys: each ignored key is reported with its line. An unsupported key that
// restricts access prevents the start.
func TestKeeperFile_ReportsIgnoredAndRefusedKeys(t *testing.T) {
	for _, c := range []struct{ top, server, raft, warned, refused string }{
		{top: "<logger><level>trace</level></logger>", warned: "k.xml:1: logger: ignored: Troupe logs"},
		{top: "<openSSL><server><certificateFile>/none</certificateFile></server></openSSL>", warned: "openSSL: ignored: it takes effect with tcp_port_secure"},
		{top: "<troupe><tickTim>1</tickTim></troupe>", warned: "troupe.tickTim: unknown key, ignored; did you mean tickTime?"},
		{server: "<coordination_settings><fresh_log_gap>1</fresh_log_gap></coordination_settings>",
			warned: "k.xml:2: keeper_server.coordination_settings.fresh_log_gap: ignored"},
		{server: "<tcp_port>1</tcp_port>", warned: "keeper_server.tcp_port: ignored: only the first element with this name is used"},
		{server: "<feature_flags><list_with_options>1</list_with_options></feature_flags>", warned: "list_with_options: ignored"},
		{raft: "<server><id>4</id><hostname>k4</hostname><port>1</port><priority>3</priority></server>",
			warned: "k.xml:3: keeper_server.raft_configuration.server.priority: ignored"},
		{server: "<client_password_sha256_hex>9f86</client_password_sha256_hex>",
			refused: "k.xml:2: keeper_server.client_password_sha256_hex: Troupe does not support a password in the handshake"},
		{top: `<client_password from_env="TEST_NOT_SET"/>`, refused: "client_password: Troupe does not support a password"},
		{server: "<coordination_settings><check_node_acl_on_remove>1</check_node_acl_on_remove></coordination_settings>",
			refused: "check_node_acl_on_remove: a delete"},
		{raft: "<server4><id>4</id><hostname>k4</hostname><port>1</port><priority>3</priority></server4>", warned: "server4.priority: ignored: every voter"},
		{raft: "<servers><id>4</id></servers>", refused: "servers: want an id, a hostname and a port"},
		{server: "<force_recovery>true</force_recovery>", refused: "force_recovery: Troupe does not recover a lost quorum"},
		{server: "<s3_snapshot><endpoint>x</endpoint></s3_snapshot>", refused: "s3_snapshot: snapshots are not uploaded"},
		{server: "<http_control><handlers><rule/></handlers></http_control>", refused: "handlers: the port would serve all routes"},
		{server: "<max_memory_usage_soft_limit>much</max_memory_usage_soft_limit>", refused: "want a number of bytes"},
		{raft: "<server><id>4</id><hostname>k1</hostname><port>9234</port></server>", refused: "raft_configuration.server: server 4 has the same address"},
		{top: "<troupe><readonlymode.enabled>true</readonlymode.enabled></troupe>",
			server:  "<coordination_settings><quorum_reads>1</quorum_reads></coordination_settings>",
			refused: "quorum_reads=1: troupe.readonlymode.enabled serves reads"},
		{top: `<listen_host from_env="TEST_NOT_SET"/>`, refused: `listen_host: the environment variable "TEST_NOT_SET" is not set`},
		{top: "<listen_host/>", refused: `listen_host="": the host name in the address is empty`},
		{server: `<superdigest from_zk="/a"/>`, refused: "superdigest: Troupe does not support from_zk"},
		{server: `<include incl="more"/>`, refused: `keeper_server.include: incl="more" is not in a file`},
		{server: "<log_storage_disk>s3</log_storage_disk>", refused: "log_storage_disk: Troupe does not support disks"},
		{server: "<server_id>9</server_id>", warned: "server_id: ignored", refused: "server_id=9: raft_configuration has no server with this id"},
		{server: "<tcp_port_secure>9281</tcp_port_secure>", refused: "openSSL.server.certificateFile: not set"},
		{raft: "<server><id>1</id><hostname>k</hostname><port>1</port></server>", refused: "server.id=1: another server has this id"},
		{raft: "<server><id>4</id></server>", refused: "server: want an id, a hostname and a port"},
		{raft: "<secure>sure</secure>", refused: "secure=sure: want true or false"},
	} {
		_, warned, refused := loadKeeperFiles(t, "k.xml", keeperXML(c.top, c.server, c.raft))
		for _, pair := range [][2]string{{warned, c.warned}, {refused, c.refused}} {
			if got := strings.TrimSpace(pair[0]); !strings.Contains(got, pair[1]) || (got == "") != (pair[1] == "") || strings.Contains(got, "\n") {
				t.Errorf("%s%s%s:\n got %q\nwant %q", c.top, c.server, c.raft, got, pair[1])
			}
		}
	}
}

// TestKeeperFile_YAMLAndIncludesEqualPlainXML: YAML, override files, environment variables and includes yield the same
// configuration as a single XML file.
func TestKeeperFile_YAMLAndIncludesEqualPlainXML(t *testing.T) {
	t.Setenv("TEST_ID", "2")
	plain := keeperXML("", "", "")
	want, _, _ := loadKeeperFiles(t, "k.xml", plain)
	const yaml = `path: /k
keeper_server:
  tcp_port: 9181
  server_id: {"@from_env": TEST_ID}
  raft_configuration:
    server:
    - {id: 1, hostname: k1, port: &port 9234}
    - {id: 2, hostname: k2, port: *port}
    server: {id: 3, hostname: "fd00::3", port: 9234, can_become_leader: false}
`
	for name, files := range map[string][]string{
		"YAML":             {"k.yaml", "---\n" + yaml},
		"YAML with a root": {"k.yml", "clickhouse:\n  " + strings.ReplaceAll(yaml, "\n", "\n  ")},
		"saved by Windows": {"k.conf",
			"\ufeff<?xml version=\"1.0\" encoding=\"windows-1252\"?>\r\n" + strings.ReplaceAll(plain, "9181", "\r\n 9181 <!-- port -->\r\n")},
		"a default": {"k.xml", strings.Replace(plain, "<tcp_port>", `<tcp_port replace="1" from_env="TEST_NOT_SET">`, 1)},
		"merged": {"k.xml", keeperXML("<listen_host>::</listen_host>", "", "<server><id>7</id></server>"),
			"k.d/1.xml", `<yandex><listen_host remove="1"/><keeper_server><server_id>5</server_id><raft_configuration replace="1">` +
				threeKeepers + `</raft_configuration></keeper_server></yandex>`,
			"k.d/2.yaml", `keeper_server: {server_id: {"@from_env": TEST_ID}}`, "k.d/3.xml.bak", "<"},
		"included": {"k.xml",
			`<clickhouse><include_from>$DIR/i.xml</include_from><path>/k</path><keeper_server incl="k"><tcp_port>9181</tcp_port><a incl="a" optional="1"/></keeper_server></clickhouse>`,
			"i.xml", "<clickhouse><k><server_id>2</server_id><raft_configuration>" + threeKeepers + "</raft_configuration></k></clickhouse>"},
	} {
		if got, warned, refused := loadKeeperFiles(t, files...); warned+refused != "" || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %s%s\n got %+v\nwant %+v", name, warned, refused, got, want)
		}
	}
}

func TestKeeperFile_MalformedFilesAreRefused(t *testing.T) {
	for want, files := range map[string][]string{
		"XML syntax error on line 2":                      {"k.xml", "<clickhouse>\n<a></clickhouse>"},
		"want a single root element":                      {"k.xml", ""},
		"keeper_server: not set":                          {"k.yaml", ""},
		"want a single YAML document":                     {"k.yaml", "a: 1\n---\nb: 2\n"},
		"k.yaml: the configuration has too many elements": {"k.yaml", "a: &a {b: *a, c: *a}"},
		"k.xml: the configuration has too many elements": {"k.xml",
			`<clickhouse><include_from>$DIR/k.xml</include_from><a><b incl="a"/><c incl="a"/></a></clickhouse>`},
		"logs has the data of a ClickHouse Keeper": {"k.xml", keeperXML("", "<storage_path>$DIR</storage_path>", ""),
			"logs/changelog_1_100000.bin.zstd", ""},
	} {
		if _, _, refused := loadKeeperFiles(t, files...); !strings.Contains(refused, want) {
			t.Errorf("got %q, want %q", refused, want)
		}
	}
	if c, _, refused := loadKeeperFiles(t, "zoo.yaml", "dataDir: /d\nclientPort: 1\n"); c.DataDir != "/d" {
		t.Errorf("a zoo.cfg named zoo.yaml was not read as a zoo.cfg: %s", refused)
	}
}

func TestKeeperFile_TranslatesOpenSSLSections(t *testing.T) {
	load := func(more, raft string) (Config, string) {
		certificate, key := keeperCertificate(t)
		c, _, refused := loadKeeperFiles(t, "k.xml",
			keeperXML("<openSSL><server><certificateFile>$DIR/c.crt</certificateFile><privateKeyFile>$DIR/c.key</privateKeyFile>"+more+"</server></openSSL>",
				"<tcp_port_secure>9281</tcp_port_secure>", raft), "c.crt", certificate, "c.key", key)
		return c, refused
	}
	const authorities, strict = "<caConfig>$DIR/c.crt</caConfig>", "<verificationMode>strict</verificationMode>"
	c, refused := load(authorities+strict+"<disableProtocols>sslv3,tlsv1_2</disableProtocols>", "<secure>true</secure>")
	if refused != "" || c.Secure.ClientAuth != tls.RequireAndVerifyClientCert || c.Secure.Protocols[0] != tls.VersionTLS13 ||
		c.Secure.Address != "127.0.0.1" || c.QuorumTLS == nil {
		t.Fatalf("got %q, %+v; want mutual TLS 1.3 for clients and between servers", refused, c)
	}
	if keys, err := c.QuorumTLS.KeyStore.Keys(); err != nil || len(keys) != 1 {
		t.Errorf("the quorum key store has %d keys, error %v; want 1", len(keys), err)
	}
	// ClickHouse Keeper verifies other servers against the CAs in openSSL.client.
	for client, trusted := range map[string]string{"<caConfig>$DIR/ca.crt</caConfig>": "ca.crt", "<verificationMode>none</verificationMode>": "c.crt"} {
		certificate, key := keeperCertificate(t)
		c, _, refused := loadKeeperFiles(t, "k.xml",
			keeperXML("<openSSL><server><certificateFile>$DIR/c.crt</certificateFile><privateKeyFile>$DIR/c.key</privateKeyFile>"+
				"<cipherList>HIGH</cipherList></server><client>"+client+"</client></openSSL>", "", "<secure>true</secure>"),
			"c.crt", certificate, "c.key", key, "ca.crt", certificate)
		if refused != "" || filepath.Base(c.QuorumTLS.TrustStore.Path) != trusted {
			t.Errorf("%s: got %+v, %s; want %s trusted", client, c.QuorumTLS, refused, trusted)
		}
	}
	c, refused = load("", "")
	if refused != "" || c.Secure.ClientAuth != tls.NoClientCert || c.QuorumTLS != nil {
		t.Errorf("without CAs: got %s%+v, want no client authentication and no quorum TLS", refused, c)
	}
	for _, c := range [][3]string{{strict, "", "caConfig: not set"}, {"", "<secure>1</secure>", "caConfig: not set"},
		{"<cipherList>HIGH</cipherList>", "", "cipherList: Troupe does not support"}} {
		if _, refused := load(c[0], c[1]); !strings.Contains(refused, c[2]) || strings.Contains(refused, "\n") {
			t.Errorf("%s%s: problems = %q, want only %q", c[0], c[1], refused, c[2])
		}
	}
}

// keeperCertificate returns a self-signed certificate and its key, as PEM.
func keeperCertificate(t *testing.T) (certificate, key string) {
	id := certtest.NewCA(t, "keeper")
	return string(id.CertificatePEM()), string(id.KeyPEM(t))
}

// TestKeeperFile_MissingElementNeverPanics: with any element missing, empty or unknown, the file is accepted or refused
// without a panic.
func TestKeeperFile_MissingElementNeverPanics(t *testing.T) {
	whole := keeperXML("<listen_host>::</listen_host><openSSL><server><caConfig>/c</caConfig></server></openSSL><troupe><a>1</a></troupe>",
		"<feature_flags><multi_read>1</multi_read></feature_flags><tcp_port_secure>1</tcp_port_secure>", "<secure>1</secure>")
	for _, m := range regexp.MustCompile(`<(\w+)>`).FindAllStringSubmatchIndex(whole, -1)[1:] {
		name := whole[m[2]:m[3]]
		_, after, _ := strings.Cut(whole[m[1]:], "</"+name+">")
		for _, instead := range []string{"", "<" + name + "/>", "<" + name + ` from_env="TEST_NOT_SET"/>`} {
			_, _, refused := loadKeeperFiles(t, "k.xml", whole[:m[0]]+instead+after)
			if lines := strings.Split(refused, "\n"); len(slices.Compact(slices.Sorted(slices.Values(lines)))) < len(lines) {
				t.Errorf("replacing with %q in %s: an error is reported twice:\n%s", instead, name, refused)
			}
		}
	}
}

// TestKeeperFile_AdminServerStaysOnLoopback: unlike in a zoo.cfg, setting an admin.* key does not make the admin server
// listen on all interfaces.
func TestKeeperFile_AdminServerStaysOnLoopback(t *testing.T) {
	c, _, refused := loadKeeperFiles(t, "keeper.xml", keeperXML("<troupe><admin.snapshot.enabled>false</admin.snapshot.enabled></troupe>", "", ""))
	if refused != "" || c.Admin.Snapshot || c.Admin.Address != "127.0.0.1" {
		t.Errorf("got %+v, %q; want the admin server on 127.0.0.1 without snapshots", c.Admin, refused)
	}
}

func TestKeeperFile_RaftServerElementMayHaveNameSuffix(t *testing.T) {
	numbered := strings.NewReplacer("<server><id>2", "<server2><id>2", "</port></server>\n<server><id>3",
		"</port></server2>\n<server_c><id>3", "leader></server>", "leader></server_c>")
	got, warned, refused := loadKeeperFiles(t, "k.xml", numbered.Replace(keeperXML("", "", "")))
	if want, _, _ := loadKeeperFiles(t, "k.xml", keeperXML("", "", "")); warned+refused != "" || !reflect.DeepEqual(got.Servers, want.Servers) {
		t.Errorf("servers = %v, want %v: %s%s", got.Servers, want.Servers, warned, refused)
	}
}

func TestKeeperFile_ErrorMessagesUseKeeperKeyNames(t *testing.T) {
	c, _, _ := loadKeeperFiles(t, "k.xml", keeperXML("", "", ""))
	got := c.WithFileKeyNames(`set reconfigEnabled=true and quorumListenOnAllIPs=true in zoo.cfg, as server.2 has in /a/dataDir and "myid"; see myid`)
	const want = `set keeper_server.enable_reconfiguration=true and troupe.quorumListenOnAllIPs=true in configuration file, as server 2 has in /a/dataDir and "myid"; see keeper_server.server_id`
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
