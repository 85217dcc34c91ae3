//go:build integration

package servercmd

import (
	"crypto/tls"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

const claimWarning = "any client can claim the root znode"

func TestCheck_WarnsWhileAnybodyMayClaimTheRootOfAnExposedServer(t *testing.T) {
	s := cmdtest.StartWithAdminPort(t)
	c := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	expect := func(situation string, want bool, lines ...string) {
		t.Helper()
		path := cmdtest.WriteConfig(t, append([]string{"dataDir=" + filepath.Join(s.Dir, "data"), "clientPort=0", "admin.serverPort=0",
			cmdtest.RootACLDecides}, lines...)...)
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
	largeData := logreplay.VerifyResult{NotVerified: []string{"the tree"}}
	for name, c := range map[string]struct {
		change func(*config.Config)
		data   logreplay.VerifyResult
		want   string // "" for no output
	}{
		"the defaults":                       {change: func(*config.Config) {}, data: largeData},
		"the root's ACL decides, large data": {change: func(c *config.Config) { c.Admin.SuperUsersOnly = false }, data: largeData, want: "can claim the root znode"},
		"only clients need a certificate": {want: "reach the admin server without one", change: func(c *config.Config) {
			c.Secure.Only = true
			c.Secure.ClientAuth = tls.RequireAndVerifyClientCert
		}},
	} {
		cfg := config.Default()
		cfg.Admin.Address = ""
		c.change(&cfg)
		var errs strings.Builder
		r := &checkReport{errs: &errs}
		r.checkAdminAccess(&cfg, c.data)
		if got := errs.String() + strings.Join(r.NotVerified, ""); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
