package config

import (
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

func TestAdmin_SuperUsersOnlyKeepsTheLoopbackBinding(t *testing.T) {
	cfg, _, err := Parse(strings.NewReader("dataDir=/d\nclientPort=2181\nadmin.superUsersOnly=true"), "zoo.cfg")
	if err != nil || !cfg.Admin.SuperUsersOnly || cfg.ExposesAdminPort() {
		t.Errorf("got %+v, %v; want the setting, and the address 127.0.0.1", cfg.Admin, err)
	}
}

func TestRequiresClientCertificate_OnlyIfNoPortDoesWithout(t *testing.T) {
	for line, want := range map[string]bool{"": true, "clientPort=2181": false, "ssl.clientAuth=want": false} {
		cfg, _, err := Parse(strings.NewReader("dataDir=/d\nsecureClientPort=2281\nssl.keyStore.location=/k\nssl.trustStore.location=/t\n"+line), "zoo.cfg")
		require.NoError(t, err)
		if got := cfg.RequiresClientCertificate(); got != want {
			t.Errorf("with %q: %t, want %t", line, got, want)
		}
	}
}

func TestAdminPortSkipsCertificates_OnlyIfClientsOfOtherMachinesNeedOne(t *testing.T) {
	const (
		stores = `ssl.keyStore.location=/k ssl.trustStore.location=/t ssl.quorum.keyStore.location=/k ssl.quorum.trustStore.location=/t `
		mTLS   = "secureClientPort=2281 "
	)
	for lines, want := range map[string]bool{
		mTLS + "admin.serverPort=8080":                                              true,
		mTLS + "admin.serverAddress=192.0.2.1":                                      true,
		mTLS + "admin.forceHttps=true":                                              true,
		mTLS + "admin.portUnification=true admin.needClientAuth=true":               true,
		mTLS + "admin.serverAddress=:: clientPort=2181 clientPortAddress=127.0.0.1": true,
		mTLS:                              false,
		mTLS + "admin.serverAddress=::1":  false,
		mTLS + "admin.enableServer=false": false,
		mTLS + "admin.forceHttps=true admin.needClientAuth=true":            false,
		mTLS + "admin.serverPort=8080 ssl.clientAuth=want":                  false,
		mTLS + "admin.serverPort=8080 clientPort=2181":                      false,
		"admin.serverPort=8080 clientPort=2181 clientPortAddress=127.0.0.1": false,
	} {
		cfg, _, err := Parse(strings.NewReader(strings.ReplaceAll("dataDir=/d "+stores+lines, " ", "\n")), "zoo.cfg")
		require.NoError(t, err)
		if got := cfg.AdminPortSkipsCertificates(); got != want {
			t.Errorf("%s: %t, want %t", lines, got, want)
		}
	}
}
