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
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/actors/security/trust"
	"troupe/actors/state"
	"troupe/actors/sys/background"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// storeTimeout keeps key stores on a hung mount from blocking a probe.
const storeTimeout = 2 * time.Second

// ErrCertificateDates means that a server is running, but that clients reject its certificate.
var ErrCertificateDates = errors.New("its only client port needs TLS, and clients reject its certificate")

// CertificateWarning says that some clients may reject the certificate that a server presents.
type CertificateWarning struct {
	Text        string
	certificate *x509.Certificate
}

// Repeats reports whether a warning of the server's health is about the same certificate. Health reports have only text.
func (w *CertificateWarning) Repeats(healthWarning string) bool {
	return w != nil && strings.Contains(healthWarning, strconv.Quote(w.certificate.Subject.String())) &&
		strings.Contains(healthWarning, w.certificate.NotAfter.UTC().Format(time.RFC3339))
}

// ModeForClients is like ServerMode, but also fails with ErrCertificateDates if a server without a plaintext port presents a
// certificate that has expired, or is not valid yet. A restart does not cure that, so liveness probes must use Ping.
//
// A self-signed certificate gives only a warning: clients must trust that very certificate, and Java then ignores its dates.
func ModeForClients(ctx context.Context, cfg *config.Config) (mode state.Role, warning *CertificateWarning, err error) {
	r, err := ProbeForClients(ctx, cfg)
	return r.Mode, r.Certificate, err
}

// ProbeForClients is ModeForClients with all results.
func ProbeForClients(ctx context.Context, cfg *config.Config) (r ProbeResult, err error) {
	r, err = probeMode(ctx, cfg)
	if err == nil && cfg.Secure.Only {
		r.Certificate, err = checkCertificateDates(ctx, cfg)
	}
	return r, err
}

func checkCertificateDates(ctx context.Context, cfg *config.Config) (warning *CertificateWarning, err error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	// The server logs and counts a handshake that ends early, so a healthy one is spared it.
	stored := readStoredCertificates(cfg)
	if !slices.ContainsFunc(stored.own, isOutOfDate) && !reportsExpiry(ctx, cfg) {
		return nil, nil
	}
	// Clients need the leaf and its issuer. They may find their own way from there, as with an expired cross-signed root.
	chain := presentedChain(ctx, cfg)
	i := slices.IndexFunc(chain[:min(len(chain), 2)], isOutOfDate)
	if i < 0 {
		return nil, nil
	}
	// As in Java, the dates of a certificate that is itself trusted do not count.
	if _, err := trust.New(stored.trusted).VerifyChains(chain, x509.ExtKeyUsageAny); err == nil {
		return nil, nil
	}
	c := chain[i]
	isSelfSigned := bytes.Equal(c.RawIssuer, c.RawSubject)
	if isRoot := i > 0 && isSelfSigned; isRoot {
		return nil, nil
	}
	problem := "expired at " + c.NotAfter.UTC().Format(time.RFC3339)
	if time.Now().Before(c.NotBefore) {
		problem = "is not valid before " + c.NotBefore.UTC().Format(time.RFC3339)
	}
	const remedy = "renew it, and run 'troupe reload'"
	if isSelfSigned {
		text := fmt.Sprintf("the self-signed certificate %q %s, so clients other than Java's may reject it; %s", c.Subject, problem, remedy)
		return &CertificateWarning{Text: text, certificate: c}, nil
	}
	return nil, fmt.Errorf("%w: the certificate %q %s; %s", ErrCertificateDates, c.Subject, problem, remedy)
}

func isOutOfDate(c *x509.Certificate) bool {
	now := time.Now()
	return now.Before(c.NotBefore) || now.After(c.NotAfter)
}

// storedCertificates are those on disk, which the server may not have loaded yet.
type storedCertificates struct{ own, trusted []*x509.Certificate }

// readStoredCertificates leaves out the stores that this user cannot read now. The server goes on with those that it has loaded.
func readStoredCertificates(cfg *config.Config) storedCertificates {
	var found storedCertificates
	read := background.NewTask(func() {
		stores := cfg.Secure.Stores()
		keys, _ := stores.Key.Keys()
		for _, key := range keys {
			found.own = append(found.own, key.Leaf)
		}
		found.trusted, _ = stores.Trust.CACertificates()
	})
	if !read.Run(storeTimeout) {
		return storedCertificates{}
	}
	return found
}

// reportsExpiry reports whether the server says that any of its loaded certificates, of whichever port, has expired.
func reportsExpiry(ctx context.Context, cfg *config.Config) bool {
	admin, err := new(remote.Identity).LocalAdminClient(ctx, cfg)
	if err != nil {
		return false
	}
	defer admin.Close()
	var mntr struct {
		Expiry int64 `json:"certificate_expiry_seconds"`
	}
	err = getJSON(ctx, admin, "mntr", &mntr)
	return err == nil && mntr.Expiry > 0 && mntr.Expiry <= time.Now().Unix()
}

// presentedChain returns the certificates that the TLS port presents, leaf first, or nil. The server presents them before it
// asks for the client's.
func presentedChain(ctx context.Context, cfg *config.Config) (chain []*x509.Certificate) {
	dialer := tls.Dialer{Config: &tls.Config{
		CipherSuites:       trust.ClientSuites(),
		InsecureSkipVerify: true, // nothing is sent
		VerifyConnection: func(conn tls.ConnectionState) error {
			chain = conn.PeerCertificates
			return nil
		},
	}}
	host, port := ClientAddress(cfg)
	if conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port))); err == nil {
		_ = conn.Close() // opened only for the handshake
	}
	return chain
}
