//go:build integration

package grants_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/wire"
	"troupe/wire/client"
)

func wantError(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: got the error %v, want %v", what, got, want)
	}
}

// send returns only a request's error.
func send(t *testing.T, c *client.Conn, q wire.Request) error {
	reply, err := c.Do(t.Context(), q)
	if err != nil {
		return err
	}
	return reply.Err()
}

func TestClientPort_AllowsWhatApplicationsNeedOutsideTheirGrants(t *testing.T) {
	t.Parallel()
	s := newFiles(t, "/teams/app rw sasl:app", "/teams/billing rw sasl:billing", "/teams/billing/rates r sasl:app").start("skipACL=yes")
	app, billing := s.dial("app"), s.dial("billing")
	create(t, s.super, "/zookeeper/quota/teams", "/zookeeper/quota/teams/app", "/zookeeper/quota/teams/billing")
	create(t, billing, "/teams", "/teams/billing", "/teams/billing/rates", "/teams/billing/secret")
	for _, c := range []struct {
		request wire.Request
		want    error
	}{
		{request: &wire.Sync{Path: "/teams/billing/secret"}},
		{request: &wire.Exists{Path: "/"}},
		{request: &wire.GetACL{Path: "/teams"}},
		{request: &wire.Create{Path: "/teams", ACL: wire.OpenACL}, want: wire.NodeExists},
		{request: &wire.GetData{Path: "/zookeeper/config"}},
		{request: &wire.GetData{Path: wire.FeaturesPath}},
		{request: &wire.GetChildren{Path: "/zookeeper/quota/teams/app"}},
		{request: &wire.GetData{Path: "/teams/billing/rates"}},

		{request: &wire.GetChildren{Path: "/"}, want: wire.NoAuth},
		{request: &wire.GetData{Path: "/teams"}, want: wire.NoAuth},
		{request: &wire.GetData{Path: "/zookeeper/quota/teams/billing"}, want: wire.NoAuth},
		{request: &wire.SetData{Path: "/zookeeper/quota/teams/app", Version: -1}, want: wire.NoAuth},
		{request: &wire.SetData{Path: "/teams/billing/rates", Version: -1}, want: wire.NoAuth},
		{request: &wire.GetData{Path: "/teams/billing/secret"}, want: wire.NoAuth},
	} {
		wantError(t, fmt.Sprint(c.request.Op(), " ", wire.PathOf(c.request)), send(t, app, c.request), c.want)
	}
}

func TestClientPort_TheCreatorOfAnAncestorCannotLockOthersOut(t *testing.T) {
	t.Parallel()
	s := newFiles(t, "/a/b/c/app rw sasl:app", "/a/b/c/billing rw sasl:billing").start()
	app, billing := s.dial("app"), s.dial("billing")
	private := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}
	_, err := app.Create(t.Context(), "/a", []byte("mine"), private, wire.ModeContainer)
	require.NoError(t, err)
	_, err = app.Multi(t.Context(), &wire.Create{Path: "/a/b", ACL: private, Mode: wire.ModeTTL, TTL: 1}, &wire.Create{Path: "/a/b/c", ACL: wire.ReadACL},
		&wire.Create{Path: "/a/b/c/app", ACL: private})
	require.NoError(t, err)
	create(t, billing, "/a/b/c/billing")

	require.NoError(t, s.Restart(wait.Context(t))) // the log has what was applied
	super := s.dial("super")
	for _, path := range []string{"/a", "/a/b", "/a/b/c", "/a/b/c/app"} {
		acl, stat, err := super.GetACL(t.Context(), path)
		require.NoError(t, err)
		reply, err := super.Do(t.Context(), &wire.GetNodeKind{Path: path})
		require.NoError(t, err)
		kind, err := reply.Body()
		require.NoError(t, err)
		if isOpen := slices.Equal(acl, wire.OpenACL); isOpen == (path == "/a/b/c/app") || stat.DataLength > 0 || kind.(*wire.NodeKindReply).Kind != wire.Persistent {
			t.Errorf("%s has the ACL %v, %d bytes and the kind %v; want it empty and persistent, and open only if it is an ancestor", path, acl, stat.DataLength, kind)
		}
	}
}

