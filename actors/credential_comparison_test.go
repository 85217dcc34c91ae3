//go:build integration

package actors

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/security/sasl"
	"troupe/cluster/health"
)

func TestCredentialComparer_FindsTheMemberWithARevokedPassword(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3, func(c *config.Config) {
		c.SuperDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="
		c.Secure.Login.Users = map[string]sasl.Password{"app": "new"}
		if c.MyID == 2 {
			c.Secure.Login.OldPasswords = map[string]sasl.Password{"app": "revoked"}
		}
	})
	e.startAll()
	e.leader()
	for _, s := range e.servers {
		c := s.current().credentials
		wait.NoError(t, func() error {
			now := time.Now()
			later := now.Add(health.CredentialsGrace)
			for _, peer := range c.network.PeerHellos() {
				c.compare(t.Context(), now, peer.Server, c.values())
				c.compare(t.Context(), later, peer.Server, c.values())
			}
			const want = "[the SASL users of server 2 have differed from those of servers 1 and 3"
			if got := c.differences(later); len(got) != 1 || !strings.HasPrefix(fmt.Sprint(got), want) {
				return fmt.Errorf("server %d reports %v", c.config.MyID, got)
			}
			return nil
		})
	}
}

func TestCredentialComparer_LimitsTheGuessesOfACaller(t *testing.T) {
	c := &credentialComparer{answered: map[netip.Addr]int{}}
	admitted := 0
	for range 1000 {
		if c.admit(netip.MustParseAddr("127.0.0.2")) {
			admitted++
		}
	}
	if other := c.admit(netip.MustParseAddr("127.0.0.3")); admitted != maxAnswersPerAddress || !other {
		t.Errorf("%d answers for one address, and one for another: %t; want %d and true", admitted, other, maxAnswersPerAddress)
	}
}

func TestCredentialComparer_AnswersWithTheReloadedCredentials(t *testing.T) {
	const kind = "SASL users"
	withPassword := func(password sasl.Password) *credentialComparer {
		cfg := config.Default()
		cfg.Secure.Login.Users = map[string]sasl.Password{"app": password}
		return &credentialComparer{config: cfg.Reloadable(), prepared: map[string]preparedCredentials{}, answered: map[netip.Addr]int{}}
	}
	own := withPassword("old")
	peer := withPassword("new")
	for _, reloaded := range []bool{false, true} {
		if reloaded {
			own.config.ReloadCredentials(peer.config)
		}
		q, err := peer.values()[kind].Ask()
		if err != nil {
			t.Fatal(err)
		}
		answers := own.answer(netip.IPv6Loopback(), map[string][]byte{kind: q.Message})
		if equal, err := q.Equal(answers[kind]); equal != reloaded || err != nil {
			t.Errorf("reloaded = %t: equal = %t, %v", reloaded, equal, err)
		}
	}
}
