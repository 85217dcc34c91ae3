package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"troupe/actors/security/jaas"
	"troupe/actors/security/sasl"
	"troupe/actors/security/sasl/kerberos"
	"troupe/wire/properties"
)

// ClientSystemProperties returns the system properties that zkCli.sh would pass to Java. They come from the
// environment and, if dir is not "", from the files next to the zoo.cfg in it.
func ClientSystemProperties(dir string) map[string]string {
	s := newScript(dir)
	if dir != "" {
		s.readFiles(dir, jvmFlagScripts, func(string, error) {}) // read errors are ignored here, because the server reports them
	}
	return propertiesOf(slices.Concat(s.splitFlags(DefaultFlagsVariable), s.splitFlags("CLIENT_JVMFLAGS"), s.splitFlags("JVMFLAGS")))
}

// propertiesOf returns the Java system properties that the -D flags set, by name.
func propertiesOf(flags []jvmFlag) map[string]string {
	all := map[string]string{}
	for _, f := range flags {
		if name, value, _ := strings.Cut(f.word, "="); strings.HasPrefix(name, "-D") && !strings.Contains(value, unknownPart) {
			all[name[2:]] = value
		}
	}
	return all
}

// readUntrimmed reads a file without removing white space, which may be part of a password.
func readUntrimmed(path string) (string, error) {
	data, err := properties.ReadFilePrefix(path, maxFileSize)
	if err != nil {
		return "", err
	}
	t, err := properties.Decode(data)
	return t.Content, err
}

// SASLClientFactory starts SASL authentication to the server at host:port.
type SASLClientFactory func(server string) (sasl.Client, error)

// ClientSASL returns the factory for a client's SASL exchanges, from the Client section of the JAAS file that Java's
// system properties name. It returns nil if they name no JAAS file.
func ClientSASL(java map[string]string) (SASLClientFactory, error) {
	path := jaasFilePath(java["java.security.auth.login.config"])
	if path == "" || strings.EqualFold(java["zookeeper.sasl.client"], "false") {
		return nil, nil
	}
	login, err := clientLogin(path, java)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return login, nil
}

func clientLogin(path string, java map[string]string) (SASLClientFactory, error) {
	name, named := java["zookeeper.sasl.clientconfig"]
	section, _, err := readJAASSection(path, cmp.Or(name, "Client"), func() map[string]string { return java })
	if err != nil {
		return nil, err
	}
	switch {
	case len(section) == 0 && named:
		return nil, fmt.Errorf("the JAAS file has no section %q", name)
	case len(section) == 0:
		return nil, nil
	}
	switch m := section[0]; {
	case m.IsDigest():
		user, password := m.Options["username"], sasl.Password(m.Options["password"])
		if user == "" {
			return nil, fmt.Errorf("line %d: no username in the JAAS login module", m.Line)
		}
		return func(string) (sasl.Client, error) { return sasl.NewDigestClient(user, password), nil }, nil
	case m.IsKerberos():
		return kerberosLogin(m, java)
	default:
		return nil, unknownLoginModule(m)
	}
}

// kerberosLogin returns a factory that requests a Kerberos ticket for each connection.
func kerberosLogin(m jaas.Module, java map[string]string) (SASLClientFactory, error) {
	c := kerberos.Credentials{Krb5ConfPath: cmp.Or(java["java.security.krb5.conf"], "/etc/krb5.conf"),
		Principal: m.Options["principal"], TicketCachePath: m.Options["ticketCache"]}
	if strings.EqualFold(m.Options["useKeyTab"], "true") {
		c.KeyTabPath = kerberos.KeyTabPath(m.Options["keyTab"])
		if c.KeyTabPath == "" || c.Principal == "" {
			return nil, fmt.Errorf("line %d: useKeyTab=true requires keyTab and principal", m.Line)
		}
	}
	tickets, err := c.Open()
	if err != nil {
		return nil, err
	}
	return func(server string) (sasl.Client, error) {
		principal := java["zookeeper.server.principal"]
		if principal == "" {
			host, err := canonicalHost(server)
			if err != nil {
				return nil, err
			}
			principal = cmp.Or(java["zookeeper.sasl.client.username"], "zookeeper") + "/" + host
		}
		return tickets.NewSASLClient(principal)
	}, nil
}

// canonicalHost returns the host name in a server's Kerberos principal. An IP address is resolved by reverse DNS.
func canonicalHost(server string) (string, error) {
	host, _, err := net.SplitHostPort(server)
	if err != nil || net.ParseIP(host) == nil {
		return host, err
	}
	names, err := net.LookupAddr(host)
	if err == nil && len(names) == 0 {
		err = errors.New("no name")
	}
	if err != nil {
		return "", fmt.Errorf("Kerberos authentication needs the host name of the server %s: %w", host, err)
	}
	return strings.TrimSuffix(names[0], "."), nil
}
