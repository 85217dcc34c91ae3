package keystore

import (
	"bytes"
	"testing"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"

	"troupe/actors/security/certtest"
)

func TestReadCACertificates_NamesJKSEntryWithEmptyChain(t *testing.T) {
	store, password := jks.New(), []byte(certtest.Password)
	if err := store.SetPrivateKeyEntry("own", jks.PrivateKeyEntry{PrivateKey: []byte("key")}, password); err != nil {
		t.Fatal(err)
	}
	var data bytes.Buffer
	if err := store.Store(&data, password); err != nil {
		t.Fatal(err)
	}
	const want = `the key store entry "own" has no certificate`
	if _, err := ReadCACertificates(data.Bytes(), certtest.Password); err == nil || err.Error() != want {
		t.Errorf("error = %v, want %q", err, want)
	}
}
