package revocation

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ocsp"

	"troupe/actors/security/certtest"
)

// responder is a CA's OCSP responder and CRL server.
type responder struct {
	*httptest.Server
	t  *testing.T
	ca *certtest.Identity

	mu     sync.Mutex
	signer *certtest.Identity // signs the OCSP responses
	status int                // the status in OCSP responses
	until  time.Time
	crl    []byte
	away   bool         // the OCSP responder does not answer
	asked  atomic.Int32 // number of OCSP requests
	read   atomic.Int32 // number of CRL downloads
}

// respond starts a responder.
func respond(t *testing.T) *responder {
	t.Helper()
	r := &responder{t: t, ca: certtest.NewCA(t, "ca"), until: time.Now().Add(time.Hour)}
	r.signer = r.ca
	r.crl = r.ca.CRL(t, r.until)
	r.Server = httptest.NewServer(r)
	t.Cleanup(r.Close)
	return r
}

// ServeHTTP implements http.Handler.
func (r *responder) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if q.URL.Path != "/ocsp" {
		r.read.Add(1)
		_, _ = w.Write(r.crl)
		return
	}
	r.asked.Add(1)
	if r.away {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	body, _ := io.ReadAll(q.Body)
	question, err := ocsp.ParseRequest(body)
	if err != nil {
		r.t.Error(err)
		return
	}
	template := ocsp.Response{Status: r.status, SerialNumber: question.SerialNumber, ThisUpdate: r.until.Add(-2 * time.Hour), NextUpdate: r.until,
		RevokedAt: r.until.Add(-2 * time.Hour)}
	if r.signer != r.ca {
		template.Certificate = r.signer.Certificate
	}
	answer, err := ocsp.CreateResponse(r.ca.Certificate, r.signer.Certificate, template, r.signer.Key)
	if err != nil {
		r.t.Error(err)
	}
	_, _ = w.Write(answer)
}

// client issues a certificate that names the responder.
func (r *responder) client() *certtest.Identity {
	w := certtest.NamedTemplate("client")
	w.OCSP, w.CRL = []string{r.URL + "/ocsp"}, []string{r.URL + "/crl"}
	return r.ca.Issue(r.t, w)
}

func (r *responder) check(m Methods, c *certtest.Identity) error {
	return New(m).CheckAnyChain(r.t.Context(), [][]*x509.Certificate{{c.Certificate, r.ca.Certificate}})
}

// expect checks that the error contains the wanted text or, if that text is empty, that the error is nil.
func expect(t *testing.T, what string, err error, want string) {
	t.Helper()
	if err == nil && want == "" || err != nil && want != "" && strings.Contains(err.Error(), want) {
		return
	}
	t.Errorf("%s: got %v, want %q", what, err, want)
}

func TestCheck_RejectsCertificateInCRL(t *testing.T) {
	r := respond(t)
	good, bad := r.client(), r.client()
	r.crl = r.ca.CRL(t, r.until, bad)
	both := Methods{CRL: true}
	expect(t, "a good certificate", r.check(both, good), "")
	expect(t, "a revoked one", r.check(both, bad), "revoked")
	expect(t, "one without an address", r.check(both, r.ca.Issue(t, certtest.NamedTemplate("client"))), "no HTTP CRL distribution point")
	for what, c := range map[string]struct {
		crl  []byte
		want string
	}{
		"an old list":              {r.ca.CRL(t, time.Now().Add(-time.Hour)), "has expired"},
		"a list of another signer": {certtest.NewCA(t, "ca").CRL(t, r.until), "not signed by"},
		"a list of the future":     {r.ca.CRL(t, time.Now().Add(48*time.Hour)), "not valid yet"},
		"half a list":              {r.crl[:len(r.crl)/2], "cannot be determined"},
		"a page":                   {[]byte("<html>"), "cannot be determined"},
		"too much":                 {make([]byte, maxCRL+1), "more than"},
		"nothing":                  {nil, "cannot be determined"},
	} {
		r.crl = c.crl
		expect(t, what, r.check(both, good), c.want)
	}
	r.Close()
	expect(t, "no server", r.check(both, good), "cannot be determined")
	if n := r.asked.Load(); n > 0 {
		t.Errorf("%d OCSP requests although OCSP is disabled, want 0", n)
	}
}

