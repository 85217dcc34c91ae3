package config

import (
	"fmt"
	"maps"
	"slices"

	"troupe/actors/security/grants"
	"troupe/actors/security/sasl"
	"troupe/actors/security/tlsstore"
)

// ComparableCredentials returns the credentials in use that are usually equal on all servers, by kind, each in a canonical
// form. The values are secret. The kinds are sent to peers, so keep their spelling.
func (c *Config) ComparableCredentials() map[string]string {
	c = c.WithCurrentCredentials()
	l := &c.Secure.Login
	all := map[string]string{
		"SASL users": fmt.Sprintf("%q %q", formatPasswords(l.Users), formatPasswords(l.OldPasswords)),
		"super users": fmt.Sprintf("%q %q %q %q", c.SuperDigest, l.OldSuperDigest, c.Secure.SuperUser,
			slices.Compact(slices.Sorted(slices.Values(l.SuperUsers)))),
	}
	if c.Grants != nil {
		all["grants"] = string(grants.Format(c.Grants.All()))
	}
	if inUse := c.LoadedCertificates(); inUse != nil {
		all["trusted CAs for clients"] = inUse.Loaded(tlsstore.ForClients).ClientCAsDigest()
		all["trusted CAs for peers"] = inUse.Loaded(tlsstore.ForPeers).PeerCAsDigest()
	}
	return all
}

func formatPasswords(users map[string]sasl.Password) (all []string) {
	for _, user := range slices.Sorted(maps.Keys(users)) {
		all = append(all, user, string(users[user]))
	}
	return all
}

// DescribeCredentialChanges names the users, super users and grants that differ in next. It shows no secret.
func (c *Config) DescribeCredentialChanges(next *Config) []string {
	l, n := &c.Secure.Login, &next.Secure.Login
	return slices.Concat(
		describeChanges(l.Users, n.Users, "added the SASL user %q", "removed the SASL user %q", "changed the password of the SASL user %q"),
		describeChanges(l.OldPasswords, n.OldPasswords,
			"added an old password for the SASL user %q", "removed the old password of the SASL user %q", "changed the old password of the SASL user %q"),
		describeChanges(c.superUsers(), next.superUsers(), "added the super user %s", "removed the super user %s", "changed the password of the super user %s"),
		c.describeGrantChanges(next))
}

// superUsers returns the super users by their descriptions, with their password hashes if they have any.
func (c *Config) superUsers() map[string]string {
	all := make(map[string]string)
	for _, user := range c.Secure.Login.SuperUsers {
		all[fmt.Sprintf("%q", "sasl:"+user)] = ""
	}
	if subject := c.Secure.SuperUser; subject != "" {
		all[fmt.Sprintf("%q", "x509:"+subject)] = ""
	}
	for key, digest := range map[string]string{superDigestKey: c.SuperDigest, oldSuperDigestKey: c.Secure.Login.OldSuperDigest} {
		if digest != "" {
			all["in "+key] = digest // a malformed value has no user name that is safe to show
		}
	}
	return all
}

// describeChanges formats each name that was added, removed or changed with the format for that case.
func describeChanges[V comparable](before, after map[string]V, added, removed, changed string) (all []string) {
	names := slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after)))
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		was, had := before[name]
		switch is, has := after[name]; {
		case !had:
			all = append(all, fmt.Sprintf(added, name))
		case !has:
			all = append(all, fmt.Sprintf(removed, name))
		case is != was:
			all = append(all, fmt.Sprintf(changed, name))
		}
	}
	return all
}
