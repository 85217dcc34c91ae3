package apache

import (
	"crypto/tls"
	"strings"
	"testing"

	"troupe/actors/config"
	"troupe/cluster/apache"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// followingLeader returns a Follower whose old leader has a membership, and allows no reconfiguration.
func followingLeader(t *testing.T, membership string) *drivenFollower {
	d := rejoining(t)
	d.learner = apache.New(apache.Options{Capabilities: apache.Capabilities{ReconfigErr: wire.ReconfigDisabled}})
	d.connect(t, peermsg.PacketLeaderInfo, peermsg.PacketDiff, peermsg.PacketNewLeader, peermsg.PacketUpToDate)
	d.o.OldEnsemble.servers = []string{"old1:2888"}
	d.onOldMembership(membership)
	return d
}

func TestDryRun_ReportsOnlyWhatConcernsItsMethod(t *testing.T) {
	for _, membership := range []string{"server.1=old1:2888:3888", "what a later release may send", "server.9100000000000000000=old1:2888:3888"} {
		d := followingLeader(t, membership)
		run := func(q TakeoverRequest) Preflight {
			result := make(chan Preflight, 1)
			d.finishDryRun(&dryRun{request: q, result: result}, 0)
			return <-result
		}
		for _, q := range []TakeoverRequest{{}, {ClosedOldClientAddrs: []string{"old1:2181"}}} {
			if p := run(q); len(p.Obstacles)+len(p.Warnings) > 0 {
				t.Errorf("%s: %+v for %+v, want no finding", membership, p, q)
			}
		}
		if p := run(TakeoverRequest{Reconfigure: true}); !strings.Contains(strings.Join(p.Obstacles, ""), "reconfigEnabled=true") {
			t.Errorf("%s: %+v for a reconfiguration, want a refusal", membership, p)
		}
	}
}

func TestWeakestClient(t *testing.T) {
	needsCertificate := config.Secure{Port: 2281, Only: true,
		ClientAuth: tls.RequireAndVerifyClientCert}
	requires := func(schemes ...string) config.Secure { return config.Secure{Login: config.Login{Required: schemes}} }
	for name, c := range map[string]struct {
		secure config.Secure
		want   testClient
		exists bool
	}{
		"no security":    {config.Secure{}, testClient{Plaintext: true}, true},
		"TLS":            {config.Secure{Port: 2281, Only: true}, testClient{}, true},
		"mTLS":           {needsCertificate, testClient{Certificate: true}, true},
		"SASL":           {requires("sasl"), testClient{}, false},
		"SASL or digest": {requires("sasl", "digest"), testClient{Plaintext: true, Digest: true}, true},
		"SASL or ip":     {requires("sasl", "ip"), testClient{Plaintext: true}, true},
		"x509":           {requires("x509"), testClient{Certificate: true}, true},
	} {
		if got, exists := weakestClient(&config.Config{Secure: c.secure}); got != c.want || exists != c.exists {
			t.Errorf("%s: %+v, %t; want %+v, %t", name, got, exists, c.want, c.exists)
		}
	}
}

func TestAdmission_OutlastsTheOldClientPortsAndARestart(t *testing.T) {
	admitted, closed := admission{}, admission{unchecked: "all ports are closed"}
	sasl := admission{Finding: "SASL", LacksAuth: true}
	certificate := admission{Finding: "a certificate", LacksAuth: true, foundOnlyTLS: true}
	for name, c := range map[string]struct {
		checks    []admission
		lacksAuth bool
	}{
		"never checked":                 {checks: []admission{closed}},
		"the ports are closed":          {checks: []admission{sasl, closed}, lacksAuth: true},
		"the requirement is dropped":    {checks: []admission{sasl, admitted, closed}},
		"the requirement is added":      {checks: []admission{admitted, sasl}, lacksAuth: true},
		"only TLS from the start":       {checks: []admission{closed, certificate, certificate}, lacksAuth: true},
		"the plaintext ports are first": {checks: []admission{admitted, closed, certificate, certificate}},
	} {
		cfg := &config.Config{DataDir: t.TempDir(), Follow: []string{"127.0.0.1:1"}}
		var got admission
		for _, checked := range c.checks {
			got = follow(cfg, nil).recordAdmission(checked) // each in another process
		}
		if got.LacksAuth != c.lacksAuth {
			t.Errorf("%s: got %+v, want LacksAuth = %t", name, got, c.lacksAuth)
		}
		cfg.Secure.Login.Required = []string{"digest"}
		if got := follow(cfg, nil).recordAdmission(closed); got.LacksAuth {
			t.Errorf("%s: got %+v, want no result for a server whose settings have changed", name, got)
		}
	}
}
