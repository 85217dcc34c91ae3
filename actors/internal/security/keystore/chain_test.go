package keystore

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
)

// A key's chain keeps an intermediate CA that is signed with SHA-1, or the peer could not build a chain to its root.
func TestKeys_KeepsSHA1IntermediateInChain(t *testing.T) {
	middle, own := certtest.NamedTemplate("middle"), certtest.NamedTemplate("own")
	middle.IsCA, own.SHA1 = true, true
	keys, err := ReadKeys(certtest.NewCA(t, "root").Issue(t, middle).Issue(t, own).PKCS12(t), certtest.Password)
	if err != nil {
		t.Fatal(err)
	}
	if n := len(keys[0].Certificate); n != 2 {
		t.Errorf("%d certificates are shown, want the key's and its issuer's", n)
	}
}

func TestKeys_ChainHasOnlyTheRealIssuer(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	own := ca.Issue(t, certtest.NamedTemplate("own"))
	keys, err := ReadKeys(slices.Concat(certtest.NewCA(t, "ca").CertificatePEM(), own.PEM(t), ca.CertificatePEM()), "")
	require.NoError(t, err)
	if chain := keys[0].Certificate; len(chain) != 2 || !bytes.Equal(chain[1], ca.Certificate.Raw) {
		t.Errorf("the chain has %d certificates, want two, without the other CA of the same name", len(chain))
	}
}

func TestKeys_ChainOfCrossSignedCAsEnds(t *testing.T) {
	a, b := certtest.NewCA(t, "a"), certtest.NewCA(t, "b")
	data := a.KeyPEM(t)
	for subject, issuer := range map[*certtest.Identity]*certtest.Identity{a: b, b: a} {
		der, err := x509.CreateCertificate(rand.Reader, subject.Certificate, issuer.Certificate, subject.Certificate.PublicKey, issuer.Key)
		require.NoError(t, err)
		data = append(data, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	keys, err := ReadKeys(data, "")
	require.NoError(t, err)
	if n := len(keys[0].Certificate); n > 3 {
		t.Errorf("the chain has %d certificates, want it to end after one round", n)
	}
}
