package revocation

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"golang.org/x/crypto/ocsp"

	"troupe/actors/security/certtest"
)

func TestOCSPResponse_MustBeCurrentAndHaveAValidSigner(t *testing.T) {
	now := time.Now()
	past, future := now.Add(-time.Hour), now.Add(time.Hour)
	ca := certtest.NewCA(t, "ca").Certificate
	delegate := func(from, to time.Time) *x509.Certificate {
		return &x509.Certificate{NotBefore: from, NotAfter: to, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageOCSPSigning}}
	}
	for what, c := range map[string]struct {
		response ocsp.Response
		want     string
	}{
		"signed by the CA":       {response: ocsp.Response{ThisUpdate: now, Certificate: ca}},
		"signed by a delegate":   {response: ocsp.Response{ThisUpdate: now, Certificate: delegate(past, future)}},
		"an expired delegate":    {response: ocsp.Response{ThisUpdate: now, Certificate: delegate(past, past)}, want: "signer's certificate"},
		"a future delegate":      {response: ocsp.Response{ThisUpdate: now, Certificate: delegate(future, future)}, want: "signer's certificate"},
		"old, without an expiry": {response: ocsp.Response{ThisUpdate: past}, want: "not current"},
		"of the future":          {response: ocsp.Response{ThisUpdate: future}, want: "not current"},
	} {
		_, err := checkOCSPResponse(&c.response, ca, now)
		expect(t, what, err, c.want)
	}
}

func TestCheck_OCSPRefusalIsNotOverruled(t *testing.T) {
	r := respond(t)
	r.status = ocsp.Revoked
	expect(t, "not in the CRL yet", r.check(Methods{OCSP: true}, r.client()), "revoked")
	expect(t, "no responder", r.check(Methods{OCSP: true}, r.ca.Issue(t, certtest.NamedTemplate("client"))), "names no OCSP responder")
	expect(t, "checks are off", r.check(Methods{}, r.ca), "")
}

func TestCheck_RefusesWhenTheServerSendsNoCRL(t *testing.T) {
	r := respond(t)
	for status, want := range map[int]string{http.StatusNotModified: "cannot be determined", http.StatusFound: "too many HTTP redirects"} {
		server := httptest.NewServer(http.RedirectHandler("/", status))
		expect(t, http.StatusText(status), r.check(Methods{CRL: true}, r.ca.Issue(t, certtest.Template{CRL: []string{server.URL}})), want)
		server.Close()
	}
}

func TestScope_CoversACAOnlyIfItSaysSo(t *testing.T) {
	ca := &x509.Certificate{IsCA: true}
	var relative crlScope
	relative.Point.Relative = pkix.Name{CommonName: "part 1"}.ToRDNSequence()
	expect(t, "all certificates", new(crlScope).covers(ca), "")
	expect(t, "issuers", (&crlScope{Issuers: true}).covers(ca), "")
	expect(t, "users", (&crlScope{Users: true}).covers(ca), "other certificates")
	expect(t, "a relative name", relative.covers(ca), "not supported")
}

func TestCache_IsBoundedAndServesNothingThatHasExpired(t *testing.T) {
	c := newCache[int](2)
	for want, key := range []string{"a", "a", "b", "c"} {
		got, _, err := c.get(t.Context(), key, func(int) (int, time.Time, error) { return want, time.Now(), nil })
		if got != want || err != nil || len(c.entries) > 2 {
			t.Errorf("get(%s) = %d, %v, with %d entries; want %d, with at most 2", key, got, err, len(c.entries), want)
		}
	}
}

func TestScope_ThatCannotBeDecodedCoversNothing(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	for _, scope := range [][]byte{{0x30}, {0x30, 0, 0}} {
		crl, err := x509.CreateRevocationList(nil, &x509.RevocationList{Number: big.NewInt(1),
			ExtraExtensions: []pkix.Extension{{Id: scopeExtension, Value: scope}}}, ca.Certificate, ca.Key)
		expect(t, "create", err, "")
		_, err = parse(crl, ca.Certificate)
		expect(t, "parse", err, "cannot be decoded")
	}
}

func TestCheck_StaleResponseSufficesWithoutACRL(t *testing.T) {
	r := respond(t)
	chains := [][]*x509.Certificate{{r.ca.Issue(t, certtest.Template{OCSP: []string{r.URL + "/ocsp"}}).Certificate, r.ca.Certificate}}
	c := New(Methods{OCSP: true})
	expect(t, "the responder answers", c.CheckAnyChain(t.Context(), chains), "")
	r.Close()
	c.ocspCache.now = func() time.Time { return time.Now().Add(cacheTTL) }
	expect(t, "the responder is down", c.CheckAnyChain(t.Context(), chains), "")
}
