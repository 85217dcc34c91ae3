package config

import (
	"crypto/tls"
	"slices"
)

const (
	clientAuthKey = clientPrefix + "clientAuth"
	needCertKey   = "admin.needClientAuth"
)

// KeyRequiringAuth returns the key that requires all clients to authenticate, or "" if there is none. The admin server
// then requires authentication, too.
func (c *Config) KeyRequiringAuth() string {
	l, s, h := &c.Secure.Login, &c.Secure, c.Admin.HTTPS
	switch {
	case len(l.Required) > 0 && !slices.Contains(l.Required, "ip"): // requiring the ip scheme restricts nobody, since every client has an address
		if len(l.Required) == 1 && l.Required[0] == "sasl" {
			return mustSASLKey + " or " + enforceKey
		}
		return enforceKey
	case s.Only && s.ClientAuth == tls.RequireAndVerifyClientCert:
		return clientAuthKey
	case h != nil && h.NeedCert:
		return needCertKey
	}
	return ""
}

// AllowsAnonymousStatsReset reports whether unauthenticated callers may reset counters, by four-letter words and through the
// admin server.
func (c *Config) AllowsAnonymousStatsReset() bool {
	return c.FourLetterWords["srst"] && c.FourLetterWords["crst"] && c.FourLetterWords["stmk"]
}
