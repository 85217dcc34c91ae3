package revocation

import (
	"crypto/x509"
	"testing"
	"time"

	"golang.org/x/crypto/ocsp"

	"troupe/actors/security/certtest"
	"troupe/actors/security/trust"
)

func certificatesOf(all ...*certtest.Identity) (list []*x509.Certificate) {
	for _, one := range all {
		list = append(list, one.Certificate)
	}
	return list
}

func TestAccepted_IsWithdrawnOnlyWithoutAPathToTheTrustStore(t *testing.T) {
	root, other := certtest.NewCA(t, "root"), certtest.NewCA(t, "other")
	expired := func(name string, isCA, sha1 bool) certtest.Template {
		w := certtest.NamedTemplate(name)
		w.NotBefore = time.Now().Add(-2 * time.Hour)
		w.Expiry = time.Now().Add(-time.Hour)
		w.IsCA = isCA
		w.SHA1 = sha1
		return w
	}
	issuer := root.Issue(t, expired("issuer", true, false))
	leaf, old := issuer.Issue(t, expired("leaf", false, false)), root.Issue(t, expired("old", false, true))
	type ids = []*certtest.Identity
	for name, c := range map[string]struct {
		shown, trusted ids
		want           bool
	}{
		"an expired chain":                 {shown: ids{leaf, issuer}, trusted: ids{other, root}},
		"an expired chain with SHA-1":      {shown: ids{old}, trusted: ids{root}},
		"the issuer replaces the root":     {shown: ids{leaf, issuer}, trusted: ids{issuer}},
		"the leaf replaces the root":       {shown: ids{leaf, issuer}, trusted: ids{leaf}},
		"the root is removed":              {shown: ids{leaf, issuer}, trusted: ids{other}, want: true},
		"a root of the same name":          {shown: ids{leaf, issuer}, trusted: ids{certtest.NewCA(t, "root")}, want: true},
		"the issuer is no longer supplied": {shown: ids{leaf}, trusted: ids{root}, want: true},
		"a trusted CA is merely shown":     {shown: ids{leaf, issuer, other}, trusted: ids{other}, want: true},
	} {
		anchors := trust.New(certificatesOf(root, issuer))
		v := &Verifier{Anchors: func() *trust.Anchors { return anchors }, Use: x509.ExtKeyUsageClientAuth}
		a := v.Accept(certificatesOf(c.shown...), anchors)
		before := a.IsWithdrawn()
		anchors = trust.New(certificatesOf(c.trusted...))
		if after := a.IsWithdrawn(); before || after != c.want {
			t.Errorf("%s: withdrawn = %t before the reload and %t after it, want false and %t", name, before, after, c.want)
		}
	}
}

func TestRecheck_WithdrawsOnlyWhatIsKnownToBeRevoked(t *testing.T) {
	for name, c := range map[string]struct {
		change func(r *responder, issuer *certtest.Identity)
		want   bool
	}{
		"nothing changes":       {change: func(*responder, *certtest.Identity) {}},
		"everything is down":    {change: func(r *responder, _ *certtest.Identity) { r.away, r.crl = true, nil }},
		"the status is lost":    {change: func(r *responder, _ *certtest.Identity) { r.status, r.crl = ocsp.Unknown, nil }},
		"the responder says so": {change: func(r *responder, _ *certtest.Identity) { r.status = ocsp.Revoked }, want: true},
		"only the CRL says so":  {change: func(r *responder, issuer *certtest.Identity) { r.away, r.crl = true, r.ca.CRL(t, r.until, issuer) }, want: true},
	} {
		r := respond(t)
		template := certtest.NamedTemplate("issuer")
		template.IsCA = true
		template.OCSP = []string{r.URL + "/ocsp"}
		template.CRL = []string{r.URL + "/crl"}
		issuer := r.ca.Issue(t, template)
		leaf := issuer.Issue(t, certtest.NamedTemplate("leaf")) // its own status is unknown
		anchors := trust.New(certificatesOf(r.ca))
		v := &Verifier{Anchors: func() *trust.Anchors { return anchors }, Use: x509.ExtKeyUsageClientAuth, Checker: New(Methods{CRL: true, OCSP: true})}
		all := []*Accepted{v.Accept(certificatesOf(leaf, issuer), anchors)}
		before := Recheck(t.Context(), all)
		r.mu.Lock()
		c.change(r, issuer)
		r.mu.Unlock()
		cached := Recheck(t.Context(), all)
		ExpireCachedResults(all)
		if found := Recheck(t.Context(), all); before || cached || found != c.want || all[0].IsWithdrawn() != c.want {
			t.Errorf("%s: revoked = %t before, %t from the cache, and then %t; want false, false and %t", name, before, cached, found, c.want)
		}
	}
}
