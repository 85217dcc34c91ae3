package imageconfig

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/sys/stablefmt"
)

const loginModule = "    org.apache.zookeeper.server.auth.DigestLoginModule required\n"

const saslProvider = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"

// configureAuth configures SASL DIGEST-MD5 authentication for clients.
func (s *Setup) configureAuth(v *variables) {
	if v.enabled("ZOO_ENABLE_AUTH") {
		s.clientAuth(v)
	} else if v.value("ALLOW_ANONYMOUS_LOGIN") != "" && !v.enabled("ALLOW_ANONYMOUS_LOGIN") {
		v.refuse("ALLOW_ANONYMOUS_LOGIN and ZOO_ENABLE_AUTH are both off, so no client could connect: enable one of them")
	}
}

// clientAuth writes the JAAS file with the users. zkCli.sh in the container authenticates with it, too.
func (s *Setup) clientAuth(v *variables) {
	jaas, names := jaasOf(v)
	if v.enabled("ZOO_FIPS_MODE") {
		v.refuse("ZOO_FIPS_MODE forbids DIGEST-MD5, which ZOO_ENABLE_AUTH needs: disable one of them")
	}
	s.jaasName = filepath.Base(s.file(jaasFile, jaas))
	s.envScript = s.chooseEnvScript()
	s.RootACLUsers = names
}

// jaasOf returns the text of the JAAS file, and the sorted names of its users.
func jaasOf(v *variables) (jaas string, names []string) {
	users, names := v.users("ZOO_SERVER_USERS", "ZOO_SERVER_PASSWORDS")
	jaas = "Server {\n" + loginModule
	for _, name := range names {
		jaas += fmt.Sprintf("    %s=%s\n", quoteJAAS("user_"+name), quoteJAAS(users[name]))
	}
	if len(v.list("ZOO_SERVER_OLD_USERS")) > 0 { // a password rotation is in progress
		oldPasswords, oldNames := v.users("ZOO_SERVER_OLD_USERS", "ZOO_SERVER_OLD_PASSWORDS")
		for _, name := range oldNames {
			if password, exists := users[name]; exists && password != oldPasswords[name] {
				jaas += fmt.Sprintf("    %s=%s\n", quoteJAAS("old_user_"+name), quoteJAAS(oldPasswords[name]))
			}
		}
	}
	jaas += "    ;\n};\n"
	user, password := v.value("ZOO_CLIENT_USER"), v.value("ZOO_CLIENT_PASSWORD")
	if len(names) > 0 && (user == "" || password == "") {
		// zkCli.sh authenticates as the first user in ZOO_SERVER_USERS by default. Sorting the names would be wrong: a
		// user added later has no permissions on the existing tree.
		user = cmp.Or(user, v.list("ZOO_SERVER_USERS")[0])
		password = users[user]
	}
	jaas += "Client {\n" + loginModule + fmt.Sprintf("    username=%s\n    password=%s;\n};\n", quoteJAAS(user), quoteJAAS(password))
	return jaas, names
}

// quorumAuth derives the quorum secret from the quorum users and passwords, which all servers share. Bitnami's image
// uses them for SASL.
func (s *Setup) quorumAuth(v *variables) {
	users, names := v.users("ZOO_QUORUM_SERVER_USERS", "ZOO_QUORUM_SERVER_PASSWORDS")
	learner, password := v.value("ZOO_QUORUM_LEARNER_USER"), v.value("ZOO_QUORUM_LEARNER_PASSWORD")
	if known, is := users[learner]; !is || known != password {
		v.refuse("ZOO_QUORUM_LEARNER_USER must be listed in ZOO_QUORUM_SERVER_USERS, " +
			"and ZOO_QUORUM_LEARNER_PASSWORD must match that user's password in ZOO_QUORUM_SERVER_PASSWORDS")
	}
	h := sha256.New()
	for _, name := range names {
		fmt.Fprint(h, stablefmt.Sprintf("%q %q\n", name, users[name]))
	}
	s.line("quorumSecretFile", s.file("quorum-secret", fmt.Sprintf("%x\n", h.Sum(nil))))
}

// users returns the users' passwords, and their sorted names.
func (v *variables) users(nameList, passwordList string) (passwords map[string]string, names []string) {
	names = v.list(nameList)
	given := v.list(passwordList)
	if len(names) == 0 || len(names) != len(given) {
		v.refuse("%s has %d users, and %s has %d passwords: want one password per user, and at least one user", nameList, len(names), passwordList, len(given))
		return nil, nil
	}
	passwords = map[string]string{}
	for i, name := range names {
		passwords[name] = given[i]
	}
	slices.Sort(names)
	return passwords, slices.Compact(names)
}

// quoteJAAS quotes a value for a JAAS file.
func quoteJAAS(value string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value) + `"`
}