func TestCheck_RejectsCertificateRevokedByOCSP(t *testing.T) {
	r := respond(t)
	c := r.client()
	r.crl = []byte("damaged")
	both := Methods{OCSP: true}
	expect(t, "a good certificate", r.check(both, c), "")
	r.status = ocsp.Revoked
	expect(t, "a revoked one", r.check(both, c), "revoked")
	r.status = ocsp.Unknown
	expect(t, "one that is not known", r.check(both, c), "does not know")
	r.crl = r.ca.CRL(t, r.until)
	expect(t, "one that is not known, and a list", r.check(both, c), "")
	r.crl = r.ca.CRL(t, r.until, c)
	expect(t, "one that is not known, and a list that has it", r.check(both, c), "revoked")

	r.status, r.crl = ocsp.Good, nil
	r.signer = r.client() // signed by a certificate of the CA that is not authorized for OCSP
	expect(t, "an answer by another client", r.check(both, c), "signer is not authorized")
	r.signer, r.until = r.ca, time.Now().Add(-time.Hour)
	expect(t, "an old answer", r.check(both, c), "not current")
}

// Intermediate CAs are checked for revocation, too.
func TestCheck_RejectsRevokedIntermediate(t *testing.T) {
	r := respond(t)
	between, leaf := r.client(), r.client()
	r.crl = r.ca.CRL(t, r.until, between)
	chain := []*x509.Certificate{leaf.Certificate, between.Certificate, r.ca.Certificate}
	c := New(Methods{CRL: true})
	if err := c.check(t.Context(), chain[1:]); !errors.Is(err, ErrRevoked) {
		t.Errorf("check = %v, want ErrRevoked", err)
	}
	if err := c.CheckAnyChain(t.Context(), [][]*x509.Certificate{chain[1:], {leaf.Certificate, r.ca.Certificate}}); err != nil {
		t.Errorf("CheckAnyChain with one unrevoked chain = %v, want nil", err)
	}
}

// Concurrent lookups cause one request. While the CRL server is down, the cached CRL is used until it expires.
func TestCache_CoalescesLookupsAndServesStale(t *testing.T) {
	r := respond(t)
	client := r.client()
	chains := [][]*x509.Certificate{{client.Certificate, r.ca.Certificate}}
	c := New(Methods{CRL: true})
	now := time.Now()
	var late atomic.Int64
	c.crlCache.now = func() time.Time { return now.Add(time.Duration(late.Load())) }
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			if err := c.CheckAnyChain(t.Context(), chains); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if n := r.read.Load(); n != 1 {
		t.Errorf("the CRL was downloaded %d times, want 1", n)
	}
	r.mu.Lock()
	r.crl = r.ca.CRL(t, r.until, client)
	r.mu.Unlock()
	late.Store(int64(cacheTTL))
	expect(t, "it has been revoked meanwhile", c.CheckAnyChain(t.Context(), chains), "revoked")
	r.Close()
	late.Add(int64(cacheTTL))
	expect(t, "the server does not answer", c.CheckAnyChain(t.Context(), chains), "revoked")
	late.Add(int64(2 * time.Hour))
	expect(t, "the last list is out of date", c.CheckAnyChain(t.Context(), chains), "cannot be determined")
}

// While the OCSP responder is down, its last response is used until it expires, unless the CRL lists the certificate.
func TestCheck_UsesStaleResponseWhileResponderIsDown(t *testing.T) {
	r := respond(t)
	good, bad := r.client(), r.client()
	c := New(Methods{OCSP: true})
	now := time.Now()
	late := time.Duration(0)
	c.ocspCache.now = func() time.Time { return now.Add(late) }
	c.crlCache.now = c.ocspCache.now
	check := func(of *certtest.Identity) error {
		return c.CheckAnyChain(t.Context(), [][]*x509.Certificate{{of.Certificate, r.ca.Certificate}})
	}
	expect(t, "a good certificate", check(good), "")
	expect(t, "another", check(bad), "")
	r.away, r.crl, late = true, r.ca.CRL(t, r.until, bad), cacheTTL
	expect(t, "good by the last answer", check(good), "")
	expect(t, "revoked since", check(bad), "revoked")
	r.Close()
	late += cacheTTL
	expect(t, "neither server answers", check(good), "")
	expect(t, "the last list has it", check(bad), "revoked")
	late += 2 * time.Hour
	expect(t, "the last answer is out of date", check(good), "cannot be determined")
}

