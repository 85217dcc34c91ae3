package keystore

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"testing"

	"troupe/actors/actortest/require"
)

// A running server reloads its stores, so a damaged one must not cause a panic.
func TestDecrypt_RefusesDamagedContent(t *testing.T) {
	algorithm := func(id asn1.ObjectIdentifier, parameters any) pkix.AlgorithmIdentifier {
		der, err := asn1.Marshal(parameters)
		require.NoError(t, err)
		return pkix.AlgorithmIdentifier{Algorithm: id, Parameters: asn1.RawValue{FullBytes: der}}
	}
	type derivation struct {
		Salt       []byte
		Iterations int
		Hash       pkix.AlgorithmIdentifier `asn1:"optional"`
	}
	aes := func(key derivation, ivLength int) pkix.AlgorithmIdentifier {
		aes128 := asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 1, 2}
		return algorithm(oidPBES2, []pkix.AlgorithmIdentifier{algorithm(oidPBKDF2, key), algorithm(aes128, make([]byte, ivLength))})
	}
	for what, by := range map[string]pkix.AlgorithmIdentifier{
		"AES":             aes(derivation{Iterations: 1}, 16),
		"a short IV":      aes(derivation{Iterations: 1}, 8),
		"an unknown hash": aes(derivation{Iterations: 1, Hash: algorithm(oidData, 0)}, 16),
		"endless PBKDF2":  aes(derivation{Iterations: 1 << 30}, 16),
		"3DES":            algorithm(oidTripleDES, derivation{Iterations: 1}),
		"endless 3DES":    algorithm(oidTripleDES, derivation{Iterations: 1 << 30}),
	} {
		for _, length := range []int{0, 15, 16} {
			if plain, err := decrypt(by, make([]byte, length), "password"); err == nil {
				t.Errorf("%s, %d zero bytes: got %x, want an error", what, length, plain)
			}
		}
	}
}
