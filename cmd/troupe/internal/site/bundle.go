package site

import (
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"troupe/actors/security/grants"
)

//go:embed bundle.md.tmpl
var bundleText string

var bundleReadme = template.Must(template.New("README.md").Parse(bundleText))

// userName matches the names that are safe as a directory, a JAAS option and a certificate's subject.
var userName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

func bundleFile(user, name string) string { return path.Join(usersDir, user, name) }

// Bundle returns the directory that a team needs to connect.
func (s *Site) Bundle(user string) string { return s.path(bundleFile(user, "")) }

func (s *Site) contextText(certificate, auth string) string {
	return fmt.Sprintf("# A context for --context or $TROUPE_CONTEXT. 'troupe deploy' keeps it up to date.\n"+
		"server=%s\ntls-ca=%s\ntls-cert=%s\nauth-file=%s\n", strings.Join(s.config.clientAddresses(), ","), caFile, certificate, auth)
}

func authText(user, password string) string { return "sasl:" + user + ":" + password + "\n" }

// writeCredentials derives the contexts and the bundles from the configuration, the CAs and the passwords.
func (s *Site) writeCredentials() error {
	if len(s.config.clientAddresses()) == 0 || !s.has(jaasFile) {
		return nil
	}
	all, err := s.passwords()
	if err != nil {
		return err
	}
	files := map[string]string{}
	for _, user := range all.users() {
		if !userName.MatchString(user) {
			continue
		}
		if s.has(user + ".auth") {
			files[user+".auth"] = authText(user, all.of(user))
		}
		if s.has(bundleFile(user, clientCertFile)) {
			if err := s.addBundle(files, user, all.of(user)); err != nil {
				return err
			}
		}
	}
	if supers := s.config.superUsers(); len(supers) > 0 && userName.MatchString(supers[0]) && all.of(supers[0]) != "" {
		certificate := superCertFile
		if !s.has(certificate) && s.has(clientCertFile) {
			certificate = clientCertFile
		}
		files[supers[0]+".auth"] = authText(supers[0], all.of(supers[0]))
		files[superContextFile] = s.contextText(certificate, supers[0]+".auth")
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		err = errors.Join(err, s.write(name, files[name]))
	}
	return err
}

func (s *Site) addBundle(files map[string]string, user, password string) error {
	cas, err := s.trustedCAs()
	if err != nil {
		return err
	}
	_, granted, err := s.grants()
	if err != nil {
		return err
	}
	var readme strings.Builder
	err = bundleReadme.Execute(&readme, map[string]any{
		"User":    user,
		"Servers": strings.Join(s.config.clientAddresses(), ","),
		"Grants":  slices.DeleteFunc(granted, func(g grants.Grant) bool { return !isGrantOf(g, user) }),
	})
	if err != nil {
		return err
	}
	for name, content := range map[string]string{
		ignoreFile:        "*\n",
		"README.md":       readme.String(),
		caFile:            string(cas),
		user + ".auth":    authText(user, password),
		user + ".context": s.contextText(clientCertFile, user+".auth"),
		"client.conf": fmt.Sprintf("Client {\n    org.apache.zookeeper.server.auth.DigestLoginModule required\n    username=%s\n    password=%s;\n};\n",
			quoteJAAS(user), quoteJAAS(password)),
	} {
		files[bundleFile(user, name)] = content
	}
	return nil
}
