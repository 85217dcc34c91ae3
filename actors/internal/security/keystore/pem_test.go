package keystore

import (
	"encoding/pem"
	"slices"
	"testing"

	"troupe/actors/security/certtest"
)

// TestAuthorities_ReadsOpenSSLTrustedCertificate reads what 'openssl x509 -trustout -addtrust serverAuth' writes.
func TestAuthorities_ReadsOpenSSLTrustedCertificate(t *testing.T) {
	ca := certtest.NewCA(t, "ca")
	serverAuth := []byte{0x30, 12, 0x30, 10, 6, 8, 0x2b, 6, 1, 5, 5, 7, 3, 1}
	data := pem.EncodeToMemory(&pem.Block{Type: "TRUSTED CERTIFICATE", Bytes: slices.Concat(ca.Certificate.Raw, serverAuth)})
	if list, err := ReadCACertificates(data, ""); err != nil || len(list) != 1 || !list[0].Equal(ca.Certificate) {
		t.Errorf("certificates = %v (%v), want the CA", list, err)
	}
}

// TestAuthorities_AcceptsNegativeSerialNumber reads a certificate with a negative serial number, which some old
// authorities have given.
func TestAuthorities_AcceptsNegativeSerialNumber(t *testing.T) {
	const text = `-----BEGIN CERTIFICATE-----
MIIBEDCBtgIB+zAKBggqhkjOPQQDAjATMREwDwYDVQQDDAhuZWdhdGl2ZTAgFw0y
NjEyMjIwNDU4MDdaGA8yMTI2MTEyODA0NTgwN1owEzERMA8GA1UEAwwIbmVnYXRp
dmUwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARxibBLNeVqxm9lXLmCTn4PAT/6
2D5SU876XCDVR/g88ofp3n0P24MieRykLLyUetjM/KC4jYL19Jjhk1Z1v0nQMAoG
CCqGSM49BAMCA0kAMEYCIQD+CGxM3ExaigDXQywXf+yoi4SZLugRT1Q2Hd4CF9B7
2QIhANFKPDNC7cXWJwVNKJ3mys0viuGNN5/U3mLts/BIGTTs
-----END CERTIFICATE-----
`
	if list, err := ReadCACertificates([]byte(text), ""); err != nil || len(list) != 1 || list[0].SerialNumber.Sign() > 0 {
		t.Errorf("certificates = %v (%v), want one with a negative serial number", list, err)
	}
}