func TestClientPort_RefusedWritesKeepTheirPlaceAndAreAudited(t *testing.T) {
	t.Parallel()
	f := newFiles(t, "/app rw sasl:app")
	s := f.start("audit.enable=true", "log.dir="+f.dir)
	create(t, s.super, "/app", "/apple")
	app := s.dial("app")
	const rounds = 100
	replies := make(chan string, 4*rounds)
	for i := range rounds {
		own, foreign := &wire.SetData{Path: "/app", Version: int32(i)}, &wire.SetData{Path: "/apple", Version: -1}
		for _, q := range []wire.Request{own, foreign, &wire.Multi{Ops: []wire.Request{&wire.Check{Path: "/app", Version: -1}, foreign, own}}, &wire.Exists{Path: "/app"}} {
			require.NoError(t, app.Go(q, func(r client.Reply) {
				switch body, err := r.Body(); body := body.(type) {
				case *wire.StatReply:
					replies <- fmt.Sprint("version ", body.Stat.Version)
				case *wire.MultiReply:
					replies <- fmt.Sprint(int(body.Results[0].Err), body.Results[1].Err, body.Results[2].Err)
				default:
					replies <- fmt.Sprint(err)
				}
			}))
		}
	}
	for i := range rounds {
		version := fmt.Sprint("version ", i+1)
		for _, want := range []string{version, wire.NoAuth.Error(), fmt.Sprint(0, wire.NoAuth, wire.RuntimeInconsistency), version} {
			if got := wait.Receive(t, replies); got != want {
				t.Fatalf("round %d: got the reply %q, want %q", i, got, want)
			}
		}
	}
	require.NoError(t, s.Stop(wait.Context(t)))
	log, err := os.ReadFile(f.path("zookeeper_audit.log"))
	require.NoError(t, err)
	wantText(t, "the audit log", string(log), ",app\tip=127.0.0.1\toperation=setData\tznode=/apple\tresult=failure\tcause=noGrant\n",
		"operation=multiOperation\tznode=/apple\tresult=failure\tcause=noGrant\n")
}

func TestClientPort_ACertificateHasGrantsAndLosesThem(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t, "ca")
	f := newFiles(t, "/reports rw x509:CN=Report Writer", "/app rw sasl:app")
	certtest.Write(t, f.dir, map[string][]byte{"key.pem": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), "ca.pem": ca.CertificatePEM()})
	s := f.start("client.portUnification=true", "ssl.keyStore.location="+f.path("key.pem"), "ssl.trustStore.location="+f.path("ca.pem"))
	dial := func(name, user string) *client.Conn {
		settings := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1", Certificates: ca.Issue(t, certtest.NamedTemplate(name)).TLS()}
		settings.RootCAs.AddCert(ca.Certificate)
		o := options(s.Addr, user)
		o.TLS = client.SameTLS(settings)
		return clienttest.Dial(t, o)
	}
	writer, other := dial("Report Writer", "app"), dial("other", "app")
	create(t, writer, "/reports", "/app")
	wantError(t, "another certificate", send(t, other, &wire.GetData{Path: "/reports"}), wire.NoAuth)

	wantText(t, "reload", s.setGrants("/app rw sasl:app"), `closed 1 connection of "x509:CN=Report Writer"`)
	wait.Receive(t, writer.Done())
	again := dial("Report Writer", "app")
	s.setGrants("/app rw sasl:app", "/billing rw sasl:billing")
	for _, c := range []*client.Conn{other, again} {
		wantError(t, "a connection that has lost nothing", send(t, c, &wire.GetData{Path: "/app"}), nil)
	}
}
