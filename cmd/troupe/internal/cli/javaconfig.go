package cli

import (
	"crypto/tls"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire/client"
	"troupe/wire/credentials"
	"troupe/wire/properties"
)

// javaConfig has the settings from a file for Java clients, which -client-configuration names.
type javaConfig struct {
	maxFrame       int           // 0 for the client's default
	requestTimeout time.Duration // 0 for none
	warnings       []string
	login          func(server string) (client.Login, error) // nil for no SASL
	addAuth        []string                                  // credentials for each new session, as scheme:credential
	tls            func(host string) *tls.Config             // nil for no TLS
	properties     map[string]string
	onWrite        func()
	context        *credentials.Context // whose credentials these are; nil for none
}

const (
	keyMaxBuffer      = "jute.maxbuffer"
	keyRequestTimeout = "zookeeper.request.timeout"
)

// saslKeys are the SASL settings, which may also be given as JVM flags.
var saslKeys = []string{"java.security.auth.login.config", "java.security.krb5.conf", "zookeeper.sasl.client", "zookeeper.sasl.clientconfig",
	"zookeeper.sasl.client.username", "zookeeper.server.principal", "zookeeper.fips-mode"}

// tlsKeys are the prefixes of the TLS settings.
var tlsKeys = []string{"zookeeper.client.secure", "zookeeper.ssl.", "zookeeper.clientCnxnSocket"}

// ignoredDefaults are unsupported settings, each with the value that needs no warning.
var ignoredDefaults = map[string]string{"zookeeper.disableAutoWatchReset": "false"}

// readJavaConfig reads the settings from a file. A warning names those that have no effect here.
func readJavaConfig(path string) (c javaConfig, err error) {
	c.properties = map[string]string{}
	all, err := config.ReadProperties(path)
	if err != nil {
		return c, err
	}
	if err := properties.CheckText(all); err != nil {
		return c, fmt.Errorf("%s: %w", path, err)
	}
	var ignored []string
	for _, p := range all {
		c.properties[p.Key] = p.Value
		switch {
		case slices.Contains(saslKeys, p.Key), slices.ContainsFunc(tlsKeys, func(k string) bool { return strings.HasPrefix(p.Key, k) }):
		case p.Key == keyMaxBuffer || p.Key == keyRequestTimeout:
			n, err := strconv.ParseInt(p.Value, 0, 32)
			if err != nil || n < 0 {
				return c, fmt.Errorf("%s, line %d: %s is %q, but must be a number", path, p.Line, p.Key, p.Value)
			}
			if p.Key == keyMaxBuffer {
				c.maxFrame = int(n)
			} else {
				c.requestTimeout = time.Duration(n) * time.Millisecond
			}
		case !strings.EqualFold(ignoredDefaults[p.Key], p.Value) && !slices.Contains(ignored, p.Key):
			ignored = append(ignored, p.Key)
		}
	}
	if len(ignored) > 0 {
		c.warnings = append(c.warnings, fmt.Sprintf("%s: these settings have no effect: %s", path, strings.Join(ignored, ", ")))
	}
	return c, nil
}

// prepare configures TLS and authentication from the flags, the file, and the JVM flags that zkCli.sh would use.
func (c *javaConfig) prepare(flags *remote.Flags, errs io.Writer) error {
	flags.JavaProperties = c.properties
	id, err := flags.Resolve(errs)
	if err != nil {
		return err
	}
	var o client.Options
	o, c.addAuth = id.ClientOptions()
	c.login, c.tls = o.Login, o.TLS
	c.onWrite = o.OnWrite
	c.context = flags.Context()
	return nil
}

func (c *javaConfig) dropCredentials() {
	*c = javaConfig{maxFrame: c.maxFrame, requestTimeout: c.requestTimeout, properties: c.properties}
}
