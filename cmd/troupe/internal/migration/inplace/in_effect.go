package inplace

import (
	"context"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cluster/membership"
)

// ZooKeeper silently ignores a key that its release does not know, and a value that it does not expect. Troupe would
// enforce both, and so would lock out clients that work today. This file leaves out what has no effect on the running server.

// requiredAuthKeys make clients authenticate. Vendors have backported them, so the server is asked, and not its version.
var requiredAuthKeys = []string{"sessionRequireClientSASLAuth", "enforce.auth.enabled", "enforce.auth.schemes"}

// onlyTrueKeys restrict or rename clients. ZooKeeper takes the value yes for false.
var onlyTrueKeys = []string{"sessionRequireClientSASLAuth", "enforce.auth.enabled", "enforceQuota", "fips-mode",
	"kerberos.removeHostFromPrincipal", "kerberos.removeRealmFromPrincipal"}

// unknownTo has the releases that lack a key which restricts clients or opens a port. A final dot marks a prefix.
var unknownTo = map[string][]string{
	"maxCnxns":                             {"3.4.", "3.5."},
	"metricsProvider.":                     {"3.4.", "3.5."},
	"enforceQuota":                         {"3.4.", "3.5.", "3.6."},
	"DigestAuthenticationProvider.enabled": {"3.4.", "3.5.", "3.6."},
}

// without returns a copy in which some settings have no effect.
func (all settings) without(names ...string) settings {
	all = slices.Clone(all)
	for i, s := range all {
		if slices.Contains(names, s.Name) {
			all[i].Support = config.Ignored
		}
	}
	return all
}

// dropIgnoredValues leaves out the switches that only Troupe would find turned on.
func (p *plan) dropIgnoredValues() {
	for _, key := range onlyTrueKeys {
		if value := p.old.settings.value(key); strings.EqualFold(value, "yes") {
			p.old.settings = p.old.settings.without(key)
			p.warnf("ZooKeeper ignores %s=%s, so it is left out: to have it enforced, add %[1]s=true to %[3]s after the cutover", key, value, p.file.path)
		}
	}
	const schemesKey, switchKey = "enforce.auth.schemes", "enforce.auth.enabled"
	if old := p.old.settings; old.value(schemesKey) != "" && old.value(switchKey) == "" && !old.isOn("sessionRequireClientSASLAuth") {
		p.old.settings = old.without(schemesKey)
		p.warnf("ZooKeeper ignores %s without %s=true, so it is left out, and no client has to authenticate", schemesKey, switchKey)
	}
}

// dropUnknownKeys leaves out the keys that are newer than the running release.
func (p *plan) dropUnknownKeys() {
	isRunning := func(release string) bool { return strings.HasPrefix(p.answer.Version, release) }
	for _, s := range p.old.settings {
		prefix := s.Name[:strings.Index(s.Name, ".")+1]
		if s.Support != config.Ignored && slices.ContainsFunc(slices.Concat(unknownTo[s.Name], unknownTo[prefix]), isRunning) {
			p.old.settings = p.old.settings.without(s.Name)
			p.warnf("ZooKeeper %s ignores %s, so it is left out", p.answer.Version, s.Name)
		}
	}
}

// dropUnenforcedAuth leaves out the required authentication if ZooKeeper admits a client without it.
func (p *plan) dropUnenforcedAuth(ctx context.Context) {
	old, r := p.old.settings, &p.record
	var key string
	var schemes []string
	switch {
	case old.isOn("sessionRequireClientSASLAuth"):
		key = "sessionRequireClientSASLAuth"
	case old.isOn("enforce.auth.enabled"):
		key = "enforce.auth.enabled"
		schemes = strings.Fields(strings.ReplaceAll(old.value("enforce.auth.schemes"), ",", " "))
	default:
		return
	}
	usesCertificate := p.config.Secure.Only && apache.NeedsCertificate(p.config)
	if slices.Contains(schemes, "ip") || usesCertificate && slices.Contains(schemes, "x509") {
		return // every client that can connect meets the requirement
	}
	// After ZooKeeper's restart, another session there would delay the cutover.
	if hasRestarted := p.oldAddress == r.ClosedAddress(); !hasRestarted || r.AdmitsAnonymous == nil {
		admits, err := apache.AdmitsAnonymous(ctx, p.config, p.oldAddress, p.config.Secure.Only)
		if err != nil {
			p.warnf("cannot tell whether ZooKeeper enforces %s (%v), and older releases ignore it: "+
				"Troupe will refuse all clients that do not authenticate, unless you remove that line from %s", key, err, p.file.path)
			return
		}
		r.AdmitsAnonymous = &admits
	}
	if *r.AdmitsAnonymous {
		p.old.settings = old.without(requiredAuthKeys...)
		p.warnf("ZooKeeper admits clients without authentication in spite of %s, so it is left out: "+
			"once all clients authenticate, add it to %s", key, p.file.path)
	}
}

// adminHost returns the widest address at which the admin server offers the data to no one whom the client ports refuse.
// Unlike ZooKeeper's admin server, Troupe's gives access to znodes.
func adminHost(c *config.Config) string {
	https := c.Admin.HTTPS
	isAsStrictAsTLSPort := c.Secure.Port != 0 && https != nil && https.Only && (https.NeedCert || !apache.NeedsCertificate(c))
	switch {
	case !c.Secure.Only && membership.IsWildcard(c.ClientAddress):
		return membership.HostOrWildcard(c.ClientAddress)
	case isAsStrictAsTLSPort:
		return membership.HostOrWildcard(c.Secure.Address)
	case c.Secure.Only:
		return "127.0.0.1"
	}
	return c.ClientAddress
}

// adminAddress returns Troupe's admin.serverAddress, given ZooKeeper's, which may be "".
func adminAddress(old, widest string, hadAdminPort bool) (address string, isNarrower bool) {
	switch {
	case !hadAdminPort: // 3.4 has no admin server, and later releases have none without Jetty
		return "127.0.0.1", false
	case old == widest, membership.IsLoopback(old), membership.IsWildcard(widest):
		return membership.HostOrWildcard(old), false
	}
	return widest, true
}

// adminLines takes admin.serverAddress out of the carried settings, and returns the lines that replace it.
func (p *plan) adminLines() []string {
	const key = "admin.serverAddress"
	if !p.config.Admin.Enabled {
		return nil
	}
	address, isNarrower := adminAddress(p.old.settings.value(key), adminHost(p.config), p.record.HadAdminPort)
	p.old.settings = slices.DeleteFunc(p.old.settings, func(s config.ApacheSetting) bool { return s.Name == key })
	if isNarrower {
		p.warnf("the admin port will listen only on %s, because it would give the znodes to callers that cannot use the client ports: "+
			"if monitors need another address, see 'troupe help access-control', and change %s in %s", address, key, p.file.path)
	}
	return section("The admin port gives access to znodes, so it listens no more widely than the client port.", []string{key + "=" + address})
}
