package imageconfig

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// environment returns variables as os.Environ does.
func environment(variables map[string]string) (list []string) {
	for name, value := range variables {
		list = append(list, name+"="+value)
	}
	slices.Sort(list)
	return list
}

// volumes is the file system of a simulated container: its files, and the mount points of its named volumes.
type volumes struct{ files, named string }

func (v volumes) glob(pattern string) (found []string) {
	for path := range strings.FieldsSeq(v.files + " " + v.named) {
		for ; path != "/"; path = filepath.Dir(path) {
			if matches, _ := filepath.Match(pattern, path); matches {
				found = append(found, path)
			}
		}
	}
	return found
}

func (v volumes) isPersistent(path string) bool {
	return slices.ContainsFunc(strings.Fields(v.named), func(dir string) bool { return strings.HasPrefix(path+"/", dir+"/") })
}

func (v volumes) read(variables ...string) (*Setup, error) {
	return Read(v.environment("host", variables))
}

func (v volumes) environment(hostname string, variables []string) Environment {
	return Environment{Variables: variables, Hostname: hostname, Glob: v.glob, IsMounted: v.isPersistent, IsPersistent: v.isPersistent,
		IsSameFile: func(a, b string) bool { return a == b }, IsReadOnly: func(string) bool { return false }}
}

