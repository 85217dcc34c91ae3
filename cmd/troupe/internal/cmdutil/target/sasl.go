package target

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/actors/security/sasl"
	"troupe/wire/client"
)

// SASLLogin returns the SASL client for a server that requires SASL or has grants, or nil. Without a SASL user in auth, it uses one
// from the server's JAAS file. DIGEST-MD5 does not send the password.
func SASLLogin(cfg *config.Config, own bool, auth string) (func(string) (client.Login, error), error) {
	l := &cfg.Secure.Login
	user, password, given := strings.Cut(strings.TrimPrefix(auth, "sasl:"), ":")
	given = given && strings.HasPrefix(auth, "sasl:")
	unread := given && !l.SASL() // this user can't read the JAAS file
	isNeeded := slices.Contains(l.Required, "sasl") || cfg.Grants != nil && len(l.Users) > 0
	if !unread && (!l.SASL() || !isNeeded) {
		return nil, nil
	}
	if l.Kerberos != nil {
		login, err := kerberosLogin(cfg, own)
		return func(server string) (client.Login, error) { return login(server) }, err
	}
	if !given && len(l.Users) == 0 {
		return nil, errors.New("the server requires SASL, but its JAAS file defines no user")
	}
	if !given {
		user = slices.Min(slices.Collect(maps.Keys(l.Users))) // any SASL user will do for a sync request, so pick the first
		if i := slices.IndexFunc(l.SuperUsers, func(name string) bool { return len(l.Users[name]) > 0 }); i >= 0 {
			user = l.SuperUsers[i] // prefer a super user, who can read znodes with any ACL
		}
		password = string(l.Users[user])
	}
	return func(string) (client.Login, error) { return sasl.NewDigestClient(user, sasl.Password(password)), nil }, nil
}
