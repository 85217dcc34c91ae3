package tlsstore

import (
	"crypto/x509"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/security/certtest"
)

func TestReloadCheck_HoldsBackEveryUserOfTheKeyStore(t *testing.T) {
	dir, authority, inUse := t.TempDir(), certtest.NewCA(t, "CA"), new(InUse)
	renew := func(subject string) {
		one := authority.Issue(t, certtest.NamedTemplate(subject))
		certtest.Write(t, dir, map[string][]byte{"tls.key": one.KeyPEM(t), "tls.crt": one.CertificatePEM()})
	}
	subjectOf := func(c *Credentials) string { return string(c.Current().Keys[0].Certificate[0]) }
	rejected := "second subject"
	renew("first")
	var users []*Credentials
	for _, what := range []string{"clients", "peers"} {
		c, err := Open(Store{Path: dir, InUse: inUse}, Store{})
		if err != nil {
			t.Fatal(err)
		}
		if what == "peers" {
			c.CheckReloads(func(next *Credentials) error {
				if strings.Contains(subjectOf(next), rejected) {
					return errors.New("not trusted")
				}
				return nil
			})
		}
		c.Register(what, false, func(error) {})
		users = append(users, c)
	}
	want := func(when, subject string, refusal bool) {
		t.Helper()
		all, refused := inUse.LoadedCertificates()
		if len(all) != 1 || all[0].Subject.CommonName != subject || (refused != nil) != refusal {
			t.Fatalf("%s: %d certificates in use, the first for %q, error %v; want only %q", when, len(all), all[0].Subject.CommonName, refused, subject)
		}
	}

	renew("second subject")
	inUse.Reload()
	want("after a rejection", "first", true)

	rejected = "nothing"
	for _, c := range users {
		c.lastReadAt = time.Time{}
		c.refresher.Run(hungAfter)
	}
	want("once the check passes, with the same files", "second subject", false)

	rejected = "subject"
	renew("a much longer third subject")
	inUse.Reload()
	want("if the check also fails for the certificate in use", "a much longer third subject", false)
}

func TestReloadCheck_LetsExpiredCertificatesBeReplaced(t *testing.T) {
	oldCA, newCA := certtest.NewCA(t, "old CA"), certtest.NewCA(t, "new CA")
	past := certtest.NamedTemplate("server")
	past.NotBefore = time.Now().Add(-2 * time.Hour)
	past.Expiry = time.Now().Add(-time.Hour)
	expired := oldCA.Issue(t, past).PEM(t)
	renewed := newCA.Issue(t, certtest.NamedTemplate("server")).PEM(t)
	onlyOld, onlyNew := oldCA.CertificatePEM(), newCA.CertificatePEM()
	both := slices.Concat(onlyOld, onlyNew)
	onlyPeer := certtest.SelfSigned(t, certtest.NamedTemplate("peer")).CertificatePEM()
	type step struct {
		key, trust []byte
		refused    bool
	}
	for name, steps := range map[string][]step{
		"the manual's order":          {{expired, onlyOld, false}, {expired, both, false}, {renewed, both, false}, {renewed, onlyNew, false}},
		"the certificate first":       {{expired, onlyOld, false}, {renewed, onlyOld, true}, {renewed, both, false}},
		"the old CA is dropped first": {{expired, onlyOld, false}, {expired, onlyNew, false}, {renewed, onlyNew, false}},
		"only the peers are trusted":  {{expired, onlyPeer, false}, {newCA.Issue(t, past).PEM(t), onlyPeer, true}, {renewed, onlyPeer, false}},
	} {
		dir, inUse := t.TempDir(), new(InUse)
		install := func(s step) { certtest.Write(t, dir, map[string][]byte{"key.pem": s.key, "ca.pem": s.trust}) }
		install(steps[0])
		c, err := Open(Store{Path: filepath.Join(dir, "key.pem"), InUse: inUse}, Store{Path: filepath.Join(dir, "ca.pem")})
		if err != nil {
			t.Fatal(err)
		}
		c.CheckReloads(func(next *Credentials) error {
			leaf, err := x509.ParseCertificate(next.Current().Keys[0].Certificate[0])
			if err == nil {
				_, err = next.Current().Trust.VerifyChains([]*x509.Certificate{leaf}, x509.ExtKeyUsageAny)
			}
			return err
		})
		c.Register("peers", false, func(error) {})
		for i, s := range steps[1:] {
			install(s)
			c.states = nil // a file may keep its size and, within a clock tick, its time
			inUse.Reload()
			if _, refused := inUse.LoadedCertificates(); (refused != nil) != s.refused {
				t.Errorf("%s, step %d: error %v, want a refusal: %t", name, i+1, refused, s.refused)
			}
		}
	}
}