// TestCheck_UnknownStatusFallsBackToCRL: the OCSP status "unknown" replaces an earlier "good". As in Java, the CRL then
// decides, and without a CRL the certificate is refused.
func TestCheck_UnknownStatusFallsBackToCRL(t *testing.T) {
	r := respond(t)
	client := r.client()
	c := New(Methods{OCSP: true})
	now := time.Now()
	late := time.Duration(0)
	c.ocspCache.now = func() time.Time { return now.Add(late) }
	c.crlCache.now = c.ocspCache.now
	check := func() error {
		return c.CheckAnyChain(t.Context(), [][]*x509.Certificate{{client.Certificate, r.ca.Certificate}})
	}
	expect(t, "known", check(), "")
	crl := r.crl
	r.status, r.crl, late = ocsp.Unknown, nil, cacheTTL
	expect(t, "not known any more, and no list", check(), r.URL+`/ocsp answers "unknown"`)
	r.away, late = true, late+cacheTTL
	expect(t, "the responder is away since", check(), `answers "unknown"`)
	r.crl, late = crl, late+cacheTTL
	expect(t, "a list without it", check(), "")
}

// TestCheck_HungCRLServerEndsWithContext: if a CRL server does not answer, the check returns when its context ends.
func TestCheck_HungCRLServerEndsWithContext(t *testing.T) {
	r := respond(t)
	r.mu.Lock()
	defer r.mu.Unlock()
	late, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	err := New(Methods{CRL: true}).CheckAnyChain(late, [][]*x509.Certificate{{r.client().Certificate, r.ca.Certificate}})
	expect(t, "silence", err, "no answer in time")
}

// TestScope_CRLForOtherCertificatesIsIgnored: a CRL whose scope does not cover the certificate is not used.
func TestScope_CRLForOtherCertificatesIsIgnored(t *testing.T) {
	r := respond(t)
	client := r.client()
	name := asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: []byte(client.Certificate.CRLDistributionPoints[0])}
	other := asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: []byte(r.URL + "/other")}
	for what, c := range map[string]struct {
		scope    crlScope
		critical asn1.ObjectIdentifier
		want     string
	}{
		"its own part":      {scope: named(name)},
		"another part":      {scope: named(other), want: "distribution point does not match"},
		"users":             {scope: crlScope{Users: true}},
		"issuers":           {scope: crlScope{Issuers: true}, want: "other certificates"},
		"attributes":        {scope: crlScope{Attributes: true}, want: "other certificates"},
		"a DNS name":        {scope: named(asn1.RawValue{Class: name.Class, Tag: 2, Bytes: name.Bytes}), want: "does not match"},
		"another class":     {scope: named(asn1.RawValue{Class: asn1.ClassPrivate, Tag: name.Tag, Bytes: name.Bytes}), want: "does not match"},
		"indirect":          {scope: crlScope{Indirect: true}, want: "supported"},
		"changes only":      {critical: asn1.ObjectIdentifier{2, 5, 29, 27}, want: "supported"},
		"some reasons only": {scope: crlScope{Reasons: asn1.BitString{Bytes: []byte{0x40}, BitLength: 2}}, want: "supported"},
	} {
		extension := pkix.Extension{Id: scopeExtension, Critical: true}
		var err error
		extension.Value, err = asn1.Marshal(c.scope)
		if err != nil {
			t.Fatal(err)
		}
		if c.critical != nil {
			extension.Id = c.critical
		}
		r.crl, err = x509.CreateRevocationList(nil, &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: time.Now(), NextUpdate: r.until,
			ExtraExtensions: []pkix.Extension{extension}}, r.ca.Certificate, r.ca.Key)
		if err != nil {
			t.Fatal(err)
		}
		expect(t, what, r.check(Methods{CRL: true}, client), c.want)
	}
}

func named(n asn1.RawValue) (s crlScope) {
	s.Point.Names = []asn1.RawValue{n}
	return s
}
