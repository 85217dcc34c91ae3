package keystore

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"hash"
	"unicode/utf16"
)

// These are the algorithms with which keytool and OpenSSL encrypt what is in a PKCS12 store.
var (
	oidPBES2     = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 13}
	oidPBKDF2    = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 12}
	oidTripleDES = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 1, 3} // key derived with SHA-1
	oidRC2With40 = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 1, 6} // key derived with SHA-1
)

// pbkdf2Hashes are the supported hash functions of PBKDF2.
var pbkdf2Hashes = map[string]func() hash.Hash{
	"1.2.840.113549.2.7": sha1.New, "1.2.840.113549.2.9": sha256.New, "1.2.840.113549.2.10": sha512.New384, "1.2.840.113549.2.11": sha512.New,
}

// keyLengths maps the OIDs of the AES-CBC ciphers to their key lengths in bytes.
var keyLengths = map[string]int{"2.16.840.1.101.3.4.1.2": 16, "2.16.840.1.101.3.4.1.22": 24, "2.16.840.1.101.3.4.1.42": 32}

// maxIterations bounds key derivation to about a second. keytool uses up to 100,000 iterations, OpenSSL 2,048.
const maxIterations = 1_000_000

// decrypt decrypts a password-encrypted part of a PKCS12 store with the given algorithm.
func decrypt(by pkix.AlgorithmIdentifier, data []byte, password string) ([]byte, error) {
	var block cipher.Block
	var start []byte
	var err error
	switch {
	case by.Algorithm.Equal(oidPBES2):
		block, start, err = pbes2(by.Parameters.FullBytes, password)
	case by.Algorithm.Equal(oidTripleDES), by.Algorithm.Equal(oidRC2With40):
		var p struct {
			Salt       []byte
			Iterations int
		}
		if err := decode(by.Parameters.FullBytes, &p); err != nil {
			return nil, err
		}
		if p.Iterations < 1 || p.Iterations > maxIterations {
			return nil, fmt.Errorf("the store's key derivation uses an unsupported number of iterations: %d", p.Iterations)
		}
		start = pkcs12KDF(p.Salt, password, p.Iterations, 2, 8)
		if by.Algorithm.Equal(oidRC2With40) {
			block = newRC2(pkcs12KDF(p.Salt, password, p.Iterations, 1, 5))
		} else {
			block, err = des.NewTripleDESCipher(pkcs12KDF(p.Salt, password, p.Iterations, 1, 24))
		}
	default:
		return nil, fmt.Errorf("the store is encrypted with the algorithm %s, which Troupe does not support", by.Algorithm)
	}
	if err != nil {
		return nil, err
	}
	if len(data) == 0 || len(data)%block.BlockSize() != 0 || len(start) != block.BlockSize() {
		return nil, errors.New("the encrypted data in the key store or trust store has an invalid length; the file may be damaged")
	}
	plain := make([]byte, len(data))
	cipher.NewCBCDecrypter(block, start).CryptBlocks(plain, data)
	padding := int(plain[len(plain)-1])
	if padding < 1 || padding > block.BlockSize() || !bytes.Equal(plain[len(plain)-padding:], bytes.Repeat(plain[len(plain)-1:], padding)) {
		return nil, errPassword
	}
	return plain[:len(plain)-padding], nil
}

// pbes2 returns the cipher for PBES2 (RFC 8018).
func pbes2(parameters []byte, password string) (cipher.Block, []byte, error) {
	var p struct{ Key, Cipher pkix.AlgorithmIdentifier }
	var k struct {
		Salt       []byte
		Iterations int
		Length     int                      `asn1:"optional"`
		Hash       pkix.AlgorithmIdentifier `asn1:"optional"`
	}
	var start []byte
	if err := decode(parameters, &p); err != nil {
		return nil, nil, err
	}
	if err := errors.Join(decode(p.Key.Parameters.FullBytes, &k), decode(p.Cipher.Parameters.FullBytes, &start)); err != nil {
		return nil, nil, err
	}
	by, length := pbkdf2Hashes[k.Hash.Algorithm.String()], keyLengths[p.Cipher.Algorithm.String()]
	if k.Hash.Algorithm == nil {
		by = sha1.New
	}
	if !p.Key.Algorithm.Equal(oidPBKDF2) || by == nil || length == 0 || k.Iterations < 1 || k.Iterations > maxIterations {
		return nil, nil, fmt.Errorf("the store is encrypted with unsupported settings (key derivation %s, hash %s, cipher %s)",
			p.Key.Algorithm, k.Hash.Algorithm, p.Cipher.Algorithm)
	}
	key, err := pbkdf2.Key(by, password, k.Salt, k.Iterations, length)
	if err != nil {
		return nil, nil, err
	}
	block, err := aes.NewCipher(key)
	return block, start, err
}

// pkcs12KDF derives a key (purpose 1) or an IV (purpose 2) with SHA-1, by RFC 7292, appendix B.2.
func pkcs12KDF(salt []byte, password string, iterations int, purpose byte, length int) (key []byte) {
	const v = 64 // block size of SHA-1
	var text []byte
	for _, c := range append(utf16.Encode([]rune(password)), 0) {
		text = append(text, byte(c>>8), byte(c))
	}
	mixed := append(repeatToMultiple(salt, v), repeatToMultiple(text, v)...)
	for {
		a := sha1.Sum(append(bytes.Repeat([]byte{purpose}, v), mixed...))
		for range iterations - 1 {
			a = sha1.Sum(a[:])
		}
		key = append(key, a[:]...)
		if len(key) >= length {
			return key[:length]
		}
		b := repeatToMultiple(a[:], v)
		for i := 0; i < len(mixed); i += v { // add b + 1 to each block, as the RFC specifies
			carry := 1
			for j := v - 1; j >= 0; j-- {
				carry += int(mixed[i+j]) + int(b[j])
				mixed[i+j] = byte(carry)
				carry >>= 8
			}
		}
	}
}

// repeatToMultiple repeats b until its length is a multiple of size.
func repeatToMultiple(b []byte, size int) (filled []byte) {
	if len(b) == 0 {
		return nil
	}
	for n := (len(b) + size - 1) / size * size; len(filled) < n; {
		filled = append(filled, b[:min(len(b), n-len(filled))]...)
	}
	return filled
}
