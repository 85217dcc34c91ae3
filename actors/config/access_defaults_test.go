package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeAccessConfig(t *testing.T, lines string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "zoo.cfg")
	if err := os.WriteFile(path, []byte("dataDir="+t.TempDir()+"\n"+strings.ReplaceAll(lines, " ", "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAdminAddress_IsNoWiderThanTheClientPort(t *testing.T) {
	for lines, want := range map[string]string{
		"clientPort=2181": "127.0.0.1",
		"clientPort=2181 admin.superUsersOnly=false":                                 "127.0.0.1",
		"clientPort=2181 admin.serverPort=8081":                                      "",
		"clientPort=2181 clientPortAddress=0.0.0.0 admin.serverPort=8081":            "",
		"clientPort=2181 clientPortAddress=127.0.0.1 admin.serverPort=8081":          "127.0.0.1",
		"clientPort=2181 clientPortAddress=10.0.0.1 admin.enableServer=true":         "10.0.0.1",
		"clientPort=2181 clientPortAddress=127.0.0.1 admin.serverAddress=0.0.0.0":    "",
		"server.1=10.0.0.1:2888:3888;127.0.0.1:2181 admin.serverPort=8081":           "127.0.0.1",
		"secureClientPort=2281 secureClientPortAddress=10.0.0.2 admin.serverPort=81": "10.0.0.2",
	} {
		if c, err := LoadPartial(writeAccessConfig(t, lines)); err != nil || c.Admin.Address != want {
			t.Errorf("%s: the admin address is %q, %v; want %q", lines, c.Admin.Address, err, want)
		}
	}
}

func TestNearMiss_OfAKeyThatRestrictsAccessIsRefused(t *testing.T) {
	for lines, meant := range map[string]string{
		"clientPortAdress=127.0.0.1":                             "clientPortAddress",
		"zookeeper.sessionRequireClientSaslAuth=true":            mustSASLKey,
		"admin.serverAdress=127.0.0.1":                           adminAddressKey,
		"admin.probeOnly=true":                                   "admin.probesOnly",
		"probesOnly=true":                                        "admin.probesOnly",
		"metricsProvider.httpHots=127.0.0.1":                     "metricsProvider.httpHost",
		"quorum.auth.enableSASL=true":                            "quorum.auth.enableSasl",
		"config=x":                                               "",
		"clientPortAdress=127.0.0.1 clientPortAddress=0.0.0.0":   "clientPortAddress",
		"clientPortAdress=127.0.0.1 clientPortAddress=127.0.0.1": "",
		"tickTiem=2000 myOwnKey=1 metricsProvider.numWorkers=1":  "",
	} {
		_, _, err := Load(writeAccessConfig(t, "clientPort=2181 "+lines))
		if (err == nil) != (meant == "") || err != nil && !strings.Contains(err.Error(), "did you mean "+meant+"?") {
			t.Errorf("%s: got %v, want a refusal that names %q", lines, err, meant)
		}
	}
	for _, flag := range []string{"-Dzookeeper.enforce.auth.enable=true", "-Denforce.auth.enabled=true"} {
		t.Setenv("JVMFLAGS", flag)
		if _, _, err := Load(writeAccessConfig(t, "clientPort=2181")); err == nil || !strings.Contains(err.Error(), "-Dzookeeper.enforce.auth.enabled?") {
			t.Errorf("%s: got %v, want a refusal", flag, err)
		}
	}
}

func TestRestrictingKeys_Exist(t *testing.T) {
	for _, name := range restrictingKeys {
		if k, _ := newKeyIndex(Keys()).find(name); k.Name != name {
			t.Errorf("there is no key %s", name)
		}
	}
}
