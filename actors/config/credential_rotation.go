package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"troupe/actors/security/sasl"
	"troupe/actors/security/sasl/kerberos"
	"troupe/actors/security/tlsstore"
)

// Rotation holds the settings for rotating credentials without a restart.
type Rotation struct {
	// AcceptedSecrets are quorum secrets that peers may use besides QuorumSecret.
	AcceptedSecrets []Secret
	// CredentialFiles are the files besides the zoo.cfg that reloadable credentials come from.
	CredentialFiles []string

	live *liveCredentials // the current credentials; nil unless the Config comes from Reloadable
}

// liveCredentials holds the current credentials. All copies of a reloadable Config share it, so that they all see a reload.
type liveCredentials struct {
	current      atomic.Pointer[Config] // replaced as a whole, and only if credentials change
	certificates tlsstore.InUse
	keytab       atomic.Pointer[openedKeytab] // for the Kerberos settings of current
}

type openedKeytab struct {
	service *kerberos.Service
	err     error
}

func (c *Config) openKeytab() *openedKeytab {
	opened := new(openedKeytab)
	if k := c.Secure.Login.Kerberos; k != nil {
		opened.service, opened.err = kerberos.Open(k.KeyTab, k.Principal, k.Names)
	}
	return opened
}

// KerberosService returns the service that accepts Kerberos tickets, or nil without Kerberos. A reloadable configuration
// has read the keytab beforehand, so that an authentication after a reload opens no file.
func (c *Config) KerberosService() (*kerberos.Service, error) {
	if c.live == nil {
		opened := c.openKeytab()
		return opened.service, opened.err
	}
	opened := c.live.keytab.Load()
	return opened.service, opened.err
}

// Reloadable returns a copy of the configuration whose credentials ReloadCredentials can replace.
func (c *Config) Reloadable() *Config {
	r, l := *c, new(liveCredentials)
	r.live = l
	l.current.Store(new(r))
	l.keytab.Store(c.openKeytab())
	r.Secure.KeyStore.InUse = &l.certificates
	r.Secure.CurrentSuperUser = func() string { return l.current.Load().Secure.SuperUser }
	if c.QuorumTLS != nil {
		r.QuorumTLS = new(*c.QuorumTLS)
		r.QuorumTLS.KeyStore.InUse = &l.certificates
	}
	if c.FollowTLS != nil {
		r.FollowTLS = new(*c.FollowTLS)
		r.FollowTLS.KeyStore.InUse = &l.certificates
	}
	if c.Admin.HTTPS != nil {
		r.Admin.HTTPS = new(*c.Admin.HTTPS)
		r.Admin.HTTPS.KeyStore.InUse = &l.certificates
	}
	if c.Exporter.HTTPS != nil {
		r.Exporter.HTTPS = new(*c.Exporter.HTTPS)
		r.Exporter.HTTPS.KeyStore.InUse = &l.certificates
	}
	return &r
}

// WithCurrentCredentials returns the configuration with the most recently reloaded credentials. Call it for every
// password or secret check, instead of keeping the result. It returns the same pointer until the credentials change.
func (c *Config) WithCurrentCredentials() *Config {
	if c.live == nil {
		return c
	}
	return c.live.current.Load()
}

// LoadedCertificates returns the certificates that the server has loaded, nil unless the configuration is reloadable.
func (c *Config) LoadedCertificates() *tlsstore.InUse {
	if c.live == nil {
		return nil
	}
	return &c.live.certificates
}

// MemoizePerCredentials returns a function that memoizes build(c.WithCurrentCredentials()). It calls build again only
// after the credentials have changed. Callers wait for build, which must therefore not access files after a reload.
func MemoizePerCredentials[T any](c *Config, build func(*Config) T) func() T {
	var mu sync.Mutex
	var from *Config
	var built T
	return func() T {
		mu.Lock()
		defer mu.Unlock()
		if now := c.WithCurrentCredentials(); now != from {
			from, built = now, build(now)
		}
		return built
	}
}

// ReloadCredentials replaces the current credentials with those of next, and returns the names of those that changed. c
// must come from Reloadable, and only one goroutine may call this method.
func (c *Config) ReloadCredentials(next *Config) (changed []string) {
	now := *c.WithCurrentCredentials()
	changed = now.UpdateCredentials(next)
	if len(changed) > 0 {
		c.live.keytab.Store(now.openKeytab())
		c.live.current.Store(&now)
	}
	return changed
}

