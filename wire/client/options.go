package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"troupe/wire"
)

// Defaults of Options.
const (
	DefaultPort           = "2181"
	DefaultSessionTimeout = 10 * time.Second
	DefaultMaxFrame       = 64 << 20
)

// RecommendedFallbackDelay is a value for Options.FallbackDelay that a healthy server nearby does not reach.
const RecommendedFallbackDelay = 200 * time.Millisecond

// Options configure a Conn or a Session. Only Servers is required.
type Options struct {
	// Servers are addresses host:port, tried in this order.
	Servers []string
	// Chroot is prefixed to every path that is sent, and removed from every path that is received; ""
	// is none.
	Chroot string
	// SessionTimeout is the timeout that is asked for. Conn.SessionTimeout returns the one that the
	// server granted.
	SessionTimeout time.Duration
	// ConnectTimeout limits the dial and handshake with one server. 0 means a third of SessionTimeout divided by the
	// number of servers, and at least a second, so that the session survives one pass over unresponsive servers.
	ConnectTimeout time.Duration
	// FallbackDelay, if not 0, is how long an attempt to open a new session runs before the next server is tried as
	// well, so that a silent server costs only this delay. The first session wins, and the others are closed. Dial,
	// TLS and Login may then be called for several servers at once.
	FallbackDelay time.Duration
	// RetryPause is how long a Session waits after a failed attempt to connect before it tries the
	// next server. 0 stands for 50 ms, which doubles with each failure up to a second. After a
	// connection is lost, the first attempt is made at once.
	RetryPause time.Duration
	// Session and Password identify the session to resume. If Session is 0, a new session is created.
	Session  wire.SessionID
	Password []byte
	// LastZxidSeen is sent to the server, which refuses a client that has seen a later zxid than its
	// own.
	LastZxidSeen wire.Zxid
	// Dial connects to a server; nil connects by TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// TLS returns the settings for a connection to a host; see SameTLS. With nil the client connects without TLS.
	TLS func(host string) *tls.Config
	// Login starts a SASL exchange on each new connection; see PasswordLogin. nil disables SASL.
	Login func(server string) (Login, error)
	// Auth has credentials that each new connection adds, after the SASL exchange.
	Auth []wire.Auth
	// ReadOnly accepts a server that is partitioned from its quorum and serves only reads.
	ReadOnly bool
	// OldHello leaves the readOnly byte out of the handshake, as clients before
	// 3.4 did.
	OldHello bool
	// MaxFrame is the longest reply accepted, in bytes.
	MaxFrame int
	// OnEvent is called with every watch event, in order with the replies. It runs on the goroutine of
	// the callbacks and must not block.
	OnEvent func(wire.WatchEvent)
	// OnWrite, if not nil, is called before each request that may change a znode or the membership.
	OnWrite func()
}

// ParseServers parses a connect string, "host:port,host:port/chroot". Ports may be left out.
func ParseServers(connect string) (servers []string, chroot string, err error) {
	hosts, path, found := strings.Cut(connect, "/")
	chroot = strings.TrimRight(path, "/")
	if found && chroot != "" {
		chroot = "/" + chroot
		if !wire.ValidPath(chroot) {
			return nil, "", fmt.Errorf("connect string %q: invalid chroot %q", connect, chroot)
		}
	}
	for host := range strings.SplitSeq(hosts, ",") {
		host = strings.TrimSpace(host)
		if host == "" {
			continue
		}
		if _, _, err := net.SplitHostPort(host); err != nil {
			host = net.JoinHostPort(strings.Trim(host, "[]"), DefaultPort)
		}
		servers = append(servers, host)
	}
	if len(servers) == 0 {
		return nil, "", fmt.Errorf("connect string %q names no server", connect)
	}
	return servers, chroot, nil
}

func (o Options) withDefaults() (Options, error) {
	if len(o.Servers) == 0 {
		return o, errors.New("no servers to connect to")
	}
	if o.Chroot == "/" {
		o.Chroot = ""
	}
	if o.Chroot != "" && !wire.ValidPath(o.Chroot) {
		return o, fmt.Errorf("invalid chroot %q", o.Chroot)
	}
	if o.Dial == nil {
		o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
	o.SessionTimeout = cmp.Or(o.SessionTimeout, DefaultSessionTimeout)
	o.ConnectTimeout = cmp.Or(o.ConnectTimeout, max(o.SessionTimeout/time.Duration(3*len(o.Servers)), time.Second))
	o.MaxFrame = cmp.Or(o.MaxFrame, DefaultMaxFrame)
	if o.OnEvent == nil {
		o.OnEvent = func(wire.WatchEvent) {}
	}
	return o, nil
}

// overlapsAttempts reports whether FallbackDelay applies. It does not when a session is resumed, because a late handshake
// would take the session from the server that has answered first.
func (o Options) overlapsAttempts() bool {
	return o.FallbackDelay > 0 && o.Session == 0 && len(o.Servers) > 1
}

// SameTLS returns a function for Options.TLS that uses one TLS configuration for all hosts. It returns nil if that
// configuration is nil. Without a ServerName, each server's certificate must be valid for its host in Options.Servers.
func SameTLS(settings *tls.Config) func(host string) *tls.Config {
	if settings == nil {
		return nil
	}
	return func(string) *tls.Config { return settings }
}
