package quorumport

import (
	"context"
	"crypto/ed25519"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"troupe/actors/config"
	"troupe/actors/internal/security/revocation"
	"troupe/actors/security/tlsstore"
	"troupe/actors/security/trust"
	"troupe/wire/peermsg"
)

// Security is how peers authenticate each other. The zero value is AuthByAddress.
type Security struct {
	secrets           func() *secretKeys    // returns the keys of the current quorum secrets; nil without a secret
	stores            *tlsstore.Credentials // key and trust stores for quorum TLS; nil without certificates
	skipHostnameCheck bool
	skipDialerCheck   bool // skip the hostname verification of peers that dial this server
	noReverseDNS      bool
	revocation        *revocation.Checker
	open              *openSockets // nil if peers do not authenticate
}

// AuthByAddress identifies peers by their addresses. Nothing is authenticated or encrypted.
func AuthByAddress() Security { return Security{} }

// PBKDF2 parameters for the quorum secret. The application-specific salt defeats precomputed tables, and each guess
// costs tens of milliseconds.
const (
	secretSalt   = "troupe ensemble secret, key of links, 1"
	secretRounds = 250_000
)

// derivedKeys caches the derived keys, since derivation is slow by design.
var derivedKeys sync.Map // sha256 of a secret -> ed25519.PrivateKey

// secretKeys are the keys that are derived from quorum secrets.
type secretKeys struct {
	certificate tls.Certificate     // a self-signed certificate with the key that this server presents
	accepted    []ed25519.PublicKey // the keys that peers may use, including this server's
}

func (k *secretKeys) accepts(peer *x509.Certificate) bool {
	return slices.ContainsFunc(k.accepted, func(key ed25519.PublicKey) bool { return key.Equal(peer.PublicKey) })
}

// AuthBySecret authenticates peers by the quorum secret. A key is derived from it, and both sides of a TLS connection
// must prove possession of that key. The secret itself is never sent. Peers may also use one of the accepted secrets,
// so that the secret can be rotated.
func AuthBySecret(secret []byte, accepted ...[]byte) (Security, error) {
	keys := new(secretKeys)
	for i, one := range append([][]byte{secret}, accepted...) {
		private, err := deriveKey(one)
		if err != nil {
			return Security{}, err
		}
		public := private.Public().(ed25519.PublicKey)
		keys.accepted = append(keys.accepted, public)
		if i > 0 {
			continue
		}
		// TLS needs a certificate to carry the key in; nothing else in it is checked.
		template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Unix(0, 0), NotAfter: time.Unix(1<<33, 0)}
		der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
		if err != nil {
			return Security{}, fmt.Errorf("cannot create a TLS certificate from the quorum secret: %w", err)
		}
		keys.certificate = tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}
	}
	return Security{secrets: func() *secretKeys { return keys }, open: newOpenSockets()}, nil
}

// RotatingSecurity returns a Security that calls current for every handshake, so that the quorum secret can be rotated
// at run time. current must return a result of AuthBySecret.
func RotatingSecurity(current func() Security) Security {
	return Security{secrets: func() *secretKeys { return current().secrets() }, open: newOpenSockets()}
}

func deriveKey(secret []byte) (ed25519.PrivateKey, error) {
	if len(secret) == 0 {
		return nil, errors.New("the quorum secret is empty")
	}
	sum := sha256.Sum256(secret)
	key, known := derivedKeys.Load(sum)
	if !known {
		seed, err := pbkdf2.Key(sha256.New, string(secret), []byte(secretSalt), secretRounds, ed25519.SeedSize)
		if err != nil {
			return nil, fmt.Errorf("cannot derive a key from the quorum secret: %w", err)
		}
		key, _ = derivedKeys.LoadOrStore(sum, ed25519.NewKeyFromSeed(seed))
	}
	return key.(ed25519.PrivateKey), nil
}

// AuthByCertificates authenticates peers by mutual TLS. own has this server's certificate and the trusted CAs. A peer's
// certificate must be valid for the host in its address.
func AuthByCertificates(own *tlsstore.Credentials) Security {
	return Security{stores: own, open: newOpenSockets()}
}

// AuthByQuorumTLS is like AuthByCertificates, with the checks that a configuration selects.
func AuthByQuorumTLS(own *tlsstore.Credentials, q *config.QuorumTLS) Security {
	return Security{stores: own, skipHostnameCheck: q.AnyName, skipDialerCheck: q.AnyClientName, noReverseDNS: q.NoReverseLookup,
		revocation: revocation.New(q.TrustStore.Revocation), open: newOpenSockets()}
}

