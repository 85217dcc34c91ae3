package keystore

import (
	"testing"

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
