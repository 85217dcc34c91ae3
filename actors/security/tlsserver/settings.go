package tlsserver

import (
	"crypto/tls"
	"regexp"
	"time"

	"troupe/actors/security/tlsstore"
)

// Settings configure TLS and certificate authentication on the client port.
type Settings struct {
	KeyStore, TrustStore tlsstore.Store
	// ClientKeyStore and ServerTrustStore are optional stores for one role: see tlsstore.Stores.
	ClientKeyStore, ServerTrustStore tlsstore.Store
	Reload                           bool // read the stores again when their files have changed
	// ClientAuth says whether clients have to send a certificate.
	ClientAuth tls.ClientAuthType
	// Protocols are the oldest and the newest version of TLS that are allowed; 0 for the default.
	Protocols [2]uint16
	// Suites are the cipher suites that are allowed; nil for all that are safe.
	Suites []uint16
	// ClientNames enables hostname verification of client certificates: a certificate must match the client's IP
	// address or, with ReverseLookup, a reverse DNS name that resolves back to that address.
	ClientNames, ReverseLookup bool
	// DetectTimeout is how long a client may be silent before its TLS handshake.
	DetectTimeout time.Duration
	// Handshakes is the largest number of TLS handshakes at one time.
	Handshakes int
	SuperUser  string // the owner of the certificate with this identity has all permissions; "" for none
	// CurrentSuperUser returns SuperUser as of the last reload; nil without reloads.
	CurrentSuperUser func() string
	// AltName selects the subject alternative name that identifies a client. If it is nil, the certificate's subject
	// does.
	AltName *AltName
}

// Stores returns the key stores and trust stores.
func (s *Settings) Stores() tlsstore.Stores {
	return tlsstore.Stores{Key: s.KeyStore, Trust: s.TrustStore, ClientKey: s.ClientKeyStore, ServerTrust: s.ServerTrustStore}
}

// PortStores returns the stores that the port needs. It dials nobody, so it needs no ClientKeyStore.
func (s *Settings) PortStores() tlsstore.Stores {
	return tlsstore.Stores{Key: s.KeyStore, Trust: s.TrustStore, ServerTrust: s.ServerTrustStore}
}

func (s *Settings) superUser() string {
	if s.CurrentSuperUser != nil {
		return s.CurrentSuperUser()
	}
	return s.SuperUser
}

// HTTPS has the TLS settings of the admin server. As in Apache ZooKeeper, it uses the quorum key and trust stores.
type HTTPS struct {
	Only                 bool // plain HTTP requests are rejected
	NeedCert             bool // clients have to show a certificate that the trust store knows
	KeyStore, TrustStore tlsstore.Store
	// ClientKeyStore optionally has the certificate with which commands call an admin server.
	ClientKeyStore tlsstore.Store
	Reload         bool // read the stores again when their files have changed
	// Protocols has the lowest and the highest accepted TLS version. The zero value accepts TLS 1.2 and 1.3.
	Protocols [2]uint16
}

// AltName selects the subject alternative name that identifies a client in ACLs.
type AltName struct {
	Kind int // the X.509 tag of the name's type
	// Match must match exactly one alternative name of the type Kind. Extract is then applied to that name, and its
	// capture group number Group is the identity; group 0 is the whole match.
	Match, Extract *regexp.Regexp
	Group          int
}
