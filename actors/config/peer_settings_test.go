package config

import (
	"slices"
	"strings"
	"testing"

	"troupe/wire/peermsg"
)

// TestSharedSettings_RevealNoPassword: each setting is a key of zoo.cfg, and no password can be read from it.
func TestSharedSettings_RevealNoPassword(t *testing.T) {
	c := defaults()
	c.SuperDigest, c.QuorumSecret = "super:lK75jTNcA+U9vtVEw5vB51mj/w4=", nil
	open := c.SharedSettings()
	c.QuorumSecret = Secret("a secret of the ensemble")
	keyed := c.SharedSettings()
	var names []string
	for _, k := range Keys() {
		names = append(names, k.Name)
	}
	for i, s := range open {
		if !slices.Contains(names, s.Key) {
			t.Errorf("the shared setting %s is not a zoo.cfg key", s.Key)
		}
		if strings.Contains(s.Value+keyed[i].Value, "lK75") {
			t.Errorf("the shared setting %s reveals a password hash", s.Key)
		}
		if s.Key == superDigestKey && (len(s.Value) != 2 || len(keyed[i].Value) != 16) {
			t.Errorf("got fingerprints %q and %q, want 2 characters without a secret and 16 with one", s.Value, keyed[i].Value)
		}
	}
}

// TestDiffShared_HidesSecretsAndSkipsUnknownKeys: the comparison with a peer's settings shows no secret values, and
// skips settings that the peer's release does not send.
func TestDiffShared_HidesSecretsAndSkipsUnknownKeys(t *testing.T) {
	mine := []peermsg.Setting{{Key: skipACLKey, Value: "yes"}, {Key: superDigestKey, Value: "0a"}, {Key: "enforceQuota", Value: "true"},
		{Key: "superUser", Value: ""}, {Key: "tickTime", Value: "2000"}}
	for want, theirs := range map[string][]peermsg.Setting{
		"": {{Key: skipACLKey, Value: "yes"}, {Key: "later", Value: "1"}},
		"skipACL is yes here and no on the peer, and yes takes effect only when all servers have it": {{Key: skipACLKey, Value: "no"}},
		superDigestKey + " has a different value on the peer":                                        {{Key: superDigestKey, Value: "0b"}},
		superDigestKey +
			" is set here and not set on the peer; superUser is not set here and jo on the peer": {{Key: superDigestKey}, {Key: "superUser", Value: "jo"}},
	} {
		if got := strings.Join(DiffSharedSettings(mine, theirs), "; "); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	if !PeerEnforcesACLs([]peermsg.Setting{{Key: skipACLKey, Value: "no"}}) || PeerEnforcesACLs(nil) || PeerEnforcesACLs(mine) {
		t.Error("a peer must count as enforcing ACLs only if it sends skipACL=no")
	}
}

// A handshake asks for the settings several times. If it derived the fingerprints each time, servers with little CPU time
// would never finish one.
func TestCachedSharedSettings_ComputesFingerprintsOnceUntilAReload(t *testing.T) {
	plain := defaults()
	plain.SuperDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="
	reloadable := plain.Reloadable()
	for name, c := range map[string]*Config{"plain": &plain, "reloadable": reloadable} {
		settings := c.CachedSharedSettings()
		if allocations := testing.AllocsPerRun(20, func() { settings() }); allocations > 0 {
			t.Errorf("%s: %v allocations, want the settings from the cache", name, allocations)
		}
	}
	settings := reloadable.CachedSharedSettings()
	next := defaults()
	reloadable.ReloadCredentials(&next)
	if got := valueOf(settings(), superDigestKey); got != "" {
		t.Errorf("fingerprint after the super user was removed = %q, want none", got)
	}
}