// read calls Read with the given variables, in a container without volumes.
func read(t *testing.T, variables map[string]string) *Setup {
	t.Helper()
	s, err := volumes{}.read(environment(variables)...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestRead_GeneratesSameZooCfgAsOfficialZooKeeperImage: zoo.cfg and myid are as docker-entrypoint.sh of ZooKeeper's
// official image writes them with the same variables.
func TestRead_GeneratesSameZooCfgAsOfficialZooKeeperImage(t *testing.T) {
	for name, c := range map[string]struct {
		env          map[string]string
		zooCfg, myID string
	}{
		"no variable": {nil, `dataDir=/data
dataLogDir=/datalog
tickTime=2000
initLimit=5
syncLimit=2
autopurge.snapRetainCount=3
maxClientCnxns=60
standaloneEnabled=true
admin.enableServer=true
server.1=localhost:2888:3888;2181
`, "1"},
		"every variable": {map[string]string{
			"ZOO_CONF_DIR": "/elsewhere", "ZOO_DATA_DIR": "/a", "ZOO_DATA_LOG_DIR": "/b", "ZOO_LOG_DIR": "/c",
			"ZOO_MY_ID": "2", "ZOO_TICK_TIME": "1000", "ZOO_INIT_LIMIT": "10", "ZOO_SYNC_LIMIT": "5",
			"ZOO_AUTOPURGE_SNAPRETAINCOUNT": "5", "ZOO_AUTOPURGE_PURGEINTERVAL": "24", "ZOO_MAX_CLIENT_CNXNS": "0",
			"ZOO_STANDALONE_ENABLED": "false", "ZOO_ADMINSERVER_ENABLED": "false", "ZOO_4LW_COMMANDS_WHITELIST": "srvr, mntr,ruok",
			"ZOO_SERVERS":   "server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181\n server.3=zoo3:2888:3888;2181",
			"ZOO_CFG_EXTRA": "metricsProvider.className=org.example.Provider\n metricsProvider.httpPort=7070",
		}, `dataDir=/a
dataLogDir=/b
tickTime=1000
initLimit=10
syncLimit=5
autopurge.snapRetainCount=5
autopurge.purgeInterval=24
maxClientCnxns=0
standaloneEnabled=false
admin.enableServer=false
server.1=zoo1:2888:3888;2181
server.2=zoo2:2888:3888;2181
server.3=zoo3:2888:3888;2181
4lw.commands.whitelist=srvr, mntr,ruok
metricsProvider.className=org.example.Provider
metricsProvider.httpPort=7070
`, "2"},
	} {
		got := read(t, c.env)
		if got.ZooCfg() != c.zooCfg || got.MyID != c.myID || len(got.Warnings) > 0 {
			t.Errorf("%s: got myid %s, warnings %q, zoo.cfg\n%s\nwant myid %s, no warnings, zoo.cfg\n%s",
				name, got.MyID, got.Warnings, got.ZooCfg(), c.myID, c.zooCfg)
		}
	}
}

// In this test, several containers have the same environment variables and differ only in their host names.
func TestRead_DerivesServerIDFromHostname(t *testing.T) {
	official := "server.1=zk-0.zk.default.svc:2888:3888;2181 server.2=zk-1.zk.default.svc:2888:3888;2181 server.3=0.0.0.0:2888:3888:observer;2181"
	for _, servers := range []string{official, "zk-0.zk.default.svc:2888:3888,zk-1.zk.default.svc:2888:3888"} {
		for host, want := range map[string]string{"zk-0": "1", "zk-1": "2", "zk-1.zk.default.svc.cluster.local": "2", "zk": "1", "": "1"} {
			got, err := Read(volumes{}.environment(host, []string{"ZOO_SERVERS=" + servers}))
			if err != nil || got.MyID != want {
				t.Errorf("%s: %q is server %s, not %s: %v", servers, host, got.MyID, want, err)
			}
		}
	}
}

func TestRead_HonorsBitnamiVariables(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(secret, []byte("hidden\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	with := func(name, value string, more ...string) map[string]string {
		env := map[string]string{"ALLOW_ANONYMOUS_LOGIN": "yes", name: value}
		for i := 0; i < len(more); i += 2 {
			env[more[i]] = more[i+1]
		}
		return env
	}
	for _, c := range []struct {
		env   map[string]string
		lines string // lines that the zoo.cfg must contain
	}{
		{with("ZOO_SERVERS", ""), "clientPort=2181 initLimit=10 syncLimit=5 dataDir=/data"},
		{with("ZOO_PORT_NUMBER", "2182"), "clientPort=2182"},
		{with("ZOO_SERVERS", "a:2888:3888"), "clientPort=2181"},
		{with("ZOO_SERVERS", "a:2888:3888,b:2888:3888;c:2888:3888:observer"),
			"server.1=a:2888:3888;2181 server.2=b:2888:3888;2181 server.3=c:2888:3888:observer;2181"},
		{with("ZOO_SERVERS", "a:2888:3888::4 b:2888:3888:observer::7 ", "ZOO_PORT_NUMBER", "2182", "ZOO_SERVER_ID", "4"),
			"server.4=a:2888:3888;2182 server.7=b:2888:3888:observer;2182"},
		{with("ZOO_DATA_LOG_DIR", "/bitnami/zookeeper/dataLog"), "dataLogDir=/bitnami/zookeeper/dataLog"},
		{with("ZOO_TICK_TIME_FILE", secret), "tickTime=hidden"},
		{with("ZOO_MAX_CNXNS", "7", "ZOO_MAX_SESSION_TIMEOUT", "50000", "ZOO_SNAPCOUNT", "9"), "maxCnxns=7 maxSessionTimeout=50000 snapCount=9"},
		{with("ZOO_AUTOPURGE_INTERVAL", "1", "ZOO_AUTOPURGE_RETAIN_COUNT", "10"), "autopurge.purgeInterval=1 autopurge.snapRetainCount=10"},
		{with("ZOO_ADMIN_SUPER_USERS_ONLY", "yes"), "admin.superUsersOnly=true"},
		{with("ZOO_ENABLE_ADMIN_SERVER", "no"), "admin.enableServer=false"},
		{with("ZOO_ENABLE_ADMIN_SERVER", "yes", "ZOO_ADMIN_SERVER_PORT_NUMBER", "81", "ZOO_ADMIN_SERVER_ADDRESS", "::"),
			"admin.enableServer=true admin.serverPort=81 admin.serverAddress=::"},
		{with("ZOO_RECONFIG_ENABLED", "yes", "ZOO_LISTEN_ALLIPS_ENABLED", "yes", "ZOO_PEER_TYPE", "observer"),
			"reconfigEnabled=true quorumListenOnAllIPs=true peerType=observer"},
		{with("ZOO_ENABLE_PROMETHEUS_METRICS", "yes", "ZOO_PROMETHEUS_METRICS_PORT_NUMBER", "9141"),
			"metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider metricsProvider.httpPort=9141"},
		{with("ZOO_TLS_CLIENT_ENABLE", "true", "ZOO_TLS_CLIENT_AUTH", "none", "ZOO_TLS_CLIENT_KEYSTORE_FILE", "/k.jks",
			"ZOO_TLS_CLIENT_KEYSTORE_PASSWORD_FILE", secret,
			"ZOO_TLS_CLIENT_TRUSTSTORE_FILE", "/t.jks", "ZOO_TLS_CLIENT_TRUSTSTORE_TYPE", "JKS"),
			"secureClientPort=3181 ssl.clientAuth=none ssl.keyStore.location=/k.jks ssl.keyStore.passwordPath=/conf/client-keystore ssl.trustStore.location=/t.jks ssl.trustStore.type=JKS"},
		{with("ZOO_TLS_QUORUM_ENABLE", "true", "ZOO_TLS_QUORUM_KEYSTORE_FILE", "/k", "ZOO_TLS_QUORUM_TRUSTSTORE_FILE", "/t"),
			"sslQuorum=true ssl.quorum.keyStore.location=/k ssl.quorum.trustStore.location=/t"},
		{with("ZOO_ENABLE_QUORUM_AUTH", "yes", "ZOO_QUORUM_LEARNER_USER", "a", "ZOO_QUORUM_LEARNER_PASSWORD", "1",
			"ZOO_QUORUM_SERVER_USERS", "b,a", "ZOO_QUORUM_SERVER_PASSWORDS", "2,1"),
			"quorumSecretFile=/conf/quorum-secret"},
		{with("ZOO_CFG_sslQuorum", "false", "ZOO_CFG_ssl_crl", "true", "ZOO_CFG_tickTime", "99"), "sslQuorum=false ssl.crl=true tickTime=99"},
	} {
		got := read(t, c.env)
		for want := range strings.FieldsSeq(c.lines) {
			if !strings.Contains("\n"+got.ZooCfg(), "\n"+want+"\n") {
				t.Errorf("%q: no line %s in\n%s", c.env, want, got.ZooCfg())
			}
		}
	}
}

func TestRead_WritesEachStorePasswordToTheFileThatTheZooCfgNames(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(secret, []byte("from a file\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := read(t, map[string]string{"ALLOW_ANONYMOUS_LOGIN": "yes",
		"ZOO_TLS_CLIENT_ENABLE": "true", "ZOO_TLS_CLIENT_KEYSTORE_FILE": "/k", "ZOO_TLS_CLIENT_TRUSTSTORE_FILE": "/t",
		"ZOO_TLS_QUORUM_ENABLE": "true", "ZOO_TLS_QUORUM_KEYSTORE_FILE": "/k", "ZOO_TLS_QUORUM_TRUSTSTORE_FILE": "/t",
		"ZOO_TLS_CLIENT_KEYSTORE_PASSWORD_FILE": secret, "ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD": "second",
		"ZOO_TLS_QUORUM_KEYSTORE_PASSWORD": "third", "ZOO_TLS_QUORUM_TRUSTSTORE_PASSWORD": "fourth"})
	for store, want := range map[string]string{
		"ssl.keyStore": "from a file", "ssl.trustStore": "second", "ssl.quorum.keyStore": "third", "ssl.quorum.trustStore": "fourth",
	} {
		_, path, _ := strings.Cut("\n"+got.ZooCfg(), "\n"+store+".passwordPath=")
		path, _, _ = strings.Cut(path, "\n")
		if password := got.CredentialFiles[filepath.Base(path)]; password != want {
			t.Errorf("%s: the file %q has the password %q, want %q", store, path, password, want)
		}
	}
}

func TestRead_RefusesAndNamesUnsupportedVariables(t *testing.T) {
	login := []string{"ZOO_ENABLE_AUTH", "yes", "ZOO_SERVER_USERS", "a", "ZOO_SERVER_PASSWORDS", "b"}
	for named, env := range map[string][]string{
		"ALLOW_ANONYMOUS_LOGIN":   {"ALLOW_ANONYMOUS_LOGIN", "no"},
		"mean ZOO_ENABLE_AUTH?":   {"ZOO_ENABLE_AUHT", "yes"},
		"ZOO_FIPS_MODE":           append([]string{"ZOO_FIPS_MODE", "yes"}, login...),
		"ZOO_SERVER_PASSWORDS":    {"ZOO_ENABLE_AUTH", "yes", "ZOO_SERVER_USERS", "a,b", "ZOO_SERVER_PASSWORDS", "b"},
		"ZOO_QUORUM_LEARNER_USER": {"ZOO_ENABLE_QUORUM_AUTH", "yes", "ZOO_QUORUM_SERVER_USERS", "a", "ZOO_QUORUM_SERVER_PASSWORDS", "b"},
		"ZOO_SERVERS":             {"ZOO_SERVERS", "a:2888:3888::1 b:2888:3888"},
		"ZOO_SERVERS: \"a:2888\"": {"ZOO_SERVERS", "a:2888"},
		"ZOO_TLS_CLIENT_KEYSTORE": {"ZOO_TLS_CLIENT_ENABLE", "yes"},
		"ZOO_TLS_QUORUM_ENABLE":   {"ZOO_TLS_QUORUM_ENABLE", "maybe"},
		"ZOO_SERVER_ID_FILE":      {"ZOO_SERVER_ID_FILE", "/no/such/file"},
		"ZOO_LOG_LEVEL":           {"ZOO_LOG_LEVEL", "loud"},
		"ZOO_MY_ID":               {"TROUPE_ENSEMBLE_SERVERS", "zk", "ZOO_MY_ID", "1"},
		"TROUPE_ENSEMBLE_SIZE":    {"TROUPE_ENSEMBLE_SIZE", "3"},
		"TROUPE_ENSEMBLE_ADDRESS": {"TROUPE_ENSEMBLE_ADDRESS", "zoo1"},
		"ZOO_MY_ID is \"zk-0\"":   {"ZOO_MY_ID", "zk-0"},
		"ZOO_SERVER_ID is 3":      {"ZOO_SERVER_ID", "3", "ZOO_SERVERS", "a:2888:3888 b:2888:3888"},
		"ZOO_MY_ID is not set":    {"ZOO_SERVERS", "a:2888:3888::4 b:2888:3888::5"},
		"ZOO_PORT is":             {"ZOO_PORT", "twenty"},
		"more than one line":      {"ZOO_PORT_NUMBER", "1\nsuperUser=me"},
	} {
		var list []string
		for i := 0; i < len(env); i += 2 {
			list = append(list, env[i]+"="+env[i+1])
		}
		if _, err := Read(volumes{}.environment("", list)); err == nil || !strings.Contains(err.Error(), named) {
			t.Errorf("%q: error = %v, want one that names %s", env, err, named)
		}
	}
}

// The test also checks that a pod added after the installation never bootstraps an ensemble.
func TestRead_SelfManagedEnsembleHasNoServerLines(t *testing.T) {
	plain := []string{"TROUPE_ENSEMBLE_SERVERS=_quorum._tcp.zk.", "TROUPE_ENSEMBLE_SIZE=3"}
	for host, size := range map[string]string{"zk-0": "3", "zk-2.zk.ns": "3", "zk-3": "0", "zk-a-11": "0", "machine": "3", "7": "3", "zk-9 outside": "3"} {
		env := append(plain, "KUBERNETES_SERVICE_HOST=10.0.0.1")
		if name, outside := strings.CutSuffix(host, " outside"); outside {
			host, env = name, plain
		}
		s, err := Read(volumes{}.environment(host, env))
		if err != nil {
			t.Fatal(err)
		}
		if got := s.ZooCfg(); s.MyID != "" || strings.Contains(got, "server.") ||
			!strings.Contains(got, "\nensemble.servers=_quorum._tcp.zk.\nensemble.size="+size+"\nclientPort=2181\n") {
			t.Errorf("%s: got myid %q and zoo.cfg\n%s\nwant no myid, no server.N lines, and ensemble.size=%s", host, s.MyID, got, size)
		}
	}
}

func TestRead_ReportsEveryVariableWithoutEffect(t *testing.T) {
	for _, c := range []struct{ variables, line, warning string }{
		{"ZOO_PORT=2182", "server.1=localhost:2888:3888;2182", ""},
		{"ZOO_PORT=2182 ZOO_SERVERS=server.1=a:2888:3888", "clientPort=2182", ""},
		{"ZOO_PORT=2181 ZOO_SERVERS=server.1=a:2888:3888;2181", "", ""},
		{"ZOO_PORT=2182 ZOO_SERVERS=server.1=a:2888:3888;0.0.0.0:2181", "", "ZOO_PORT"},
		{"ZOO_PORT=2182 ZOO_PORT_NUMBER=2183", "server.1=localhost:2888:3888;2183", "ZOO_PORT"},
		{"ZOO_PORT=tcp://10.0.0.1:2181 ZOO_KEEPER_SERVICE_HOST=10.0.0.1 ZOO_PORT_2181_TCP_ADDR=10.0.0.1 ZOOKEEPER_PORT=tcp://10.0.0.1:2181",
			"server.1=localhost:2888:3888;2181", ""},
		{"ZOO_DATADIR_AUTOCREATE_DISABLE=1", "", ""},
		{"ZOO_CLIENT_PORT=2182", "", "ZOO_CLIENT_PORT"},
		{"ZOO_SEVERS=a", "", "ZOO_SEVERS"},
		{"ZOO_HEAP_SIZE=2048", "", "ZOO_HEAP_SIZE"},
		{"ZOO_LOG4J_PROP=INFO,ROLLINGFILE", "", "ZOO_LOG4J_PROP"},
		{"JMXPORT=9010", "", "JMXPORT"},
		{"ZOOKEEPER_CLIENT_PORT=32181 ZOOKEEPER_TICK_TIME=1", "tickTime=2000", "ZOOKEEPER_CLIENT_PORT, ZOOKEEPER_TICK_TIME"},
	} {
		s, err := volumes{}.read(strings.Fields(c.variables)...)
		if err != nil || !strings.Contains(s.ZooCfg(), c.line+"\n") {
			t.Errorf("%s: error %v, zoo.cfg\n%s\nwant the line %s", c.variables, err, s.ZooCfg(), c.line)
		}
		wantWarning(t, s, c.variables, c.warning)
	}
}

// wantWarning checks that there is one warning that contains want, or none if want is "".
func wantWarning(t *testing.T, s *Setup, name, want string) {
	t.Helper()
	if len(s.Warnings) != min(len(want), 1) || !strings.Contains(strings.Join(s.Warnings, ""), want) {
		t.Errorf("%s: warnings = %q, want %q", name, s.Warnings, want)
	}
}

func TestRead_RefusesAStandaloneServerInPlaceOfAnEnsemble(t *testing.T) {
	standalone := t.TempDir()
	if err := os.WriteFile(filepath.Join(standalone, "zoo.cfg"), []byte("dataDir=/data\nclientPort=2181\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	const three = "a:2888:3888;b:2888:3888;c:2888:3888"
	for variables, isRefused := range map[string]bool{
		"ZOOKEEPER_SERVER_ID=1 ZOOKEEPER_SERVERS=" + three:                      true,
		"ALLOW_ANONYMOUS_LOGIN=yes ZOOKEEPER_SERVERS=" + three:                  true,
		"ZOOKEEPER_SERVER_1=a:2888:3888 ZOOKEEPER_SERVER_2=b:2888:3888":         true,
		"ZOO_SERVER=server.1=a:2888:3888,server.2=b:2888:3888":                  true,
		"ZOO_CONF_DIR=" + standalone + " ZOO_SERVERS=" + three:                  true,
		"ZOO_SERVERS=server.1=a:2888:3888 ZOOKEEPER_SERVERS=" + three:           false,
		"ZOO_SERVERS=" + three + " ZOOKEEPER_SERVERS=" + three:                  false,
		"TROUPE_ENSEMBLE_SERVERS=a,b,c ZOOKEEPER_SERVERS=" + three:              false,
		"ZOO_CFG_server_1=a:2888:3888;2181 ZOO_CFG_server_2=b:2888:3888;2181":   false,
		"ZOOKEEPER_SERVER_ID=1 ZOOKEEPER_SERVERS=a:2888:3888":                   false,
		"ZOOKEEPER_SERVERS=a:2181,b:2181,c:2181":                                false,
		"ZK_PORT=tcp://[fd00:1234:5678::1]:1 ZOO_PORT=tcp://[fd:123:456::1]:21": false,
	} {
		_, err := volumes{}.read(strings.Fields(variables)...)
		if (err != nil) != isRefused || isRefused && !strings.Contains(err.Error(), "set ZOO_SERVERS") {
			t.Errorf("%s: error = %v, want refused = %t", variables, err, isRefused)
		}
	}
}
