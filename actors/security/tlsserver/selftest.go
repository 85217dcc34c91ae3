package tlsserver

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"

	"github.com/rs/zerolog"

	"troupe/actors/internal/security/revocation"
	"troupe/actors/security/tlsstore"
)

// VerifyOwnCertificate returns why a client with this server's trust store would reject the server's certificate for a host. It
// skips revocation checks.
func VerifyOwnCertificate(ctx context.Context, s Settings, host string) error {
	own, err := tlsstore.Open(s.KeyStore, s.TrustStore)
	if err != nil || own.Current().Trust == nil {
		return err // without a trust store, there is nothing to check the certificate against
	}
	now := own.Current()
	return LoopbackHandshake(ctx, now.Trust.ClientConfig(&tls.Config{MinVersion: s.Protocols[0], MaxVersion: s.Protocols[1]}, host, nil),
		&tls.Config{Certificates: now.Keys, MinVersion: s.Protocols[0], MaxVersion: s.Protocols[1], CipherSuites: tls12Suites(s.Suites)})
}

// TestClientHandshake tests a TLS handshake between the given client and a server with the settings s, and returns its error.
// It skips the revocation and address checks.
func TestClientHandshake(ctx context.Context, s Settings, client *tls.Config) error {
	s.ClientNames, s.TrustStore.Revocation, s.Reload = false, revocation.Methods{}, false
	policy, err := Open(s, "", nil, zerolog.Nop())
	if err != nil {
		return err
	}
	if own := client.Certificates; len(own) > 0 { // always present it: a client withholds a certificate of an unknown CA, which hides the cause
		client.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own[0], nil }
	}
	return LoopbackHandshake(ctx, client, policy.tls)
}

// LoopbackHandshake runs an in-process TLS handshake, and returns the error of the side that rejects the other.
func LoopbackHandshake(ctx context.Context, client, server *tls.Config) error {
	ln, err := net.Listen("tcp", "127.0.0.1:0") // not net.Pipe: it is unbuffered, and both sides may write at once
	if err != nil {
		return err
	}
	accepted := make(chan error, 1)
	go func() {
		c, err := ln.Accept()
		if err == nil {
			err = tls.Server(c, server).HandshakeContext(ctx)
			err = cmp.Or(err, c.Close())
		}
		accepted <- err
	}()
	c, err := new(net.Dialer).DialContext(ctx, "tcp", ln.Addr().String())
	if err != nil {
		return errors.Join(err, ln.Close(), <-accepted)
	}
	dialed := tls.Client(c, client).HandshakeContext(ctx)
	if dialed != nil {
		_ = c.Close() // the client's handshake has failed, so unblock the server's side
	}
	return cmp.Or(dialed, <-accepted, c.Close(), ln.Close())
}
