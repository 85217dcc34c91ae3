package config

import (
	"crypto/tls"
	"slices"

	"troupe/cluster/membership"
)

const (
	clientAuthKey = clientPrefix + "clientAuth"
	needCertKey   = "admin.needClientAuth"
)

// KeyRequiringAuth returns the key that requires all clients to authenticate, or "" if there is none. The admin server
// then requires authentication, too.
func (c *Config) KeyRequiringAuth() string {
	l, h := &c.Secure.Login, c.Admin.HTTPS
	switch {
	case len(l.Required) > 0 && !slices.Contains(l.Required, "ip"): // requiring the ip scheme restricts nobody, since every client has an address
		if len(l.Required) == 1 && l.Required[0] == "sasl" {
			return mustSASLKey + " or " + enforceKey
		}
		return enforceKey
	case c.RequiresClientCertificate():
		return clientAuthKey
	case h != nil && h.NeedCert:
		return needCertKey
	}
	return ""
}

func (c *Config) clientsMustAuthenticate() bool {
	key := c.KeyRequiringAuth()
	return key != "" && key != needCertKey
}

// HasUsers reports whether the configuration names a user of any kind.
func (c *Config) HasUsers() bool {
	return len(c.SuperUserSchemes()) > 0 || c.Secure.Login.SASL() || c.Secure.TLSEnabled()
}

// RequiresClientCertificate reports whether no client can connect without a certificate.
func (c *Config) RequiresClientCertificate() bool {
	return c.Secure.Only && c.Secure.ClientAuth == tls.RequireAndVerifyClientCert
}

// ExposesAdminPort reports whether other machines can reach the admin server.
func (c *Config) ExposesAdminPort() bool {
	return c.Admin.Enabled && !membership.IsLoopback(c.Admin.Address)
}

// AdminPortSkipsCertificates reports whether other machines need a certificate for the client port, but reach the admin
// server without one.
func (c *Config) AdminPortSkipsCertificates() bool {
	s, h := &c.Secure, c.Admin.HTTPS
	plaintextIsLocal := s.Only || s.Port != 0 && membership.IsLoopback(c.ClientAddress)
	clientsNeedOne := plaintextIsLocal && s.ClientAuth == tls.RequireAndVerifyClientCert
	callersNeedOne := h != nil && h.Only && h.NeedCert
	return c.ExposesAdminPort() && clientsNeedOne && !callersNeedOne && !c.Admin.ProbesOnly
}
