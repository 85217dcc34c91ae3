package config

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"troupe/actors/security/jaas"
	"troupe/actors/security/sasl"
	"troupe/actors/security/sasl/kerberos"
	"troupe/wire/properties"
)

// userPrefix is the beginning of options in a JAAS file that define users for DIGEST-MD5.
const userPrefix = "user_"

// oldUserPrefix begins an option with a second password for a user, during a rotation. Apache ZooKeeper ignores it.
const oldUserPrefix = "old_user_"

// defaultKrb5Conf may be missing. A server does not start without a krb5.conf that its configuration names.
const defaultKrb5Conf = "/etc/krb5.conf"

// jaasFilePath returns the path of a JAAS file. Java also accepts a URL, and a leading "=", which overrides all other JAAS
// files.
func jaasFilePath(value string) string {
	value = strings.TrimPrefix(value, "=")
	if u, err := url.Parse(value); err == nil && u.Scheme == "file" && (u.Host == "" || u.Host == "localhost") {
		return u.Path + u.Opaque
	}
	return value
}

// readJAAS reads the users, or the Kerberos key, from the server's section of a JAAS file.
func (p *parser) readJAAS(e entry) {
	p.cfg.CredentialFiles = append(p.cfg.CredentialFiles, e.value)
	name := serverSection
	sectionLine, named := p.entries[sectionKey]
	if named {
		name = sectionLine.value
	}
	section, there, err := p.readJAASSection(e.value, name)
	if err != nil {
		p.invalidValue(e, err.Error())
		return
	}
	p.warnIfWorldReadable(e, e.value)
	e = p.entries[jaasKey]
	if named {
		e = sectionLine
	}
	switch {
	case !there && named:
		p.invalidValue(e, "there is no such section in the JAAS file "+p.entries[jaasKey].value)
		return
	case !there:
		p.warn(e, "the JAAS file has no section named "+serverSection+", so no client can authenticate with SASL")
		return
	}
	for _, m := range section {
		switch {
		case m.IsDigest():
			p.addSASLUsers(e, m)
		case m.IsKerberos():
			p.takeKerberos(e, m)
		default:
			p.invalidValue(e, unknownLoginModule(m).Error())
		}
	}
	p.checkMechanism(e)
}

func unknownLoginModule(m jaas.Module) error {
	return fmt.Errorf("line %d: unknown login module %s; want DigestLoginModule, Krb5LoginModule, or Kafka's PlainLoginModule or ScramLoginModule",
		m.Line, properties.TruncateAndEscape(m.Class))
}

// readJAASSection reads a section of the server's JAAS file.
func (p *parser) readJAASSection(path, name string) (section jaas.Section, found bool, err error) {
	return readJAASSection(path, name, sync.OnceValue(func() map[string]string { return systemProperties(filepath.Dir(p.file)) }))
}

// readJAASSection reads a section of a JAAS file. Its values may refer to the system properties that flags returns, and to
// those that every JVM has.
func readJAASSection(path, name string, flags func() map[string]string) (section jaas.Section, found bool, err error) {
	text, err := readUntrimmed(path)
	if err != nil {
		return nil, false, err
	}
	return jaas.Parse(text, name, func(property string) (string, bool) {
		if value, set := flags()[property]; set {
			return value, true
		}
		value := builtInProperty(property)
		return value, value != ""
	})
}

// builtInProperty returns a system property that a JVM sets by itself, or "" if it has no value here.
func builtInProperty(name string) string {
	switch name {
	case "user.home", "user.name":
		account, err := user.Current()
		if err != nil { // a container may run under a user id that has no account
			account = &user.User{HomeDir: cmp.Or(os.Getenv("HOME"), "?"), Username: "?"}
		}
		if name == "user.home" {
			return account.HomeDir
		}
		return account.Username
	case "user.dir":
		dir, _ := os.Getwd() // "" on an error, which the caller reports as an unset property
		return dir
	case "java.home":
		return os.Getenv("JAVA_HOME")
	}
	return map[string]string{"java.io.tmpdir": "/tmp", "file.separator": "/", "path.separator": ":", "line.separator": "\n"}[name]
}

// systemProperties returns the Java system properties that ZooKeeper's start scripts would set for a zoo.cfg in dir.
func systemProperties(dir string) map[string]string {
	s := newScript(dir)
	s.readFiles(dir, jvmFlagScripts, func(string, error) {}) // errors are reported when the flags are read as settings
	return propertiesOf(s.allFlags())
}