// UpdateCredentials copies the reloadable credentials from next, and returns the names of those that changed. It never
// enables or disables SASL, grants or the quorum secret, nor changes the SASL mechanism, because log records and open ports
// depend on these.
func (c *Config) UpdateCredentials(next *Config) (changed []string) {
	l, n := &c.Secure.Login, &next.Secure.Login
	group := func(name string, differ ...bool) {
		if slices.Contains(differ, true) {
			changed = append(changed, name)
		}
	}
	if l.Users != nil && n.Users != nil {
		group("SASL users", assignIfChanged(&l.Users, n.Users), assignIfChanged(&l.OldPasswords, n.OldPasswords))
	}
	if l.Kerberos != nil && n.Kerberos != nil {
		k := *l.Kerberos
		group("Kerberos key", assignIfChanged(&k.KeyTab, n.Kerberos.KeyTab), assignIfChanged(&k.Principal, n.Kerberos.Principal))
		l.Kerberos = &k
	}
	group("super users", assignIfChanged(&c.SuperDigest, next.SuperDigest), assignIfChanged(&l.OldSuperDigest, n.OldSuperDigest),
		assignIfChanged(&l.SuperUsers, n.SuperUsers),
		assignIfChanged(&c.Secure.SuperUser, next.Secure.SuperUser))
	if c.Grants != nil && next.Grants != nil {
		group("grants", !slices.Equal(c.Grants.All(), next.Grants.All()))
		c.Grants = next.Grants
	}
	if len(c.QuorumSecret) > 0 && len(next.QuorumSecret) > 0 {
		group("quorum secret", assignIfChanged(&c.QuorumSecret, next.QuorumSecret))
		group("accepted quorum secrets", assignIfChanged(&c.AcceptedSecrets, next.AcceptedSecrets))
	}
	if c.FollowLogin.User != "" && next.FollowLogin.User != "" {
		group("SASL user for the old ensemble", assignIfChanged(&c.FollowLogin, next.FollowLogin))
	}
	c.CredentialFiles = next.CredentialFiles
	return changed
}

// assignIfChanged assigns value to *field, and reports whether the field had a different value before.
func assignIfChanged[T any](field *T, value T) bool {
	changed := !reflect.DeepEqual(*field, value)
	*field = value
	return changed
}

// IsCredentialKey reports whether a zoo.cfg key holds a credential that can be reloaded without a restart.
func IsCredentialKey(key string) bool {
	return strings.HasPrefix(key, "superUser") || slices.Contains([]string{superDigestKey, oldSuperDigestKey, superPassKey, jaasKey, sectionKey,
		"X509AuthenticationProvider.superUser", "quorumSecret", "quorumSecretFile", acceptFileKey, grantsKey}, key)
}

// Passwords returns the passwords that a SASL user may authenticate with, none for an unknown user.
func (l *Login) Passwords(user string) []sasl.Password {
	password, known := l.Users[user]
	if !known {
		return nil
	}
	if old, rotating := l.OldPasswords[user]; rotating {
		return []sasl.Password{password, old}
	}
	return []sasl.Password{password}
}

// QuorumSecrets returns the secrets that peers may use. The first is the one that this server uses.
func (c *Config) QuorumSecrets() (all [][]byte) {
	if len(c.QuorumSecret) == 0 {
		return nil
	}
	for _, s := range append([]Secret{c.QuorumSecret}, c.AcceptedSecrets...) {
		all = append(all, s)
	}
	return all
}

const (
	acceptFileKey     = "quorumSecretAcceptFile"
	oldSuperDigestKey = "DigestAuthenticationProvider.oldSuperDigest"
	// maxAcceptedSecrets is the maximum number of additional quorum secrets. It bounds the duration of a reload, since key
	// derivation is deliberately slow.
	maxAcceptedSecrets = 8
)

// readAcceptedSecrets reads the additional quorum secrets in quorumSecretAcceptFile, one per line. The whole content
// also counts as a secret, so that a copy of any quorumSecretFile works, even a binary or multi-line one.
func (p *parser) readAcceptedSecrets() {
	e, ok := p.entries[acceptFileKey]
	if !ok || p.rejected[e.name] {
		return
	}
	p.cfg.CredentialFiles = append(p.cfg.CredentialFiles, e.value)
	whole, err := tlsstore.ReadSecret(e.value)
	switch {
	case err != nil:
		p.invalidValue(e, err.Error())
		return
	case len(p.secrets) == 0:
		p.warn(e, "this key has no effect without quorumSecretFile")
		return
	case onlyComments(whole):
		return
	case len(whole) < minSecretBytes:
		p.invalidValue(e, fmt.Sprintf("a secret in the file has %d bytes; want %d or more", len(whole), minSecretBytes))
		return
	}
	p.warnIfWorldReadable(e, e.value)
	p.cfg.AcceptedSecrets = []Secret{Secret(whole)}
	for line := range strings.Lines(whole) {
		line = trim(strings.TrimRight(line, "\r\n"))
		if len(line) >= minSecretBytes && line != whole && !strings.HasPrefix(line, "#") {
			p.cfg.AcceptedSecrets = append(p.cfg.AcceptedSecrets, Secret(line))
		}
	}
	if len(p.cfg.AcceptedSecrets) == 1 && strings.HasPrefix(whole, "#") { // may be a secret that begins with #, or one that was commented out
		p.warn(e, "the file's content is accepted as a secret, although it begins with #: to accept no additional secret, empty the file")
	}
	if len(p.cfg.AcceptedSecrets) > maxAcceptedSecrets+1 {
		p.invalidValue(e, fmt.Sprintf("the file has more than %d secrets", maxAcceptedSecrets))
	}
}

// onlyComments reports whether every line of a text is blank or a comment. A comment needs a space after its #, because
// a generated secret may begin with that character.
func onlyComments(text string) bool {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
			return false
		}
	}
	return true
}
