package apache

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/internal/security/revocation"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
	"troupe/actors/security/trust"
	"troupe/actors/telemetry/event"
)

// security is the set of protections on a connection to an old server.
type security uint8

const (
	withSASL security = 1 << iota
	withTLS
)

func (s security) String() string {
	return [...]string{"plaintext", "SASL", "TLS", "TLS+SASL"}[s]
}

func (s security) includes(other security) bool { return s&other == other }

// dialer connects to the quorum and election ports of the old servers. ZooKeeper does not negotiate TLS or SASL, and
// the new ensemble may be configured with more security than the old one has. So the dialer tries what is configured
// first, and then less. But once an old server has answered the handshake of a protection, the dialer never connects
// without it, even if that handshake has failed.
type dialer struct {
	config *config.Config
	log    zerolog.Logger
	events *event.Bus

	mu          sync.Mutex
	offered     security // the protections whose handshakes an old server has answered
	accepted    security
	anyAccepted bool

	registerStores sync.Once // sets the following fields at the first TLS handshake
	stores         atomic.Pointer[tlsstore.Credentials]
	revocation     *revocation.Checker
}

// refusedError reports that an old server has accepted the TCP connection, but not this server.
type refusedError struct {
	error
	lasting bool // no handshake has ever succeeded, so a setting is probably wrong
}

// configured returns the protections for which this server has credentials.
func (d *dialer) configured() (s security) {
	if d.config.FollowTLS != nil {
		s |= withTLS
	}
	if d.config.FollowLogin.User != "" {
		s |= withSASL
	}
	return s
}

// candidates returns the protections to try, in order, and whether the first of them has been accepted before.
func (d *dialer) candidates() (list []security, known bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.anyAccepted && d.accepted.includes(d.offered) {
		list = append(list, d.accepted)
	}
	for _, s := range []security{withTLS | withSASL, withTLS, withSASL, 0} {
		if d.configured().includes(s) && s.includes(d.accepted|d.offered) && !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list, d.anyAccepted
}

// connect dials an old server, secures the connection, and passes it to use, which returns nil if the server has
// accepted it. use then owns the connection. hello, unless nil, returns what the port expects between TLS and SASL.
func (d *dialer) connect(ctx context.Context, address string, hello func(net.Conn) []byte, use func(net.Conn) error) error {
	candidates, known := d.candidates()
	var failures []string
	required := security(0)
	onlyTimeouts := true
	for _, s := range candidates {
		if !s.includes(required | d.offers()) {
			continue
		}
		raw, err := dial(ctx, address)
		if err != nil {
			return err
		}
		stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
		conn, err := d.secure(ctx, raw, address, s, hello)
		if err == nil {
			err = use(conn)
		}
		stop()
		if err == nil {
			d.onAccepted(address, s, failures)
			return nil
		}
		_ = raw.Close()
		onlyTimeouts = onlyTimeouts && errors.Is(err, os.ErrDeadlineExceeded)
		if s.includes(withTLS) && !raw.hasRefusedTLS() { // a timeout, for example, does not show that there is no TLS
			required |= withTLS
		}
		if d.configured() == 0 {
			failures = append(failures, err.Error())
		} else {
			failures = append(failures, fmt.Sprintf("with %v: %v", s, err))
		}
	}
	text := strings.Join(failures, "; ")
	switch {
	case onlyTimeouts: // the old server hangs, or the port is not a quorum port
		return errors.New(text)
	case !known:
		return refusedError{errors.New(text + d.hint()), true}
	}
	return refusedError{errors.New(text), false}
}

// redial secures another connection to the leader, in the way that it has accepted.
func (d *dialer) redial(ctx context.Context, address string) (net.Conn, error) {
	candidates, _ := d.candidates()
	raw, err := dial(ctx, address)
	if err != nil {
		return nil, err
	}
	conn, err := d.secure(ctx, raw, address, candidates[0], nil)
	if err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	return conn, nil
}

func (d *dialer) offers() security {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.offered
}

func (d *dialer) onOffered(s security) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.offered |= s
}

// weakness describes how the connections have less security than is configured, or returns "".
func (d *dialer) weakness() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.anyAccepted || d.accepted == d.configured() {
		return ""
	}
	return fmt.Sprintf("%v instead of %v", d.accepted, d.configured())
}

