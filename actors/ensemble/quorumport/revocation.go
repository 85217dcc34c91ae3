package quorumport

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"maps"
	"slices"
	"sync"

	"troupe/actors/internal/security/revocation"
	"troupe/actors/security/trust"
)

// A connection rests on the credentials of its handshake, on both sides, for as long as it lasts. So a Security keeps its open
// connections, and judges them again after a reload.

var errRevoked = errors.New("a reload has revoked the peer's secret or certificate")

// authentication is what the two sides of a connection have presented.
type authentication struct {
	security Security
	isDialer bool
	own      []tls.Certificate
	peer     *x509.Certificate
	accepted *revocation.Accepted // nil with a quorum secret
}

// openSockets are the authenticated connections of a Security.
type openSockets struct {
	mu  sync.Mutex
	all map[*Socket]bool
}

func newOpenSockets() *openSockets { return &openSockets{all: make(map[*Socket]bool)} }

func (o *openSockets) set(s *Socket, isOpen bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if isOpen {
		o.all[s] = true
	} else {
		delete(o.all, s)
	}
}

// handshake is one side of a TLS handshake that has not ended.
type handshake struct {
	security Security
	isDialer bool
	config   *tls.Config
	verifier *revocation.Verifier // nil with a quorum secret
	anchors  *trust.Anchors       // as loaded at the beginning
}

func (s Security) beginHandshake(isDialer bool, hosts []string) handshake {
	h := handshake{security: s, isDialer: isDialer, config: s.config(isDialer, hosts)}
	if s.stores != nil {
		anchors := func() *trust.Anchors { return anchorsOf(s.stores.Loaded(), isDialer) }
		h.verifier = &revocation.Verifier{Anchors: anchors, Use: x509.ExtKeyUsageAny, Checker: s.revocation}
		h.anchors = anchors()
	}
	return h
}

// finish records the credentials of a handshake that has succeeded. A reload changes the credentials first, and then looks
// at the connections, so either that reload or this function finds a revocation. After an error, the caller closes the socket.
func (h handshake) finish(socket *Socket, state tls.ConnectionState) error {
	a := &authentication{security: h.security, isDialer: h.isDialer, own: h.config.Certificates, peer: state.PeerCertificates[0]}
	if h.verifier != nil {
		a.accepted = h.verifier.Accept(state.PeerCertificates, h.anchors)
	}
	socket.authentication.Store(a)
	h.security.open.set(socket, true)
	if socket.IsRevoked() {
		return errRevoked
	}
	return nil
}

// Sockets returns the open connections, dialed and accepted, whose peers have authenticated.
func (s Security) Sockets() []*Socket {
	if s.open == nil {
		return nil
	}
	s.open.mu.Lock()
	defer s.open.mu.Unlock()
	return slices.Collect(maps.Keys(s.open.all))
}

// Certificates returns the certificates of the peers that are connected.
func (s Security) Certificates() (all []*revocation.Accepted) {
	for _, socket := range s.Sockets() {
		if accepted := socket.authentication.Load().accepted; accepted != nil {
			all = append(all, accepted)
		}
	}
	return all
}

// IsRevoked reports whether the peer has authenticated with a secret that was dropped since, or with a certificate that was withdrawn.
func (s *Socket) IsRevoked() bool {
	switch a := s.authentication.Load(); {
	case a == nil:
		return false
	case a.security.UsesSecret():
		return !a.security.secrets().accepts(a.peer)
	default:
		return a.accepted.IsWithdrawn()
	}
}

// IsOutdated reports whether this server has replaced the secret or the certificate with which it has authenticated.
func (s *Socket) IsOutdated() bool {
	a := s.authentication.Load()
	isSame := func(x, y tls.Certificate) bool { return slices.EqualFunc(x.Certificate, y.Certificate, bytes.Equal) }
	return a != nil && !slices.EqualFunc(a.own, a.security.ownCertificates(a.isDialer), isSame)
}
