package config

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
)

// TestAdmin_HTTPSUsesQuorumStores: the admin server's HTTPS uses the ssl.quorum key and trust stores. Security settings
// that would have no effect are refused or cause a warning.
func TestAdmin_HTTPSUsesQuorumStores(t *testing.T) {
	const key, trust = "\nssl.quorum.keyStore.location=/k", "\nssl.quorum.trustStore.location=/t"
	for lines, want := range map[string]struct {
		https    *tlsserver.HTTPS // the expected HTTPS settings; nil for plain HTTP
		problem  string           // "" if the server starts
		warnings int
	}{
		"admin.forceHttps=true" + key: {&tlsserver.HTTPS{Only: true, KeyStore: tlsstore.Store{Path: "/k"}}, "", 0},
		"admin.portUnification=true" + key +
			trust: {&tlsserver.HTTPS{KeyStore: tlsstore.Store{Path: "/k"}, TrustStore: tlsstore.Store{Path: "/t"}}, "", 0},
		"admin.forceHttps=true\nadmin.needClientAuth=true" + key +
			trust: {&tlsserver.HTTPS{Only: true, NeedCert: true, KeyStore: tlsstore.Store{Path: "/k"}, TrustStore: tlsstore.Store{Path: "/t"}}, "", 0},
		"admin.portUnification=true\nadmin.needClientAuth=true" + key +
			trust: {&tlsserver.HTTPS{NeedCert: true, KeyStore: tlsstore.Store{Path: "/k"}, TrustStore: tlsstore.Store{Path: "/t"}}, "", 1},
		"admin.portUnification=true":                             {nil, "", 1},
		"admin.portUnification=true\nadmin.needClientAuth=true":  {nil, "admin.forceHttps=true", 0},
		"admin.portUnification=true\nadmin.enableServer=false":   {nil, "", 0},
		"admin.forceHttps=true":                                  {nil, "keyStore.location", 0},
		"admin.forceHttps=true\nadmin.needClientAuth=true" + key: {nil, "trustStore.location", 0},
		"admin.needClientAuth=true":                              {nil, "admin.forceHttps=true", 0},
		"admin.forceHttps=true\nadmin.enableServer=false":        {nil, "", 0},
		"admin.enableServer=false\nadmin.needClientAuth=true":    {nil, "", 0},
		"admin.forceHttps=false\nadmin.portUnification=false":    {nil, "", 0},
	} {
		cfg, warnings, err := Parse(strings.NewReader("dataDir=/d\nclientPort=2181\n"+lines), "zoo.cfg")
		if (err == nil) != (want.problem == "") || err != nil && !strings.Contains(err.Error(), want.problem) {
			t.Errorf("%q: error = %v, want %q", lines, err, want.problem)
		}
		if !reflect.DeepEqual(cfg.Admin.HTTPS, want.https) || len(warnings) != want.warnings {
			t.Errorf("%q: got %+v, %v; want %+v and %d warnings", lines, cfg.Admin.HTTPS, warnings, want.https, want.warnings)
		}
	}
}

// TestParse_AcceptsValuesThatDisableAFeature: the special values that turn a feature off in ZooKeeper are accepted.
func TestParse_AcceptsValuesThatDisableAFeature(t *testing.T) {
	for _, line := range []string{"admin.idleTimeout=0", "fsync.warningthresholdms=-1", "log.dir="} {
		if _, _, err := Parse(strings.NewReader("dataDir=/d\nclientPort=2181\n"+line+"\n"), "zoo.cfg"); err != nil {
			t.Error(err)
		}
	}
}

// TestAdmin_WarnsIfCommandURLHidesARoute: a path that hides the console or a health check causes a warning.
func TestAdmin_WarnsIfCommandURLHidesARoute(t *testing.T) {
	for value, want := range map[string]int{"/": 0, "/commands": 0, "/zk/": 0, "/metric": 0, "/console": 1, "/readyz/": 1} {
		cfg, warnings, err := Parse(strings.NewReader("dataDir=/d\nclientPort=2181\nadmin.commandURL="+value), "zoo.cfg")
		if err != nil || len(warnings) != want || cfg.Admin.CommandURL != strings.TrimRight(value, "/") {
			t.Errorf("%s: got %v, %v; want %d warnings", value, warnings, err, want)
		}
	}
}

// TestAdmin_SettingHostNamesKeepsTheLoopbackBinding: unlike Apache's admin.* keys, admin.parseHostNames does not make the
// admin server listen on all interfaces.
func TestAdmin_SettingHostNamesKeepsTheLoopbackBinding(t *testing.T) {
	cfg, _, err := Parse(strings.NewReader("dataDir=/d\nclientPort=2181\nadmin.hostNames=ZK.example.com, zk"), "zoo.cfg")
	if err != nil || !slices.Equal(cfg.Admin.HostNames, []string{"zk.example.com", "zk"}) || cfg.Admin.Address != "127.0.0.1" {
		t.Errorf("got %+v, %v; want both host names, and the address 127.0.0.1", cfg.Admin, err)
	}
	if _, _, err := Parse(strings.NewReader("dataDir=/d\nclientPort=2181\nadmin.hostNames=https://zk"), "zoo.cfg"); err == nil {
		t.Error("admin.hostNames accepted a URL, want an error")
	}
}
