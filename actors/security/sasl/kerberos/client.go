package kerberos

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/credentials"

	"troupe/actors/security/sasl"
)

// Credentials say how a client gets tickets from its realm: with a keytab, or with the ticket cache
// that kinit fills.
type Credentials struct {
	Krb5ConfPath    string // path of krb5.conf
	KeyTabPath      string // path of the keytab; "" for a ticket cache
	Principal       string // the client's principal, with a key in the keytab
	TicketCachePath string // path of the ticket cache; "" for the user's default
}

// TicketSource obtains Kerberos service tickets.
type TicketSource struct{ *client.Client }

// newTicketSource destroys the client once the TicketSource is unreachable. Otherwise the client's goroutine would renew
// its ticket forever, and a continuous backup opens a TicketSource at every interval.
func newTicketSource(cl *client.Client) *TicketSource {
	t := &TicketSource{cl}
	runtime.AddCleanup(t, (*client.Client).Destroy, cl)
	return t
}

// Open reads krb5.conf and the keytab or ticket cache, and returns a TicketSource. It does not contact the KDC yet.
func (c Credentials) Open() (*TicketSource, error) {
	conf, err := config.Load(c.Krb5ConfPath)
	var unsupported config.UnsupportedDirective
	if err != nil && !errors.As(err, &unsupported) {
		return nil, fmt.Errorf("read %s: %w", c.Krb5ConfPath, err)
	}
	if c.KeyTabPath != "" {
		keys, err := readKeyTab(c.KeyTabPath)
		if err != nil {
			return nil, err
		}
		name, realm, given := strings.Cut(c.Principal, "@")
		if !given {
			realm = conf.LibDefaults.DefaultRealm
		}
		return newTicketSource(client.NewWithKeytab(name, realm, keys, conf, client.DisablePAFXFAST(true))), nil
	}
	path := c.TicketCachePath
	if path == "" {
		path = os.Getenv("KRB5CCNAME")
		if path == "" {
			path = fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid())
		}
	}
	path = strings.TrimPrefix(path, "FILE:")
	cache, err := credentials.LoadCCache(path)
	if err != nil {
		return nil, fmt.Errorf("cannot read the ticket cache %s (run kinit to fill it): %w", path, err)
	}
	cl, err := client.NewFromCCache(cache, conf, client.DisablePAFXFAST(true))
	if err != nil {
		return nil, fmt.Errorf("ticket cache %s: %w", path, err)
	}
	return newTicketSource(cl), nil
}

// NewSASLClient starts authenticating to a service principal, such as zookeeper/host.
func (t *TicketSource) NewSASLClient(service string) (sasl.Client, error) {
	defer runtime.KeepAlive(t) // the client must not be destroyed while it is in use
	service, _, _ = strings.Cut(service, "@")
	ticket, key, err := t.GetServiceTicket(service)
	if err != nil {
		return nil, fmt.Errorf("cannot get a ticket for %s: %w", service, err)
	}
	return &initiator{ticket: ticket, key: key, client: t.Credentials.CName(), realm: t.Credentials.Domain()}, nil
}
