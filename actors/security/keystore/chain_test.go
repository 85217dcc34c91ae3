package keystore

import (
	"testing"

	"troupe/actors/security/certtest"
)

// Without the intermediate, the peer could not build a chain to its CA.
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
