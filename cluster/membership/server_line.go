package membership

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"troupe/wire"
	"troupe/wire/properties"
)

// PeerType says whether a server votes.
type PeerType uint8

// The peer types.
const (
	Participant PeerType = iota
	Observer
)

func (t PeerType) String() string {
	if t == Observer {
		return "observer"
	}
	return "participant"
}

// Server is one server.N line.
type Server struct {
	ID            wire.ServerID
	Host          string // host name or IP address, without brackets
	QuorumPort    int
	ElectionPort  int
	More          []Address // further addresses besides this one
	Role          PeerType
	ClientAddress string // "" for every interface
	ClientPort    int    // 0 if the line has none
	SecureAddress string // address and port for TLS clients
	SecurePort    int
}

const serverForm = "want host:quorumPort:electionPort[:participant|observer][;[address:]clientPort[;[address:]secureClientPort]]"

// ParsePeerType parses the role in a server.N line: "participant" or "observer".
func ParsePeerType(s string) (PeerType, error) {
	switch strings.ToLower(s) {
	case "participant":
		return Participant, nil
	case "observer":
		return Observer, nil
	}
	return 0, errors.New("invalid server role: want participant or observer")
}

// ParseID parses a server id. Like Apache ZooKeeper, it accepts any Java long.
func ParseID(s string) (wire.ServerID, error) {
	n, err := strconv.ParseInt(s, 10, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return wire.Nobody, wire.MarshallingError.Because(fmt.Sprintf("want a number up to %d", int64(math.MaxInt64)))
	case err != nil:
		return wire.Nobody, wire.MarshallingError.Because("want a whole number after the dot, as in server.1")
	case wire.ServerID(n) == wire.Nobody:
		return wire.Nobody, errors.New("the server id -1 is reserved: choose another id")
	}
	return wire.ServerID(n), nil
}

// ParseServer parses what follows "server.N=".
func ParseServer(value string) (Server, error) {
	peer, client, _ := strings.Cut(value, ";")
	client, secure, _ := strings.Cut(client, ";") // the secure client port exists since ZooKeeper 3.10
	var s Server
	err := s.parseAddresses(peer)
	if err != nil {
		return Server{}, err
	}
	s.ClientAddress, s.ClientPort, err = parseClient(client)
	if err != nil {
		return s, fmt.Errorf("client port: %w", err)
	}
	s.SecureAddress, s.SecurePort, err = parseClient(secure)
	if err != nil {
		return s, fmt.Errorf("secure client port: %w", err)
	}
	return s, nil
}

// parseClient parses the client part of a server.N line, [address:]port, which follows a semicolon.
func parseClient(s string) (address string, port int, err error) {
	s = properties.TrimSpace(s)
	if s == "" {
		return "", 0, nil
	}
	if strings.Contains(s, ":") {
		fields, err := SplitHostFields(s)
		if err != nil {
			return "", 0, err
		}
		if len(fields) != 2 {
			return "", 0, errors.New(serverForm)
		}
		address, s = fields[0], fields[1]
	}
	port, err = ParsePort(s)
	return address, port, err
}

// SplitHostFields splits host:field:field at the colons. An IPv6 host must be in brackets.
func SplitHostFields(s string) ([]string, error) {
	s = properties.TrimSpace(s)
	name, rest, _ := strings.Cut(s, ":")
	if strings.HasPrefix(s, "[") {
		inside, after, ok := strings.Cut(s, "]")
		if !ok || after != "" && after[0] != ':' {
			return nil, errors.New("an IPv6 address must be in brackets, followed by a colon; " + serverForm)
		}
		name, rest = inside+"]", strings.TrimPrefix(after, ":")
	}
	h, err := ParseHost(properties.TrimSpace(name))
	if err != nil {
		return nil, fmt.Errorf("%w; %s", err, serverForm)
	}
	fields := []string{h}
	for field := range strings.SplitSeq(rest, ":") {
		fields = append(fields, properties.TrimSpace(field))
	}
	return fields, nil
}

// ParsePort parses a port number from 1 to 65535.
func ParsePort(s string) (int, error) {
	n, err := strconv.ParseInt(s, 10, 32)
	if err == nil && 0 < n && n <= math.MaxUint16 {
		return int(n), nil
	}
	reason := fmt.Sprintf("found %s, want a number from 1 to 65535", properties.TruncateAndEscape(s))
	if err == nil && n != 0 {
		return 0, wire.MarshallingError.Because(reason)
	}
	return 0, errors.New(reason)
}

// Line returns the value of the server line, with all defaults written out.
func (s Server) Line() string {
	line := fmt.Sprintf("%s:%v", s.addressList(), s.Role)
	if s.ClientPort != 0 {
		line += fmt.Sprintf(";%s:%d", javaHost(HostOrWildcard(s.ClientAddress)), s.ClientPort)
	}
	switch {
	case s.SecurePort == 0:
		return line
	case s.ClientPort == 0:
		line += ";"
	}
	return line + fmt.Sprintf(";%s:%d", javaHost(HostOrWildcard(s.SecureAddress)), s.SecurePort)
}

// Endpoints returns the server's peer and client addresses: its line without the role.
func (s Server) Endpoints() string {
	address, clients, _ := strings.Cut(s.Line(), ";")
	return strings.TrimSuffix(address, ":"+s.Role.String()) + ";" + clients
}

// IsVoter reports whether the server is a participant.
func (s Server) IsVoter() bool { return s.Role == Participant }

// HasClientPort reports whether the line has a client port, with or without TLS.
func (s Server) HasClientPort() bool { return s.ClientPort != 0 || s.SecurePort != 0 }

// WithClientPortsOf returns s with the client addresses and ports of another line.
func (s Server) WithClientPortsOf(other Server) Server {
	s.ClientAddress = other.ClientAddress
	s.ClientPort = other.ClientPort
	s.SecureAddress = other.SecureAddress
	s.SecurePort = other.SecurePort
	return s
}

// ClientPart returns what follows the first semicolon of the line, or "".
func (s Server) ClientPart() string {
	_, clients, _ := strings.Cut(s.Line(), ";")
	return clients
}
