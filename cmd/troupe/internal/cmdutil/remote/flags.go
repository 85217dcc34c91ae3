package remote

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"troupe/actors/config"
	"troupe/actors/security/sasl"
	"troupe/actors/security/tlsstore"
	"troupe/actors/security/trust"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/credentials"
)

// The environment variables that select a server: see package target.
const (
	ServerVariable = "TROUPE_SERVER"
	ConfigVariable = "TROUPE_CONFIG"
)

// Flags are the flags for TLS and authentication. Each has an environment variable.
type Flags struct {
	AuthFlags
	// JavaProperties has settings of the Java client that take precedence over those in CLIENT_JVMFLAGS.
	JavaProperties map[string]string

	tls                         bool
	ca, cert, key, passwordFile string

	contextFlag   string
	contextSwitch *pflag.Flag          // nil if no command has these flags
	context       *credentials.Context // nil unless the command talks to a context's servers
}

// FlagsWithValue are the names of the flags that take a value.
var FlagsWithValue = []string{"context", "auth", "auth-file", "tls-ca", "tls-cert", "tls-key", "tls-password-file"}

// Bind adds the flags to a command.
func (f *Flags) Bind(cmd *cobra.Command) {
	f.AuthFlags.Bind(cmd, "authenticate, as in digest:super:PASSWORD or sasl:super:PASSWORD")
	set := cmd.Flags()
	set.StringVar(&f.contextFlag, "context", "", "a context file, which has the servers and the credentials for them ($"+credentials.ContextVariable+")")
	f.contextSwitch = set.Lookup("context")
	set.BoolVar(&f.tls, "tls", false, "connect with TLS; implied by --tls-ca and --tls-cert ($TROUPE_TLS=true)")
	set.StringVar(&f.ca, "tls-ca", "", "the CAs that sign the servers' certificates: PEM, PKCS12 or JKS; default: the system's ($TROUPE_TLS_CA)")
	set.StringVar(&f.cert, "tls-cert", "", "the client certificate: PEM, PKCS12 or JKS ($TROUPE_TLS_CERT)")
	set.StringVar(&f.key, "tls-key", "", "the client certificate's private key in PEM, if it is in a separate file ($TROUPE_TLS_KEY)")
	set.StringVar(&f.passwordFile, "tls-password-file", "", "a file with the password for the TLS key and stores ($TROUPE_TLS_PASSWORD_FILE)")
}

// Identity is how a command authenticates, and how it verifies servers.
type Identity struct {
	// Auth has the credentials of --auth, each as scheme:credential.
	Auth []string
	// TLS returns the settings for a connection to a host. It is nil without TLS.
	TLS func(host string) *tls.Config

	jaas     config.SASLClientFactory // nil without a JAAS file
	errs     io.Writer
	warnOnce sync.Once

	context      *credentials.Context // nil if none has chosen the servers
	announceOnce sync.Once
}

// Resolve reads the files that the flags name, and prompts for missing passwords. Warnings go to errs. Without
// flags, the -D settings that zkCli.sh takes from CLIENT_JVMFLAGS apply.
func (f *Flags) Resolve(errs io.Writer) (*Identity, error) {
	java := config.ClientSystemProperties(os.Getenv("ZOOCFGDIR"))
	if f.context != nil {
		java = map[string]string{}
	}
	maps.Copy(java, f.JavaProperties)
	id := &Identity{errs: errs, context: f.context}
	var err error
	id.TLS, err = f.openTLS(java, errs)
	if err != nil {
		return nil, err
	}
	id.jaas, err = config.ClientSASL(java)
	if err != nil {
		return nil, output.WithCode(output.InvalidConfig, err)
	}
	auth := f.AuthFlags
	if f.context == nil || len(auth.Credentials) > 0 || auth.file != "" || f.getenv(AuthEnvVar) != "" {
		id.Auth, err = auth.Read(errs)
	} else if auth.file = f.context.AuthFile; auth.file != "" {
		id.Auth, err = auth.Read(errs)
	}
	if err != nil {
		return nil, err
	}
	return id, nil
}

// Reload is like Resolve for a command that keeps running while its certificates and --auth-file are rotated. Passwords
// that do not come from a regular file, such as those from a prompt or a pipe, are taken from the earlier Identity.
func (f *Flags) Reload(earlier *Identity) (*Identity, error) {
	again := *f
	again.fileFlag = nil // it belongs to the command's goroutine
	if info, err := os.Stat(f.file); f.file == "" || err == nil && !info.Mode().IsRegular() {
		again.AuthFlags = AuthFlags{Credentials: earlier.Auth}
	}
	return again.Resolve(io.Discard)
}