// SkipHostnameVerification accepts any certificate of the trusted CAs, regardless of its host names.
func (s Security) SkipHostnameVerification() Security { s.skipHostnameCheck = true; return s }

// Authenticates reports whether peers must authenticate.
func (s Security) Authenticates() bool { return s.secrets != nil || s.stores != nil }

// UsesSecret reports whether peers prove that they know the quorum secret.
func (s Security) UsesSecret() bool { return s.secrets != nil }

// String returns a name for log lines.
func (s Security) String() string {
	switch {
	case s.secrets != nil:
		return "secret"
	case s.stores != nil:
		return "certificates"
	}
	return "addresses"
}

// requestProtocol is the ALPN name that distinguishes requests from links.
const requestProtocol = "troupe-card"

// revocationTimeout limits how long it may take to find out whether a server's certificate was revoked.
const revocationTimeout = 5 * time.Second

var errOtherSecret = errors.New("quorum secret mismatch: compare the quorum secrets of the two servers")

// config returns the TLS configuration for either side of one connection. crypto/tls can check neither a pinned key nor a
// client's host name, so verify and verifyHostname do all checks. hosts are those of the dialed peer; the accepting side
// learns the host only from the Hello.
func (s Security) config(isDialer bool, hosts []string) *tls.Config {
	return &tls.Config{
		//lint:ignore SA1019 nothing else sets the random of a ClientHello
		Rand:                   peermsg.NewHelloRandom(), // the peer may be an Apache ZooKeeper server
		MinVersion:             tls.VersionTLS13,
		Certificates:           s.ownCertificates(isDialer),
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // VerifyConnection verifies the certificate instead
		SessionTicketsDisabled: true,
		NextProtos:             []string{"h2", requestProtocol},
		VerifyConnection: func(cs tls.ConnectionState) error {
			if err := s.verify(cs, isDialer); err != nil || !isDialer {
				return err
			}
			return s.verifyHostname(cs.PeerCertificates[0], hosts)
		},
	}
}

func (s Security) ownCertificates(isDialer bool) []tls.Certificate {
	switch {
	case s.stores == nil:
		return []tls.Certificate{s.secrets().certificate}
	case isDialer:
		return s.stores.Current().ClientKeys
	}
	return s.stores.Current().Keys
}

func anchorsOf(loaded tlsstore.KeyMaterial, isDialer bool) *trust.Anchors {
	if isDialer {
		return loaded.Trust
	}
	return loaded.ServerTrust
}

// verify checks the peer's certificate against the quorum secret's keys, or against the trusted CAs and their
// revocations. TLS has already proved that the peer holds the certificate's private key.
func (s Security) verify(cs tls.ConnectionState, isDialer bool) error {
	if len(cs.PeerCertificates) == 0 {
		return errors.New("the peer presents no certificate")
	}
	if s.secrets != nil {
		if !s.secrets().accepts(cs.PeerCertificates[0]) {
			return errOtherSecret
		}
		return nil
	}
	chains, err := anchorsOf(s.stores.Current(), isDialer).VerifyChains(cs.PeerCertificates, x509.ExtKeyUsageAny)
	if err != nil {
		return fmt.Errorf("the peer's certificate is not trusted: %w", err)
	}
	late, cancel := context.WithTimeout(context.Background(), revocationTimeout)
	defer cancel()
	return s.revocation.CheckAnyChain(late, chains)
}

// verifyDialerHostname is verifyHostname for a peer that has dialed this server.
func (s Security) verifyDialerHostname(leaf *x509.Certificate, hosts []string) error {
	if s.skipDialerCheck {
		return nil
	}
	return s.verifyHostname(leaf, hosts)
}

// verifyHostname checks that a certificate is valid for one of a peer's hosts.
func (s Security) verifyHostname(leaf *x509.Certificate, hosts []string) (err error) {
	if s.stores == nil || s.skipHostnameCheck {
		return nil
	}
	if slices.ContainsFunc(hosts, func(host string) bool { return trust.VerifyHost(leaf, host) == nil }) {
		return nil // without waiting for DNS, which may be down
	}
	ctx, cancel := context.WithTimeout(context.Background(), hostsTimeout)
	defer cancel()
	err = errors.New("the peer's host is not known")
	for _, host := range hosts {
		if err = trust.VerifyHostOrAddress(ctx, net.DefaultResolver, leaf, strings.TrimSuffix(host, "."), !s.noReverseDNS); err == nil {
			return nil
		}
	}
	return fmt.Errorf("the peer's certificate is not valid for its host (ssl.quorum.hostnameVerification=false disables this check): %w", err)
}
