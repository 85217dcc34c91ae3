package tlsstore

import (
	"crypto/x509"
	"encoding/pem"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/security/certtest"
)

const aSecret = "0123456789abcdef-a-secret"

// utf16 returns an ASCII text in UTF-16, little-endian.
func utf16(ascii string) string { return strings.Join(strings.Split(ascii, ""), "\x00") + "\x00" }

func TestReadSecret_IgnoresEncodingAndLineEnds(t *testing.T) {
	for _, c := range []struct{ name, data, want string }{
		{"plain", aSecret, aSecret},
		{"a line", aSecret + "\n", aSecret},
		{"a blank and Windows' line ends", " " + aSecret + " \r\n\r\n", aSecret},
		{"a mark", "\ufeff" + aSecret + "\n", aSecret},
		{"UTF-16", "\xff\xfe" + utf16(aSecret+"\r\n"), aSecret},
		{"random bytes", "\x01\x00\xff\xfe\x00\x1f \n", "\x01\x00\xff\xfe\x00\x1f "},
		{"bytes that look like a mark", "\xff\xfe\x01\xd8\x00\x00", "\xff\xfe\x01\xd8\x00\x00"},
		{"a password in ISO 8859-1", "gr\xfc\xdfe\n", "gr\xfc\xdfe"},
	} {
		path := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(path, []byte(c.data), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadSecret(path); got != c.want || err != nil {
			t.Errorf("%s: ReadSecret = %q, %v; want %q", c.name, got, err, c.want)
		}
	}
}

func TestReadPEM_NormalizesEncodingAndIndentation(t *testing.T) {
	plain := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte("some bytes that are no certificate, and more than one line of them")}))
	for name, data := range map[string]string{
		"plain":             plain,
		"a mark":            "\ufeff" + plain,
		"UTF-16":            "\xff\xfe" + utf16(plain),
		"old line ends":     strings.ReplaceAll(plain, "\n", "\r"),
		"indented":          "tls:\n    " + strings.ReplaceAll(plain, "\n", " \n    "),
		"behind other text": "issuer=\xfc\r\n" + strings.ReplaceAll(plain, "\n", "\r\n"),
	} {
		path := filepath.Join(t.TempDir(), "store.pem")
		if err := os.WriteFile(path, []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := ReadPEM(path)
		if err != nil {
			t.Fatal(err)
		}
		if block, _ := pem.Decode(got); block == nil || string(pem.EncodeToMemory(block)) != plain {
			t.Errorf("%s: got %q, want the decrypted PEM block", name, got)
		}
	}
}

// TestStore_ReadsAndReloadsKubernetesSecretDirectory: the files of a Kubernetes secret are a key store and a trust
// store, and new ones are noticed.
func TestStore_ReadsAndReloadsKubernetesSecretDirectory(t *testing.T) {
	dir, authority := t.TempDir(), certtest.NewCA(t, "CA")
	renew := func(name string) {
		one := authority.Issue(t, certtest.NamedTemplate(name))
		certtest.Write(t, dir, map[string][]byte{"tls.key": one.KeyPEM(t), "tls.crt": one.CertificatePEM(), "ca.crt": authority.CertificatePEM()})
	}
	renew("first")
	c, err := Open(Store{Path: dir}, Store{Path: dir})
	if err != nil {
		t.Fatal(err)
	}
	c.Register("clients", true, func(err error) {
		if err != nil {
			t.Error(err)
		}
	})
	for _, name := range []string{"first", "the second"} {
		renew(name)
		c.Reload()
		now := c.Current()
		leaf, err := x509.ParseCertificate(now.Keys[0].Certificate[0])
		if err != nil || leaf.Subject.CommonName != name || now.Trust == nil {
			t.Errorf("the certificate is for %q, want %q: %v", leaf.Subject.CommonName, name, err)
		}
	}
}

// Fixing a file's permissions changes neither its size nor its modification time. Root can read any file, so the test
// plants the error of the refused reload.
func TestReload_RetriesStoreAfterItsPermissionsAreFixed(t *testing.T) {
	for name, automatic := range map[string]bool{"on request": false, "automatically": true} {
		dir, authority, inUse := t.TempDir(), certtest.NewCA(t, "CA"), new(InUse)
		renew := func(subject string) {
			one := authority.Issue(t, certtest.NamedTemplate(subject))
			certtest.Write(t, dir, map[string][]byte{"tls.key": one.KeyPEM(t), "tls.crt": one.CertificatePEM()})
		}
		renew("old")
		c, err := Open(Store{Path: dir, InUse: inUse}, Store{})
		if err != nil {
			t.Fatal(err)
		}
		var reported []error
		c.Register("clients", automatic, func(err error) { reported = append(reported, err) })
		renew("new")
		c.states = c.stores.fileStates()
		c.loaded.Store(&loadedState{c.loaded.Load().KeyMaterial, fs.ErrPermission})
		if automatic {
			c.refresher.Run(hungAfter)
		} else {
			inUse.Reload()
		}
		all, refused := inUse.LoadedCertificates()
		if got := all[0].Subject.CommonName; got != "new" || refused != nil || len(reported) != 1 || reported[0] != nil {
			t.Errorf("%s: got certificate %q, error %v, reports %v; want the new certificate and one reported success", name, got, refused, reported)
		}
	}
}
