package load

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"

	"troupe/actors/security/certgen"
	"troupe/bench/servers"
)

// DefaultRSABits is the size of the keys that the benchmarks generate.
const DefaultRSABits = 2048

// addStores gives the servers one self-signed certificate, as the key store and the trust store of the configuration
// keys with a prefix. It returns the key and the certificate in PEM.
func addStores(spec *servers.ServerSpec, prefix string, bits int) ([]byte, error) {
	key, err := rsa.GenerateKey(rand.Reader, bits)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "bench"}, NotBefore: time.Now().Add(-time.Hour),
		NotAfter: time.Now().Add(365 * 24 * time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, DNSNames: []string{"localhost"},
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	pair, err := certgen.IssueForKey(key, template, nil)
	if err != nil {
		return nil, err
	}
	store, err := pair.KeyStorePEM()
	if err != nil {
		return nil, err
	}
	own, trust := filepath.Join(spec.Dir, prefix+".key.pem"), filepath.Join(spec.Dir, prefix+".trust.pem")
	certificate := pair.CertificatePEM()
	if err := errors.Join(os.MkdirAll(spec.Dir, 0o755), os.WriteFile(own, store, 0o600), os.WriteFile(trust, certificate, 0o600)); err != nil {
		return nil, err
	}
	spec.Config = append(spec.Config, prefix+".keyStore.location="+own, prefix+".trustStore.location="+trust)
	return store, nil
}

// enableQuorumTLS configures mutual TLS between the servers.
func enableQuorumTLS(spec *servers.ServerSpec, bits int) error {
	spec.Config = append(spec.Config, "sslQuorum=true")
	_, err := addStores(spec, "ssl.quorum", bits)
	return err
}

// enableTLS configures a server to accept both TLS and plaintext on its client port, and returns the clients' TLS
// configuration. Servers and clients share one self-signed certificate.
func enableTLS(spec *servers.ServerSpec) (*tls.Config, error) {
	store, err := addStores(spec, "ssl", DefaultRSABits)
	if err != nil {
		return nil, err
	}
	spec.Config = append(spec.Config, "client.portUnification=true", "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider")
	spec.UseNetty() // NIO has no TLS
	pair, err := tls.X509KeyPair(store, store)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(store)
	return &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots, ServerName: "localhost"}, nil
}