func (f *Flags) openTLS(java map[string]string, errs io.Writer) (func(host string) *tls.Config, error) {
	password := cmp.Or(f.passwordFile, f.getenv("TROUPE_TLS_PASSWORD_FILE"))
	keys := tlsstore.Store{Path: cmp.Or(f.cert, f.getenv("TROUPE_TLS_CERT")), KeyPath: cmp.Or(f.key, f.getenv("TROUPE_TLS_KEY")), PasswordPath: password}
	cas := tlsstore.Store{Path: cmp.Or(f.ca, f.getenv("TROUPE_TLS_CA")), PasswordPath: password}
	if c := f.context; c != nil {
		cas.Path = cmp.Or(cas.Path, c.CA)
		if keys.Path == "" {
			keys.Path = c.Cert
			keys.KeyPath = cmp.Or(keys.KeyPath, c.Key)
		}
	}
	switch on := strings.ToLower(f.getenv("TROUPE_TLS")); {
	case !slices.Contains([]string{"", "true", "1", "false", "0"}, on):
		return nil, output.Usagef("$TROUPE_TLS is %q; want true or false", on)
	case keys.KeyPath != "" && keys.Path == "":
		return nil, output.Usagef("--tls-key needs --tls-cert")
	case !f.tls && on != "true" && on != "1" && keys.Path == "" && cas.Path == "":
		settings, err := config.ClientTLS(java, func(text string) { fmt.Fprintln(errs, "warning:", text) })
		if err != nil {
			return nil, output.Errorf(output.InvalidConfig, "TLS: %w", err)
		}
		return settings, nil
	}
	stores, err := tlsstore.Open(keys, cas)
	if err != nil {
		return nil, output.Errorf(output.InvalidConfig, "TLS: %w", err)
	}
	now := stores.Current()
	base := &tls.Config{Certificates: trust.SortKeysByPreference(now.Keys, x509.ExtKeyUsageClientAuth), CipherSuites: trust.ClientSuites()}
	return func(host string) *tls.Config {
		settings := base
		if f.context != nil && !f.context.HasHost(host) { // a member that only a server has named
			settings = &tls.Config{CipherSuites: base.CipherSuites}
		}
		if cas.Path != "" {
			return now.Trust.ClientConfig(settings, host, nil)
		}
		return withSystemCAs(settings, host)
	}, nil
}

// withSystemCAs returns TLS settings that verify host against the system's CAs. Like the settings for a trust store,
// they verify in VerifyConnection, so that callers can wrap both kinds in the same way.
func withSystemCAs(base *tls.Config, host string) *tls.Config {
	c := base.Clone()
	c.ServerName, c.InsecureSkipVerify = host, true
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		if len(cs.PeerCertificates) == 0 {
			return errors.New("the server presented no TLS certificate")
		}
		o := x509.VerifyOptions{DNSName: host, Intermediates: x509.NewCertPool()}
		for _, cert := range cs.PeerCertificates[1:] {
			o.Intermediates.AddCert(cert)
		}
		if _, err := cs.PeerCertificates[0].Verify(o); err != nil {
			return fmt.Errorf("%w; pass the CA that signed the server's certificate with --tls-ca", err)
		}
		return nil
	}
	return c
}

// ClientOptions returns the options for a session, without servers, and the credentials that the session has to add with
// addAuth. A SASL user of --auth takes precedence over the JAAS file. SASL does not send the password.
func (id *Identity) ClientOptions() (o client.Options, addAuth []string) {
	return id.ClientOptionsWithTLS(id.TLS)
}

// ClientOptionsWithTLS is ClientOptions with other TLS settings than the user's, such as those of a zoo.cfg.
func (id *Identity) ClientOptionsWithTLS(settings func(host string) *tls.Config) (o client.Options, addAuth []string) {
	o.TLS = settings
	o.OnWrite = id.AnnounceChange
	login := id.jaas
	for _, one := range id.Auth {
		if scheme, user, _ := strings.Cut(one, ":"); scheme == "sasl" {
			name, password, _ := strings.Cut(user, ":")
			login = func(string) (sasl.Client, error) { return sasl.NewDigestClient(name, sasl.Password(password)), nil }
		} else {
			addAuth = append(addAuth, one)
		}
	}
	if login != nil {
		o.Login = func(server string) (client.Login, error) { return login(server) }
	}
	if settings == nil && slices.ContainsFunc(addAuth, hasPassword) {
		id.warnCleartext()
	}
	return o, addAuth
}

// ClientOptions resolves the flags, and returns options with which every new connection authenticates.
func (f *Flags) ClientOptions(errs io.Writer) (client.Options, error) {
	id, err := f.Resolve(errs)
	if err != nil {
		return client.Options{}, err
	}
	o, addAuth := id.ClientOptions()
	for _, one := range addAuth {
		scheme, credential, _ := strings.Cut(one, ":")
		o.Auth = append(o.Auth, wire.Auth{Scheme: scheme, Auth: []byte(credential)})
	}
	return o, nil
}

func hasPassword(auth string) bool {
	return strings.HasPrefix(auth, "digest:") || strings.HasPrefix(auth, "sasl:")
}

// CleartextWarning is printed once before a password is sent without TLS.
const CleartextWarning = "warning: the password is sent in clear text, to an unauthenticated server; use TLS (--tls-ca)"

func (id *Identity) warnCleartext() {
	id.warnOnce.Do(func() { fmt.Fprintln(id.errs, CleartextWarning) })
}
