package tlsserver

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"

	"troupe/actors/internal/security/revocation"
)

// Alerts of TLS that say why a certificate is refused (RFC 8446, section 6).
const (
	alertBadCertificate = 42
	alertRevoked        = 44
	alertExpired        = 45
	alertUnknownCA      = 48
)

// alertFor returns the alert that tells a client why its certificate is refused.
func alertFor(err error) byte {
	invalid, _ := errors.AsType[x509.CertificateInvalidError](err)
	_, unknown := errors.AsType[x509.UnknownAuthorityError](err)
	switch {
	case errors.Is(err, revocation.ErrRevoked):
		return alertRevoked
	case invalid.Cert != nil && invalid.Reason == x509.Expired:
		return alertExpired
	case unknown:
		return alertUnknownCA
	}
	return alertBadCertificate
}

// rejectionAlert replaces the TLS alert for a rejected client certificate with a specific one. crypto/tls always sends "bad
// certificate" when a callback rejects, and its own verification rejects certificates that Java accepts.
//
// In TLS 1.2 the alert is plaintext. In TLS 1.3 it is the first record under the server's traffic secret, which refusal
// learns by acting as the KeyLogWriter.
type rejectionAlert struct {
	secret []byte
	record []byte // the TLS record to send instead of the generic alert; nil sends the generic one
}

// Write implements io.Writer for tls.Config.KeyLogWriter. A line has a label, the client's random number and a secret.
func (r *rejectionAlert) Write(line []byte) (int, error) {
	words := bytes.Fields(line)
	if len(words) != 3 || string(words[0]) != "SERVER_TRAFFIC_SECRET_0" {
		return len(line), nil
	}
	r.secret = make([]byte, hex.DecodedLen(len(words[2])))
	_, err := hex.Decode(r.secret, words[2])
	return len(line), err
}

const (
	recordAlert       = 21
	recordApplication = 23
	levelFatal        = 2
)

// prepare builds the alert for a verification error.
func (r *rejectionAlert) prepare(err error, cs tls.ConnectionState) {
	alert := alertFor(err)
	switch {
	case cs.DidResume: // keep the generic alert: in a resumed session, it may not be the first encrypted record
	case cs.Version == tls.VersionTLS12:
		r.record = []byte{recordAlert, 3, 3, 0, 2, levelFatal, alert}
	case cs.CipherSuite == tls.TLS_AES_128_GCM_SHA256: // the suite that crypto/tls prefers
		r.record = encryptAlert(r.secret, alert)
	}
}

// substitute returns the prepared specific alert if b is crypto/tls's generic one, which it recognizes by its length.
// Otherwise it returns b.
func (r *rejectionAlert) substitute(b []byte) []byte {
	if r == nil || len(b) != len(r.record) {
		return b
	}
	return r.record
}

// encryptAlert encrypts a fatal alert as the first TLS 1.3 record under a TLS_AES_128_GCM_SHA256 traffic secret (RFC 8446,
// section 5.2). It returns nil on failure.
func encryptAlert(secret []byte, alert byte) []byte {
	derive := func(label string, length int) []byte {
		label = "tls13 " + label
		key, err := hkdf.Expand(sha256.New, secret, string([]byte{0, byte(length), byte(len(label))})+label+"\x00", length)
		if err != nil {
			return nil
		}
		return key
	}
	block, err := aes.NewCipher(derive("key", 16))
	if err != nil {
		return nil
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil
	}
	content := []byte{levelFatal, alert, recordAlert}
	head := []byte{recordApplication, 3, 3, 0, byte(len(content) + aead.Overhead())}
	return aead.Seal(head, derive("iv", aead.NonceSize()), content, head)
}
