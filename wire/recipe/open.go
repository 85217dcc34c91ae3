package recipe

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strings"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/credentials"
)

// Open is like Connect, with the servers and the credentials of a context file, such as the one in a team's bundle. If file is
// "", $TROUPE_CONTEXT names it. The certificates must be in PEM. Each connection reads the client's certificate again.
func Open(ctx context.Context, file string, options ...Option) (*Client, error) {
	file = cmp.Or(file, os.Getenv(credentials.ContextVariable))
	if file == "" {
		return nil, fmt.Errorf("no context file is given, and $%s is not set", credentials.ContextVariable)
	}
	c, err := credentials.LoadContext(file)
	if err != nil {
		return nil, err
	}
	var o client.Options
	if err := applyTLS(&o, c); err != nil {
		return nil, fmt.Errorf("the context %s: %w", file, err)
	}
	if err := applyAuth(&o, c); err != nil {
		return nil, fmt.Errorf("the context %s: %w", file, err)
	}
	return Connect(ctx, c.Server, append([]Option{WithClientOptions(o)}, options...)...)
}

func applyTLS(o *client.Options, c *credentials.Context) error {
	if c.CA == "" && c.Cert == "" {
		return nil
	}
	config := new(tls.Config)
	if c.CA != "" {
		cas, err := os.ReadFile(c.CA)
		if err != nil {
			return err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(cas) {
			return fmt.Errorf("%s has no certificate in PEM", c.CA)
		}
	}
	if c.Cert != "" {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(c.Cert, cmp.Or(c.Key, c.Cert))
			return &pair, err
		}
		if _, err := config.GetClientCertificate(nil); err != nil {
			return err
		}
	}
	o.TLS = client.SameTLS(config)
	return nil
}

func applyAuth(o *client.Options, c *credentials.Context) error {
	if c.AuthFile == "" {
		return nil
	}
	all, err := credentials.ReadAuthFile(c.AuthFile)
	if err != nil {
		return err
	}
	for _, one := range all {
		scheme, credential, _ := strings.Cut(one, ":")
		switch user, password, hasPassword := strings.Cut(credential, ":"); {
		case !hasPassword && (scheme == "sasl" || scheme == "digest"):
			return fmt.Errorf("%s has a user without a password", c.AuthFile)
		case scheme == "sasl":
			o.Login = client.PasswordLogin(user, password)
		default:
			o.Auth = append(o.Auth, wire.Auth{Scheme: scheme, Auth: []byte(credential)})
		}
	}
	return nil
}
