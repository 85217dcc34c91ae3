package servercmd

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/commands/cmdtest"
	"troupe/wire"
)

const claimWarning = "any client can claim the root znode"

func TestCheck_WarnsWhileAnybodyMayClaimTheRootOfAnExposedServer(t *testing.T) {
	s := cmdtest.StartWithAdminPort(t)
	c := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	expect := func(situation string, want bool, lines ...string) {
		t.Helper()
		path := cmdtest.WriteConfig(t, append(lines, "dataDir="+filepath.Join(s.Dir, "data"), "clientPort=0", "admin.serverPort=0")...)
		if _, _, errs := cmdtest.Run(t, "check", path); strings.Contains(errs, claimWarning) != want {
			t.Errorf("%s: the check prints %q, want the warning: %t", situation, errs, want)
		}
	}
	expect("nothing is hidden", false)
	_, err := c.Create(t.Context(), "/hidden", nil, []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "a:b"}}}, wire.ModePersistent)
	require.NoError(t, err)
	expect("a znode is hidden", true)
	expect("on loopback", false, "admin.serverAddress=127.0.0.1")
	expect("only super users administer", false, "admin.superUsersOnly=true")
	_, err = c.SetACL(t.Context(), "/", []wire.ACL{{Perms: wire.PermAll &^ wire.PermAdmin, ID: wire.ID{Scheme: "world", ID: "anyone"}}}, -1)
	require.NoError(t, err)
	expect("the root is closed", false)
}

func TestCheckAdminAccess_ReportsWhatTheConfigurationImplies(t *testing.T) {
	const admission, reverseName, certificate = "whom the client port would refuse", "resolves back", "reach the admin server without one"
	requireSASL := func(c *config.Config) { c.Secure.Login.Required = []string{"sasl"} }
	checkNames := func(c *config.Config) {
		c.Secure.ClientNames = true
		c.Secure.ReverseLookup = true
	}
	expose := func(c *config.Config) { c.Admin.Address = "" }
	for name, c := range map[string]struct {
		change    func(*config.Config)
		isUpgrade bool
		data      logreplay.VerifyResult
		want      string // "" for no output
	}{
		"an upgrade without protection": {change: expose, isUpgrade: true},
		"an upgrade with required SASL": {change: requireSASL, isUpgrade: true, want: admission},
		"no admin port, and required SASL": {isUpgrade: true, want: "troupe reload --auth", change: func(c *config.Config) {
			requireSASL(c)
			c.Admin.Enabled = false
		}},
		"no admin port, and certificates": {isUpgrade: true, change: func(c *config.Config) {
			c.Admin.Enabled = false
			c.Secure.Only = true
			c.Secure.ClientAuth = tls.RequireAndVerifyClientCert
		}},
		"a new server with required SASL": {change: requireSASL},
		"an upgrade with reverse lookups": {change: checkNames, isUpgrade: true, want: reverseName},
		"large data":                      {change: expose, data: logreplay.VerifyResult{NotVerified: []string{"the tree"}}, want: "can claim the root znode"},
		"only clients need a certificate": {want: certificate, change: func(c *config.Config) {
			expose(c)
			c.Secure.Only = true
			c.Secure.ClientAuth = tls.RequireAndVerifyClientCert
		}},
	} {
		cfg := config.Default()
		cfg.DataDir = t.TempDir()
		c.change(&cfg)
		if c.isUpgrade { // data without an event history count as those of an early release
			require.NoError(t, os.MkdirAll(filepath.Join(cfg.StateDir(), "state"), 0o755))
		}
		var errs strings.Builder
		r := &checkReport{errs: &errs}
		r.checkAdminAccess(&cfg, c.data)
		if got := errs.String() + strings.Join(r.NotVerified, ""); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
