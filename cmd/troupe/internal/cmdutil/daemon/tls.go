package daemon

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"

	"troupe/actors/config"
	"troupe/actors/security/tlsstore"
	"troupe/actors/security/trust"
)

// dial connects to a configuration's client port.
func dial(ctx context.Context, cfg *config.Config) (net.Conn, error) {
	host, port := ClientAddress(cfg)
	addr := net.JoinHostPort(host, strconv.Itoa(port))
	settings, err := ClientTLS(cfg)
	if err != nil {
		return nil, err
	}
	if settings == nil {
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}
	d := tls.Dialer{Config: settings}
	conn, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("cannot connect to %s over TLS, using the server's own certificate as the client certificate: %w", addr, err)
	}
	return conn, nil
}

// ClientTLS returns the client TLS settings for the port that ClientAddress returns, or nil if that port is plaintext. They
// present the server's own certificate, or that of ssl.client.keyStore, so local commands need none of their own.
func ClientTLS(cfg *config.Config) (*tls.Config, error) {
	if !cfg.Secure.Only {
		return nil, nil
	}
	stores := cfg.Secure.Stores()
	own, err := stores.Key.Keys()
	if err != nil {
		return nil, fmt.Errorf("cannot load the server's certificate from %s: %w", stores.Key.Path, err)
	}
	presented := own
	if stores.ClientKey.Path != "" {
		if presented, err = stores.ClientKey.Keys(); err != nil {
			return nil, fmt.Errorf("cannot load the client certificate from %s: %w", stores.ClientKey.Path, err)
		}
	}
	presented = trust.SortKeysByPreference(presented, x509.ExtKeyUsageClientAuth)
	return &tls.Config{
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &presented[0], nil },
		CipherSuites:         trust.ClientSuites(),
		InsecureSkipVerify:   true, // VerifyConnection verifies the certificate
		VerifyConnection:     func(cs tls.ConnectionState) error { return verifyOwnServer(cs.PeerCertificates, own, stores.Trust) },
	}, nil
}

// verifyOwnServer accepts a certificate of the server's key store. It also accepts a trusted certificate for the same names,
// which the server presents until it reloads a renewed key store.
func verifyOwnServer(shown []*x509.Certificate, own []tls.Certificate, trusted tlsstore.Store) error {
	if len(shown) == 0 {
		return errOtherCertificate
	}
	leaf := shown[0]
	if slices.ContainsFunc(own, func(key tls.Certificate) bool { return key.Leaf.Equal(leaf) }) {
		return nil
	}
	hasSameNames := func(key tls.Certificate) bool {
		return bytes.Equal(key.Leaf.RawSubject, leaf.RawSubject) && slices.Equal(key.Leaf.DNSNames, leaf.DNSNames) &&
			slices.EqualFunc(key.Leaf.IPAddresses, leaf.IPAddresses, net.IP.Equal)
	}
	if trusted.Path == "" || !slices.ContainsFunc(own, hasSameNames) {
		return errOtherCertificate
	}
	anchors, err := trusted.CACertificates()
	if err == nil {
		_, err = trust.New(anchors).VerifyChains(shown, x509.ExtKeyUsageServerAuth)
	}
	if err != nil {
		return fmt.Errorf("%w (%v)", errOtherCertificate, err)
	}
	return nil
}

var errOtherCertificate = errors.New("the TLS certificate that the server presents differs from the one in the zoo.cfg: " +
	"either another server answers, or the new certificate has not been reloaded yet")
