package keystore

import (
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/youmark/pkcs8"

	"encoding/pem"

	"troupe/actors/security/certtest"
)

// TestKeys_ReadsKeytoolAndOpenSSLStores reads key stores that were written by keytool and by OpenSSL.
func TestKeys_ReadsKeytoolAndOpenSSLStores(t *testing.T) {
	for _, name := range []string{"keytool-rsa.jks", "keytool-ec.p12", "openssl.p12", "openssl.pem"} {
		keys, err := ReadKeys(read(t, name), certtest.Password)
		if err != nil || len(keys) != 1 || len(keys[0].Certificate) != 2 || keys[0].Leaf.Subject.CommonName != "zk1.example" {
			t.Errorf("%s: got %d keys, error %v; want one key for zk1.example with a chain of 2", name, len(keys), err)
		}
	}
	for _, name := range []string{"keytool-trust.jks", "keytool-trust.p12", "openssl-trust.pem"} {
		list, err := ReadCACertificates(read(t, name), certtest.Password)
		if err != nil || len(list) != 1 || list[0].Subject.CommonName != "Test CA" {
			t.Errorf("%s: CAs = %v (%v), want Test CA", name, list, err)
		}
	}
}

func read(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// TestErrors_NameTheCauseWithoutThePassword: each error says what is wrong, and none shows a password.
func TestErrors_NameTheCauseWithoutThePassword(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	id := ca.Issue(t, certtest.NamedTemplate("zk1"))
	locked, err := pkcs8.MarshalPrivateKey(id.Key, []byte(certtest.Password), nil)
	if err != nil {
		t.Fatal(err)
	}
	encrypted := slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: locked}), id.CertificatePEM())
	if keys, err := ReadKeys(encrypted, certtest.Password); err != nil || len(keys) != 1 {
		t.Errorf("ReadKeys with an encrypted key = %v, %v; want one key", keys, err)
	}
	old := "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: DES-EDE3-CBC,1\n\nAAAA\n-----END RSA PRIVATE KEY-----\n"
	for _, c := range []struct {
		name     string
		data     []byte
		password string
		want     string
	}{
		{"JKS", id.JKS(t), "hunter2", "the password is wrong"},
		{"JKS without password", id.JKS(t), "", "the password is wrong"},
		{"PKCS12", id.PKCS12(t), "hunter2", "the password is wrong"},
		{"PEM", encrypted, "hunter2", "the password is wrong"},
		{"PEM without password", encrypted, "", "encrypted, and no password is configured"},
		{"old PEM", []byte(old), "hunter2", "openssl pkcs8 -topk8"},
		{"text", []byte("hello"), "hunter2", "neither JKS, PKCS12 nor PEM"},
		{"empty", nil, "hunter2", "neither JKS, PKCS12 nor PEM"},
		{"a key alone", id.KeyPEM(t), "hunter2", "no certificate for its private key"},
		{"another's certificate", slices.Concat(id.KeyPEM(t), ca.CertificatePEM()), "hunter2", "no certificate for its private key"},
		{"a certificate alone", id.CertificatePEM(), "hunter2", "no private key"},
		{"a trust store", ca.TrustJKS(t), certtest.Password, "no private key"},
		{"cut PKCS12", id.PKCS12(t)[:300], certtest.Password, "PKCS12"},
		{"cut JKS", id.JKS(t)[:300], certtest.Password, "damaged"},
	} {
		if _, err := ReadKeys(c.data, c.password); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: error = %v, want %q and no password", c.name, err, c.want)
		}
	}
	if list, err := ReadCACertificates(id.KeyPEM(t), certtest.Password); err == nil {
		t.Errorf("ReadCACertificates of a bare private key = %v, want an error", list)
	}
}

// TestAuthorities_TrustsCertificatesOfPrivateKeyEntriesLikeJava: keytool writes keys and trusted certificates into one
// store. As in Java, its keys' own certificates are trusted, too, and the others of their chains are not.
func TestAuthorities_TrustsCertificatesOfPrivateKeyEntriesLikeJava(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	id := ca.Issue(t, certtest.NamedTemplate("zk1"))
	for _, c := range []struct {
		name          string
		data          []byte
		keys, trusted string
	}{
		{"a key in a JKS", id.JKS(t), "zk1", "zk1"},
		{"a key in a PKCS12", id.PKCS12(t), "zk1", "zk1"},
		{"keytool-mixed.p12", nil, "zk1", "client zk1"},
		{"keytool-mixed-old.p12", nil, "zk1", "client zk1"},
		{"keytool-keys.p12", nil, "zk1 zk2", "zk1 zk2"},
	} {
		if c.data == nil {
			c.data = read(t, c.name)
		}
		keys, err := ReadKeys(c.data, certtest.Password)
		var names []string
		for _, k := range keys {
			names = append(names, k.Leaf.Subject.CommonName)
		}
		slices.Sort(names)
		if got := strings.Join(names, " "); err != nil || got != c.keys {
			t.Errorf("%s: keys = %s, %v; want %s", c.name, got, err, c.keys)
		}
		list, err := ReadCACertificates(c.data, certtest.Password)
		names = nil
		for _, a := range list {
			names = append(names, a.Subject.CommonName)
		}
		slices.Sort(names)
		if got := strings.Join(names, " "); err != nil || got != c.trusted {
			t.Errorf("%s trusts %s, error %v; want %s", c.name, got, err, c.trusted)
		}
		if _, err := ReadCACertificates(c.data, "hunter2"); err == nil || !strings.Contains(err.Error(), "the password is wrong") {
			t.Errorf("%s with a wrong password: error = %v, want \"the password is wrong\"", c.name, err)
		}
	}
}

// TestKeys_SortsCertificatesIntoChainOrder: the certificates are put in the order of the chain.
func TestKeys_SortsCertificatesIntoChainOrder(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	id := ca.Issue(t, certtest.NamedTemplate("zk1"))
	keys, err := ReadKeys(slices.Concat(ca.CertificatePEM(), id.CertificatePEM(), id.KeyPEM(t)), "")
	if err != nil || len(keys) != 1 || len(keys[0].Certificate) != 2 {
		t.Fatalf("keys = %v (%v), want one with two certificates", keys, err)
	}
	if leaf, err := x509.ParseCertificate(keys[0].Certificate[0]); err != nil || leaf.Subject.CommonName != "zk1" {
		t.Errorf("leaf = %v (%v), want zk1", leaf, err)
	}
}

func FuzzKeys(f *testing.F) {
	for _, name := range []string{"keytool-rsa.jks", "keytool-ec.p12", "keytool-mixed.p12", "keytool-mixed-old.p12", "openssl.pem"} {
		data, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		keys, keysErr := ReadKeys(data, certtest.Password)
		if keysErr == nil && len(keys) == 0 {
			t.Error("ReadKeys returned neither keys nor an error")
		}
		list, listErr := ReadCACertificates(data, certtest.Password)
		if listErr == nil && len(list) == 0 {
			t.Error("ReadCACertificates returned neither certificates nor an error")
		}
		if bug, found := errors.AsType[runtime.Error](errors.Join(keysErr, listErr)); found {
			t.Errorf("a parser has panicked: %v", bug)
		}
	})
}