// hint names the likely causes of a refusal, since an old server closes the connection without giving one.
func (d *dialer) hint() string {
	var hints []string
	if d.offers() == 0 {
		hints = append(hints, "'follow' must name the quorum port, the first one in a server.N line")
	}
	if d.offers() == 0 && !d.configured().includes(withTLS) {
		hints = append(hints, "if the old servers have quorum TLS, set sslQuorum=true and the ssl.quorum stores here too")
	}
	if d.offers() == withTLS {
		hints = append(hints, "each side must trust the other's certificate, and it must match that side's address")
	}
	if !d.configured().includes(withSASL) {
		hints = append(hints, "if they require SASL from their peers, set quorum.auth.enableSasl=true here, with their JAAS section QuorumLearner")
	}
	return " (" + strings.Join(append(hints, "the old leader's log has the cause"), "; ") + ")"
}

func (d *dialer) onAccepted(address string, s security, failures []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.anyAccepted && s != d.configured() {
		event.Event{Type: event.TakeoverWeakerSecurity, Detail: fmt.Sprintf("%v instead of %v", s, d.configured())}.Emit(d.events, d.log).
			Str("address", address).Stringer("configured", d.configured()).Stringer("used", s).Str("why", strings.Join(failures, "; ")).
			Msg("the connection to the old ensemble has less security than is configured here; protect the old servers' quorum ports with a firewall")
	}
	d.anyAccepted = true
	d.accepted |= s
}

// secure performs the handshakes that precede ZooKeeper's own protocol.
func (d *dialer) secure(ctx context.Context, raw *observedConn, address string, s security, hello func(net.Conn) []byte) (net.Conn, error) {
	conn := raw.Conn
	// A server that expects neither TLS nor SASL may take a handshake for the start of a packet, and wait for the rest.
	if err := conn.SetDeadline(time.Now().Add(securityTimeout)); err != nil {
		return nil, err
	}
	if s.includes(withTLS) {
		settings, err := d.tlsConfig(ctx, address)
		if err != nil {
			return nil, err
		}
		client, err := raw.startTLS(settings)
		if raw.hasOfferedTLS() {
			d.onOffered(withTLS)
		}
		if err != nil {
			return nil, fmt.Errorf("the TLS handshake failed: %w", err)
		}
		conn = abruptTLSConn{client}
	}
	if hello != nil {
		if _, err := conn.Write(hello(conn)); err != nil {
			return nil, err
		}
	}
	if s.includes(withSASL) {
		if err := authenticate(conn, d.config.WithCurrentCredentials().FollowLogin, func() { d.onOffered(withSASL) }); err != nil {
			return nil, err
		}
	}
	return conn, conn.SetDeadline(time.Time{})
}

// securityTimeout limits the TLS and SASL handshakes of one connection together.
const securityTimeout = 10 * time.Second

// abruptTLSConn closes without a close_notify alert. Sending one can block, and an actor closes the connection.
type abruptTLSConn struct{ *tls.Conn }

func (c abruptTLSConn) Close() error { return c.NetConn().Close() }

// keyMaterial returns the current content of the quorum stores.
func (d *dialer) keyMaterial() (tlsstore.KeyMaterial, error) {
	if d.stores.Load() == nil {
		q := d.config.FollowTLS
		stores, err := q.Stores().Open()
		if err != nil {
			return tlsstore.KeyMaterial{}, err
		}
		d.registerStores.Do(func() {
			const what = "certificates for the old ensemble"
			stores.Register(what, q.Reload, tlsserver.NewReloadLogger(d.events, d.log, what))
			d.revocation = revocation.New(q.TrustStore.Revocation)
			d.stores.Store(stores)
		})
	}
	return d.stores.Load().Current(), nil
}

// tlsConfig verifies an old server as its peers would. Go's default allows TLS 1.2, which older ZooKeeper releases need.
func (d *dialer) tlsConfig(ctx context.Context, address string) (*tls.Config, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	own, err := d.keyMaterial()
	if err != nil {
		return nil, err
	}
	q := d.config.FollowTLS
	settings := &tls.Config{Certificates: trust.SortKeysByPreference(own.ClientKeys, x509.ExtKeyUsageClientAuth)}
	return own.Trust.ClientConfig(settings, "", func(chains [][]*x509.Certificate) error {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		if !q.AnyName {
			if err := trust.VerifyHostOrAddress(ctx, net.DefaultResolver, chains[0][0], host, !q.NoReverseLookup); err != nil {
				return fmt.Errorf("the old server's certificate is not valid for its host (ssl.quorum.hostnameVerification=false disables this check): %w", err)
			}
		}
		return d.revocation.CheckAnyChain(ctx, chains)
	}), nil
}
