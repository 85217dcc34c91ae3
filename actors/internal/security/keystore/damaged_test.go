package keystore

import (
	"bytes"
	"crypto"
	"encoding/pem"
	"testing"

	"github.com/youmark/pkcs8"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
)

// A running server reloads its stores, so a damaged one must not cause a panic.
func TestKeys_SurvivesAnyDamagedByteOfAnEncryptedPEMKey(t *testing.T) {
	id := certtest.SelfSigned(t, certtest.NamedTemplate("zk1"))
	der, err := pkcs8.MarshalPrivateKey(id.Key, []byte(certtest.Password),
		&pkcs8.Opts{Cipher: pkcs8.AES256CBC, KDFOpts: pkcs8.PBKDF2Opts{SaltSize: 8, IterationCount: 1, HMACHash: crypto.SHA256}})
	require.NoError(t, err)
	for i := range der {
		damaged := bytes.Clone(der)
		damaged[i]--
		data := append(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: damaged}), id.CertificatePEM()...)
		if keys, err := ReadKeys(data, certtest.Password); err == nil && len(keys) != 1 {
			t.Errorf("byte %d: got %d keys, want the key or an error", i, len(keys))
		}
	}
}

// Without the check of the MAC, whoever can write the file could add a CA without knowing the password.
func TestAuthorities_RefusesAPKCS12StoreWithAWrongMAC(t *testing.T) {
	data := certtest.NewCA(t, "ca").TrustPKCS12(t)
	data[len(data)-6]++ // in the MAC's salt, which only its iteration count follows
	if list, err := ReadCACertificates(data, certtest.Password); !IsPasswordError(err) {
		t.Errorf("got %d certificates and %v, want a password error", len(list), err)
	}
}
