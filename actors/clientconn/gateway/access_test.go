package gateway

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/admission"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/security/certtest"
	"troupe/actors/security/sasl"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/sessions"
	"troupe/wire"
)

func TestAuthenticator_RefusesAPasswordThatAReloadHasReplaced(t *testing.T) {
	withPassword := func(p sasl.Password) *config.Config {
		cfg := config.Default()
		cfg.Secure.Login.Users = map[string]sasl.Password{"bob": p}
		return &cfg
	}
	cfg := withPassword("old").Reloadable()
	a := authenticator(cfg, zerolog.Nop())
	cfg.ReloadCredentials(withPassword("new"))
	for password, want := range map[string]bool{"old": false, "new": true} {
		client, server := sasl.NewDigestClient("bob", sasl.Password(password)), a.Current().NewSASLServer()
		var result sasl.StepResult
		var refusal error
		for range 2 {
			token, _, err := client.Step(result.Token)
			require.NoError(t, err)
			result, refusal = server.Step(token)
		}
		if result.Done != want {
			t.Errorf("the %s password: error %v, want accepted = %t", password, refusal, want)
		}
	}
}

func TestGateway_IdentifiesClientsOfTLSPortsByTheirCertificates(t *testing.T) {
	own, dir := certtest.SelfSigned(t, certtest.NamedTemplate("app")), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"key.pem": own.PEM(t), "ca.pem": own.CertificatePEM()})
	policy, err := tlsserver.Open(tlsserver.Settings{KeyStore: tlsstore.Store{Path: filepath.Join(dir, "key.pem")},
		TrustStore: tlsstore.Store{Path: filepath.Join(dir, "ca.pem")}, ClientAuth: tls.RequireAndVerifyClientCert,
		DetectTimeout: time.Minute, Handshakes: 10}, "", nil, zerolog.Nop())
	require.NoError(t, err)
	for _, unified := range []bool{false, true} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		cfg := config.Default()
		cfg.Secure.Unified = unified
		o := Options{TLS: policy, Config: &cfg, State: state.New(), Metrics: metrics.NewRegistry(),
			Admission: admission.New(admission.Options{MaxOutstanding: 100})}
		if unified {
			o.Listener = listener
		} else {
			o.TLSListener = listener
		}
		h := actortest.New(t)
		nodes, role := h.NewRecorder("the tree", nil), h.NewRecorder("the role", nil)
		h.Start("gateway", func() actor.Actor { return New(o) })
		h.SendToActor(&Serve{TreePID: nodes.PID, RolePID: role.PID})
		actortest.NextMessage[*sessions.ConnectionsRouted](role)

		client, err := tls.Dial("tcp", listener.Addr().String(), &tls.Config{InsecureSkipVerify: true, Certificates: own.TLS()})
		require.NoError(t, err)
		var e wire.Encoder
		e.ConnectRequestFrame(&wire.ConnectRequest{Timeout: 4000, Session: 7})
		_, err = client.Write(e.Bytes())
		require.NoError(t, err)
		h.Send(actortest.NextMessage[*tree.Connect](nodes).Actor, &responder.ConnectResult{})
		if got, want := fmt.Sprint(actortest.NextMessage[*sessions.Admit](role).Auth), "[{ip 127.0.0.1} {x509 CN=app}]"; got != want {
			t.Errorf("unified = %t: the identities are %s, want %s", unified, got, want)
		}
		require.NoError(t, client.Close())
	}
}

func TestGateway_LimitsInProcessConnections(t *testing.T) {
	cfg := config.Default()
	cfg.MaxClientCnxns = 1
	g := New(Options{Config: &cfg, State: state.New(), Metrics: metrics.NewRegistry(), Admission: admission.New(admission.Options{MaxOutstanding: 100})})
	defer g.settings.DisconnectLog.Close()
	address := netip.MustParseAddrPort("127.0.0.1:1")
	if _, refusal := g.limits.admit(address.Addr()); refusal != nil {
		t.Fatal(refusal)
	}
	near, far := net.Pipe()
	g.onAcceptInProcess(nil, &AcceptInProcess{&InProcessConn{Conn: far, ClientAddr: address}})
	if _, err := near.Write([]byte{0}); err == nil {
		t.Error("a second connection from the address stays open")
	}
}
