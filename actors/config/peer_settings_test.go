package config

import (
	"slices"
	"strings"
	"testing"

	"troupe/actors/security/sasl"
	"troupe/wire/peermsg"
)

// TestSharedSettings_RevealNoPassword: each setting is a key of zoo.cfg, and no password can be read from it.
func TestSharedSettings_RevealNoPassword(t *testing.T) {
	c := defaults()
	without := c.SharedSettings()
	c.SuperDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="
	c.QuorumSecret = Secret("a secret of the ensemble")
	c.Secure.Login.Users = map[string]sasl.Password{"app": "a password"}
	if with := c.SharedSettings(); !slices.Equal(with, without) {
		t.Errorf("the shared settings depend on the passwords:\n%v\n%v", with, without)
	}
	for _, s := range without {
		if !slices.ContainsFunc(Keys(), func(k Key) bool { return k.Name == s.Key }) {
			t.Errorf("the shared setting %s is not a zoo.cfg key", s.Key)
		}
	}
}

// TestDiffShared_SkipsUnknownKeys: the comparison with a peer's settings skips those that only one release sends.
func TestDiffShared_SkipsUnknownKeys(t *testing.T) {
	mine := []peermsg.Setting{{Key: skipACLKey, Value: "yes"}, {Key: "enforceQuota", Value: "true"}, {Key: "superUser", Value: ""}}
	for want, theirs := range map[string][]peermsg.Setting{
		"": {{Key: skipACLKey, Value: "yes"}, {Key: "later", Value: "1"}},
		"skipACL is yes here and no on the peer, and yes takes effect only when all servers have it": {{Key: skipACLKey, Value: "no"}},
		"superUser is not set here and jo on the peer":                                               {{Key: superDigestKey, Value: "0b"}, {Key: "superUser", Value: "jo"}},
	} {
		if got := strings.Join(DiffSharedSettings(mine, theirs), "; "); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	if !PeerEnforcesACLs([]peermsg.Setting{{Key: skipACLKey, Value: "no"}}) || PeerEnforcesACLs(nil) || PeerEnforcesACLs(mine) {
		t.Error("a peer must count as enforcing ACLs only if it sends skipACL=no")
	}
}
