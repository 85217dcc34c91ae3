package actors

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/clientconn/listeners"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
	"troupe/actors/telemetry/event"
)

// clientPorts holds the plaintext and TLS client listeners. At most one of them is nil.
type clientPorts struct {
	plain, secure net.Listener
	tlsPolicy     *tlsserver.Policy // nil if TLS is disabled for clients
}

// openClientPorts opens the client listeners, and stores the ports that the kernel has assigned in cfg.
func openClientPorts(cfg *config.Config, events *event.Bus, log zerolog.Logger) (d clientPorts, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, d.close())
		}
	}()
	s := &cfg.Secure
	if s.TLSEnabled() {
		d.tlsPolicy, err = tlsserver.Open(s.Settings, tlsstore.ForClients, events, log)
		if err != nil {
			return d, fmt.Errorf("cannot set up TLS for clients: %w", err)
		}
	}
	if !s.Only {
		d.plain, cfg.ClientPort, err = listenAt(cfg.ClientPortBinding(), cfg.TCPKeepAlive, log)
		if err != nil {
			return d, fmt.Errorf("client port: %w", err)
		}
	}
	if s.Port != 0 {
		d.secure, s.Port, err = listenAt(cfg.TLSClientBinding(), cfg.TCPKeepAlive, log)
		if err != nil {
			return d, fmt.Errorf("secure client port: %w", err)
		}
	}
	return d, nil
}

func listenAt(b config.Binding, keepAlive bool, log zerolog.Logger) (net.Listener, int, error) {
	// Disable Go's default TCP keepalive unless it is configured, since enabling it costs four system calls per
	// connection.
	var lc net.ListenConfig
	if !keepAlive {
		lc.KeepAlive = -1
	}
	ln, err := listeners.Open(b, func(network, address string) (net.Listener, error) {
		return lc.Listen(context.Background(), network, address)
	}, log)
	if err != nil {
		return nil, 0, err
	}
	return ln, ln.Addr().(*net.TCPAddr).Port, nil
}

// addrs returns the default client address, which is plaintext if possible, and the TLS address, if any.
func (d clientPorts) addrs() (addr, secure net.Addr) {
	if d.secure != nil {
		secure = d.secure.Addr()
	}
	if d.plain == nil {
		return secure, secure
	}
	return d.plain.Addr(), secure
}

// SecureAddr returns the address of the TLS client port, or nil if there is none.
func (s *Server) SecureAddr() net.Addr { return s.current().tlsAddr }

func (d clientPorts) close() (err error) {
	for _, ln := range []net.Listener{d.plain, d.secure} {
		if ln != nil {
			err = errors.Join(err, ln.Close())
		}
	}
	return err
}

// certificateSecurity authenticates peers with the quorum key store and trust store.
func certificateSecurity(cfg *config.Config, events *event.Bus, log zerolog.Logger) (quorumport.Security, error) {
	q := cfg.QuorumTLS
	own, err := q.Stores().Open()
	if err != nil {
		return quorumport.Security{}, fmt.Errorf("quorum TLS: %w", err)
	}
	own.CheckReloads(func(next *tlsstore.Credentials) error { return checkPeerCredentials(cfg, next) })
	own.Register(tlsstore.ForPeers, q.Reload, tlsserver.NewReloadLogger(events, log, tlsstore.ForPeers))
	return quorumport.AuthByQuorumTLS(own, q), nil
}
