package tlsserver

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/internal/security/revocation"
	"troupe/actors/security/tlsstore"
	"troupe/actors/security/trust"
	"troupe/actors/telemetry/event"
	"troupe/wire"
)

// httpsDetectTimeout is how long an HTTPS client may take to start its TLS handshake. The whole handshake may take twice as
// long.
const httpsDetectTimeout = 5 * time.Second

// AdminTLS has the admin server's TLS configuration, and verifies its callers' certificates.
type AdminTLS struct {
	TLS               *tls.Config
	requireClientCert bool // callers must present a certificate that the admin server trusts
	own               *Policy
	clients           *Policy // the client port's policy, whose certificates are ACL identities; nil if it has no TLS
}

// NewAdminTLS opens the admin server's stores. As on the client port, private key operations are limited, to bound
// their CPU use.
//
// clients are the client port's settings, nil without TLS. If that port accepts certificates, callers may present the
// same ones here.
func NewAdminTLS(h *HTTPS, clients *Settings, events *event.Bus, log zerolog.Logger) (*AdminTLS, error) {
	s := Settings{KeyStore: h.KeyStore, TrustStore: h.TrustStore, Reload: h.Reload, ClientAuth: tls.NoClientCert, DetectTimeout: httpsDetectTimeout,
		Protocols: cmp.Or(h.Protocols, [2]uint16{tls.VersionTLS12, tls.VersionTLS13})}
	if h.NeedCert {
		s.ClientAuth = tls.RequireAndVerifyClientCert
	}
	policy, err := Open(s, "the admin server's certificates", events, log)
	if err != nil {
		return nil, fmt.Errorf("cannot set up TLS of the admin server: %w", err)
	}
	o := &AdminTLS{TLS: policy.tls, requireClientCert: h.NeedCert, own: policy}
	if clients == nil || clients.TrustStore.Path == "" && clients.ServerTrustStore.Path == "" {
		return o, nil
	}
	o.clients, err = Open(*clients, "client certificates for the admin server", events, log)
	if err != nil {
		return nil, fmt.Errorf("cannot load the client TLS key store and trust store for the admin server: %w", err)
	}
	if forClient := o.TLS.GetConfigForClient; !h.NeedCert {
		o.TLS.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			c, err := forClient(hello)
			if err == nil {
				// AdminTLS.Identities verifies the certificate later
				c.ClientAuth, c.ClientCAs, c.VerifyConnection = tls.RequestClientCert, o.clients.credentials.Current().ServerTrust.Pool(), nil
			}
			return c, err
		}
	}
	return o, nil
}

// RequiresCertificate reports whether the handshake admits only callers with a certificate that the admin server trusts.
func (o *AdminTLS) RequiresCertificate() bool { return o != nil && o.requireClientCert }

// Guard closes a connection at its next request if the certificate that its handshake has required is withdrawn. Identities
// verifies other certificates for each request.
func (o *AdminTLS) Guard(next http.HandlerFunc) http.HandlerFunc {
	if !o.requireClientCert {
		return next
	}
	return func(w http.ResponseWriter, r *http.Request) {
		if r.TLS != nil && o.isWithdrawn(r.Context(), r.TLS.PeerCertificates) {
			panic(http.ErrAbortHandler)
		}
		next(w, r)
	}
}

func (o *AdminTLS) isWithdrawn(ctx context.Context, shown []*x509.Certificate) bool {
	ctx, cancel := context.WithTimeout(ctx, httpsDetectTimeout)
	defer cancel()
	certificate := o.own.verifier.Accept(shown, nil)
	return certificate.IsWithdrawn() || revocation.Recheck(ctx, []*revocation.Accepted{certificate})
}

// Identities returns the ACL identities of an HTTPS caller's certificate, derived as on the client port. The second
// result reports whether the certificate is trusted.
func (o *AdminTLS) Identities(ctx context.Context, cs tls.ConnectionState, remote net.Addr) (ids []wire.ID, known bool) {
	switch {
	case o == nil || len(cs.PeerCertificates) == 0:
		return nil, false
	case o.clients == nil: // the handshake has already verified the certificate
		return []wire.ID{{Scheme: "x509", ID: FormatSubject(cs.PeerCertificates[0])}}, o.requireClientCert
	case o.clients.verify(ctx, cs, o.clients.credentials.Current(), remote) != nil:
		return nil, o.requireClientCert
	}
	ids, _ = o.clients.identities(cs) // the error is informational: it says why the subject is used instead of an alternative name
	return ids, true
}

// LocalClientConfig returns the TLS configuration with which a command connects to its own server's admin port. It
// presents the server's certificate, and pins that certificate instead of checking the host name.
func LocalClientConfig(h *HTTPS) (*tls.Config, error) {
	keys, err := h.KeyStore.Keys()
	if err != nil {
		return nil, err
	}
	return &tls.Config{Certificates: h.callerKeys(keys), InsecureSkipVerify: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			if !slices.ContainsFunc(keys, func(k tls.Certificate) bool { return bytes.Equal(k.Certificate[0], cs.PeerCertificates[0].Raw) }) {
				return errors.New("cannot verify the admin server: its certificate differs from the one in the key store configured in zoo.cfg")
			}
			return nil
		}}, nil
}

// PeerClientConfig is like LocalClientConfig for another member, which needs a trusted certificate for host.
func (h *HTTPS) PeerClientConfig(host string) (*tls.Config, error) {
	settings, err := PeerClientConfig(tlsstore.Stores{Key: h.KeyStore, Trust: h.TrustStore}, host)
	if err == nil {
		settings.Certificates = h.callerKeys(settings.Certificates)
	}
	return settings, err
}

// callerKeys returns the keys that a command may present to an admin server. That server verifies callers with the trust
// store for servers, so the client key store may not suit it. TLS picks the first key of a CA that the server names.
func (h *HTTPS) callerKeys(own []tls.Certificate) []tls.Certificate {
	if h.ClientKeyStore.Path != "" {
		forClients, _ := h.ClientKeyStore.Keys() // 'troupe check' reports an unreadable store, and the server's own keys may do
		own = slices.Concat(forClients, own)
	}
	return trust.SortKeysByPreference(own, x509.ExtKeyUsageClientAuth)
}

// PeerClientConfig returns the TLS configuration with which a command connects to another member, with its own server's
// stores. The member needs a trusted certificate for host.
func PeerClientConfig(s tlsstore.Stores, host string) (*tls.Config, error) {
	stores, err := s.ForDialing().Open()
	if err != nil {
		return nil, err
	}
	now := stores.Current()
	return now.Trust.ClientConfig(&tls.Config{Certificates: trust.SortKeysByPreference(now.Keys, x509.ExtKeyUsageClientAuth)}, host, nil), nil
}