// addSASLUsers adds the DIGEST-MD5 users and passwords of a JAAS login module to the configuration.
func (p *parser) addSASLUsers(e entry, m jaas.Module) {
	l := &p.cfg.Secure.Login
	if l.Users == nil {
		l.Users = map[string]sasl.Password{}
	}
	for _, name := range slices.Sorted(maps.Keys(m.Options)) {
		into := l.Users
		user, is := strings.CutPrefix(name, userPrefix)
		if !is {
			user, is = strings.CutPrefix(name, oldUserPrefix)
			if !is {
				continue // a client-side or unknown option
			}
			if l.OldPasswords == nil {
				l.OldPasswords = map[string]sasl.Password{}
			}
			into = l.OldPasswords
		}
		if user == "" || m.Options[name] == "" {
			p.invalidValue(e, fmt.Sprintf("line %d: the option %s lacks a user name or a password", m.Line, properties.TruncateAndEscape(name)))
		}
		if _, earlier := into[user]; earlier || slices.Contains(m.DuplicateOptions, name) {
			p.warn(e, fmt.Sprintf("line %d: %s is set more than once, and only the last password works; to accept two, write the other one as %s",
				m.Line, properties.TruncateAndEscape(name), properties.TruncateAndEscape(oldUserPrefix+user)))
		}
		into[user] = sasl.Password(m.Options[name])
	}
}

// checkMechanism allows only one SASL mechanism, as Apache ZooKeeper does.
func (p *parser) checkMechanism(e entry) {
	l := &p.cfg.Secure.Login
	super, given := p.entries[superPassKey]
	_, fips := p.isOn("fips-mode")
	switch {
	case l.Kerberos != nil:
		if len(l.Users) > 0 {
			p.warn(e, "the DIGEST-MD5 users in the JAAS file cannot authenticate: "+
				"their section also has a Kerberos login module, and a server offers only one SASL mechanism")
		}
		l.Users = nil
	case fips && l.Users != nil:
		p.invalidValue(p.entries["fips-mode"],
			"FIPS mode forbids DIGEST-MD5, but "+jaasKey+" has users who can authenticate only with DIGEST-MD5; remove one of the two")
	case l.Users != nil && given && super.value != "":
		l.Users["super"] = sasl.Password(super.value)
	}
	for _, user := range slices.Sorted(maps.Keys(l.OldPasswords)) {
		if _, known := l.Users[user]; !known && l.Users != nil {
			p.warn(e, fmt.Sprintf("%s has no effect without %s", properties.TruncateAndEscape(oldUserPrefix+user),
				properties.TruncateAndEscape(userPrefix+user)))
		}
	}
	if l.Users != nil && len(l.Users) == 0 {
		p.warn(e, "the JAAS file's server section defines no user (user_NAME=\"PASSWORD\"), so no client can authenticate with SASL")
	}
}

// takeKerberos configures Kerberos from a JAAS login module: the principal and keytab that decrypt clients' tickets.
func (p *parser) takeKerberos(e entry, m jaas.Module) {
	bad := func(reason string) { p.invalidValue(e, fmt.Sprintf("line %d: %s", m.Line, reason)) }
	if strings.EqualFold(m.Options["useKeyTab"], "false") || m.Options["keyTab"] == "" {
		bad("a server needs a keytab for Kerberos: want useKeyTab=true keyTab=\"PATH\" and principal=\"zookeeper/HOST@REALM\"")
		return
	}
	k := &Kerberos{Principal: m.Options["principal"], Conf: cmp.Or(p.entries[krbConfKey].value, defaultKrb5Conf), Names: p.principalRules()}
	if k.Names.Realm == "" {
		_, k.Names.Realm, _ = strings.Cut(k.Principal, "@")
	}
	if !strings.Contains(k.Principal, "@") && k.Principal != "" && k.Names.Realm != "" {
		k.Principal += "@" + k.Names.Realm
	}
	path, err := filepath.Abs(kerberos.KeyTabPath(m.Options["keyTab"]))
	if err == nil {
		_, err = kerberos.Open(path, k.Principal, k.Names)
	}
	if err != nil {
		bad(err.Error())
		return
	}
	k.KeyTab, p.cfg.CredentialFiles = path, append(p.cfg.CredentialFiles, path)
	p.warnIfWorldReadable(e, path)
	p.cfg.Secure.Login.Kerberos = k
}

// principalRules returns the rules that turn Kerberos principals into the names in ACLs.
func (p *parser) principalRules() sasl.Names {
	n := sasl.Names{Realm: p.defaultRealm()}
	n.Rules, _ = sasl.ParseRules(p.entries[rulesKey].value) // errors were reported when the rules were read
	_, n.RemoveHost = p.isOn("kerberos.removeHostFromPrincipal")
	_, n.RemoveRealm = p.isOn("kerberos.removeRealmFromPrincipal")
	return n
}

// defaultRealm returns the realm that Java would use, or "" if nothing sets it.
func (p *parser) defaultRealm() string {
	if e, ok := p.entries[krbRealmKey]; ok {
		return e.value
	}
	path := defaultKrb5Conf
	e, named := p.entries[krbConfKey]
	if named {
		path = e.value
	}
	t, err := readFile(path)
	if err != nil {
		if named && !p.rejected[e.name] {
			p.invalidValue(e, err.Error())
		}
		return ""
	}
	section := ""
	for line := range strings.Lines(t.Content) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			section = line
		}
		name, value, _ := strings.Cut(line, "=")
		if section == "[libdefaults]" && strings.TrimSpace(name) == "default_realm" {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
