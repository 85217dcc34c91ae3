// Package security is the layer that authenticates clients and peers.
//
// It reads certificates, keys, Kerberos tickets and passwords in the formats of ZooKeeper and Java, and provides TLS
// connections and the identities that ACLs refer to. Authentication schemes are in package authn, and SASL mechanisms
// in package sasl. The parsers of key stores and the checks of revocation are in actors/internal/security.
package security
