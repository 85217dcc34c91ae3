package daemon

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"regexp"
	"time"

	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/wire"
	"troupe/wire/probe"
)

const (
	probeTimeout    = 5 * time.Second
	maxSrvrReply    = 64 << 10 // size limit for the reply to srvr, which has a few hundred bytes
	maxConnectReply = 256      // size limit for a connect response, which has at most 41 bytes
)

// impossibleSessionID is a session id that cannot exist: its top byte, the server id, is 255, which no server has.
const impossibleSessionID = wire.SessionID(-1)

// notWhitelisted is part of ZooKeeper's answer to a four-letter word that the configuration does not allow.
const notWhitelisted = "is not in the whitelist"

var modeLine = regexp.MustCompile(`(?m)^Mode: ([\w-]+)$`)

// ClientAddress returns the local address of a configuration's client port, or of its TLS port if it has no plaintext port.
func ClientAddress(cfg *config.Config) (host string, port int) {
	host, port = cfg.ClientAddress, cfg.ClientPort
	if cfg.Secure.Only {
		host, port = cfg.Secure.Address, cfg.Secure.Port
	}
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host = "localhost"
	}
	return host, port
}

// errNotServing is the result of a probe that reaches a server that does not serve clients.
var errNotServing = errors.New("the server does not serve clients")

// ServerMode asks the server at the client port of cfg for its mode, such as leader or standalone. The mode is "unknown"
// for a member of an ensemble that does not allow srvr. It returns an error if the server does not serve clients.
func ServerMode(ctx context.Context, cfg *config.Config) (state.Role, error) {
	r, err := probeMode(ctx, cfg)
	return r.Mode, err
}

// ProbeResult is what a probe has learnt about a server that serves clients.
type ProbeResult struct {
	Mode        state.Role
	IsAtLimit   bool // the server refuses further connections from this machine
	Certificate *CertificateWarning
}

func probeMode(ctx context.Context, cfg *config.Config) (r ProbeResult, err error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	r.Mode, err = modeByClientPort(ctx, cfg)
	if errors.Is(err, ErrProbeUnanswered) {
		return probeAtLimit(ctx, cfg)
	}
	return r, err
}

func modeByClientPort(ctx context.Context, cfg *config.Config) (state.Role, error) {
	if mode, ok := modeBySocket(ctx, cfg); ok {
		if mode == state.RoleNone {
			return "", errNotServing
		}
		return mode, nil
	}
	answer, err := exchange(ctx, cfg, []byte("srvr"), maxSrvrReply)
	if isUnanswered(answer, err) {
		return "", ErrProbeUnanswered
	}
	if err != nil {
		return "", err
	}
	// In a migration, the old server may still have this port. Its "follower" would pass for a completed cutover.
	if len(cfg.Follow) > 0 && isFromApache(answer) {
		return "", errors.New("the client port still belongs to Apache ZooKeeper")
	}
	if m := modeLine.FindSubmatch(answer); m != nil {
		return state.Role(m[1]), nil
	}
	// Any other answer settles the question. A second probe could find that the server has begun to serve since.
	if !bytes.Contains(answer, []byte(notWhitelisted)) {
		return "", errNotServing
	}
	if err := checkServing(ctx, cfg); err != nil {
		return "", err
	}
	if cfg.Ensemble() {
		return "unknown", nil
	}
	return state.RoleStandalone, nil
}

func isFromApache(srvr []byte) bool {
	return bytes.HasPrefix(srvr, []byte("Zookeeper version: ")) && !bytes.Contains(srvr, []byte("-troupe"))
}

// checkServing returns an error unless the server answers a connect request for a nonexistent session. Only a server that
// serves clients answers it.
func checkServing(ctx context.Context, cfg *config.Config) error {
	var e wire.Encoder
	e.ConnectRequestFrame(&wire.ConnectRequest{Session: impossibleSessionID, Password: make([]byte, wire.PasswordSize)})
	answer, err := exchange(ctx, cfg, e.Bytes(), maxConnectReply)
	if err != nil {
		return err
	}
	if len(answer) < 4 || int(binary.BigEndian.Uint32(answer)) != len(answer)-4 {
		return errNotServing
	}
	if _, err := wire.DecodeConnectResponse(answer[4:]); err != nil {
		return fmt.Errorf("the server does not speak the ZooKeeper protocol: %w", err)
	}
	return nil
}

// exchange sends a request, and reads until the server closes the connection.
func exchange(ctx context.Context, cfg *config.Config, request []byte, limit int64) ([]byte, error) {
	conn, err := dial(ctx, cfg)
	if err != nil {
		return nil, err
	}
	return probe.Exchange(ctx, conn, request, limit)
}

// Ping returns an error if nothing answers on cfg's client port. An unavailable server also answers.
func Ping(ctx context.Context, cfg *config.Config) error {
	if _, ok := modeBySocket(ctx, cfg); ok {
		return nil
	}
	answer, err := exchange(ctx, cfg, []byte("srvr"), maxSrvrReply)
	if isUnanswered(answer, err) {
		if _, err = probeAtLimit(ctx, cfg); errors.Is(err, errNotServing) {
			return nil
		}
	}
	return err
}
