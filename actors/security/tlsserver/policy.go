package tlsserver

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"

	"github.com/rs/zerolog"

	"troupe/actors/internal/security/revocation"
	"troupe/actors/security/tlsstore"
	"troupe/actors/security/trust"
	"troupe/actors/telemetry/event"
	"troupe/wire"
)

// Policy is a port's TLS configuration, and verifies client certificates.
type Policy struct {
	settings    Settings
	credentials *tlsstore.Credentials
	signQueue   *signQueue
	verifier    revocation.Verifier
	resolver    trust.Resolver
	tls         *tls.Config
}

// Open loads the key store and the trust store, and returns a Policy. The string describes the certificates in log
// messages.
func Open(s Settings, what string, events *event.Bus, log zerolog.Logger) (*Policy, error) {
	own, err := s.PortStores().Open()
	if err != nil {
		return nil, err
	}
	own.Register(what, s.Reload, NewReloadLogger(events, log, what))
	t := &Policy{settings: s, credentials: own, signQueue: newSignQueue(), resolver: net.DefaultResolver}
	t.verifier = revocation.Verifier{Anchors: func() *trust.Anchors { return own.Loaded().ServerTrust }, Use: x509.ExtKeyUsageClientAuth,
		Checker: revocation.New(s.TrustStore.Revocation)}
	t.tls = &tls.Config{MinVersion: s.Protocols[0], MaxVersion: s.Protocols[1], CipherSuites: tls12Suites(s.Suites),
		GetConfigForClient: t.forClient, DynamicRecordSizingDisabled: true}
	return t, nil
}

// NewReloadLogger returns a function that logs the outcome of a certificate reload.
func NewReloadLogger(events *event.Bus, log zerolog.Logger, what string) func(error) {
	return func(err error) {
		if err != nil {
			event.Event{Type: event.ReloadRefused, Detail: what}.Emit(events, log).Err(err).Msg(what + " could not be reloaded; the previous ones stay in use")
			return
		}
		event.Event{Type: event.CertificatesReloaded, Detail: what}.Emit(events, log).Msg(what + " were reloaded")
	}
}

// forClient returns the TLS configuration for a new client, with the present certificates.
func (t *Policy) forClient(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	now, address := t.credentials.Current(), addressOf(hello.Conn)
	c := t.tls.Clone()
	c.GetConfigForClient = nil
	restrictTLS13Suites(c, hello, t.settings.Suites)
	c.ClientAuth, c.ClientCAs = withoutVerification(t.settings.ClientAuth), now.ServerTrust.Pool()
	for _, key := range now.Keys {
		key.PrivateKey = t.signQueue.wrap(hello.Context(), key.PrivateKey, address)
		c.Certificates = append(c.Certificates, key)
	}
	refusal := &rejectionAlert{}
	if l, ok := hello.Conn.(*recordConn); ok && c.ClientAuth != tls.NoClientCert {
		c.KeyLogWriter, l.alerts = refusal, refusal
	}
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		err := checkSuite(cs.CipherSuite, t.settings.Suites)
		if err == nil {
			err = t.verify(hello.Context(), cs, now, hello.Conn.RemoteAddr())
		}
		if err != nil {
			refusal.prepare(err, cs)
		}
		return err
	}
	return c, nil
}

// withoutVerification returns a ClientAuthType that requests client certificates like the given one, but does not verify them.
// Policy.verify does that instead, because crypto/tls rejects some certificates that Java accepts.
func withoutVerification(a tls.ClientAuthType) tls.ClientAuthType {
	switch a {
	case tls.RequireAndVerifyClientCert:
		return tls.RequireAnyClientCert
	case tls.VerifyClientCertIfGiven:
		return tls.RequestClientCert
	}
	return a
}

// verify checks a client's certificate. The admin server calls it too, so it must not judge the connection.
func (t *Policy) verify(handshake context.Context, cs tls.ConnectionState, own tlsstore.KeyMaterial, remote net.Addr) error {
	if len(cs.PeerCertificates) == 0 {
		return nil
	}
	leaf := cs.PeerCertificates[0]
	chains, err := own.ServerTrust.VerifyChains(cs.PeerCertificates, t.verifier.Use)
	if err != nil {
		return fmt.Errorf("the client's certificate is not trusted: %w", err)
	}
	// These checks may contact OCSP, CRL and DNS servers. They time out before the handshake does, so that the log
	// names the one that hung.
	late, cancel := context.WithTimeout(handshake, handshakeTimeoutFactor*t.settings.DetectTimeout*3/4)
	defer cancel()
	if err := t.verifier.Checker.CheckAnyChain(late, chains); err != nil {
		return err
	}
	if t.settings.ClientNames {
		return t.verifyAddress(late, leaf, remote)
	}
	return nil
}

// verifyAddress checks that a certificate is valid for the client's address.
func (t *Policy) verifyAddress(late context.Context, leaf *x509.Certificate, remote net.Addr) error {
	tcp, ok := remote.(*net.TCPAddr)
	if !ok {
		return errors.New("cannot verify the client's certificate against its address: the connection has no TCP address")
	}
	return trust.VerifyHostOrAddress(late, t.resolver, leaf, tcp.IP.String(), t.settings.ReverseLookup)
}

// identities returns the identities that a client's certificate proves. If the client is identified by the
// certificate's subject because no alternative name fits, there is also an error that says why.
func (t *Policy) identities(cs tls.ConnectionState) (ids []wire.ID, err error) {
	if len(cs.PeerCertificates) == 0 {
		return nil, nil
	}
	leaf, name := cs.PeerCertificates[0], ""
	if t.settings.AltName != nil {
		name, err = byAltName(leaf, t.settings.AltName)
	}
	if t.settings.AltName == nil || err != nil {
		name = FormatSubject(leaf)
	}
	ids = []wire.ID{{Scheme: "x509", ID: name}}
	if name != "" && name == t.settings.superUser() {
		ids = []wire.ID{{Scheme: "super", ID: name}, ids[0]}
	}
	return ids, err
}

// handshakeTimeoutFactor is the timeout of a whole handshake, in multiples of DetectTimeout.
const handshakeTimeoutFactor = 2
