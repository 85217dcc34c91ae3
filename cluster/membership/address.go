package membership

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"troupe/wire"
	"troupe/wire/properties"
)

// Address is the host, quorum port and election port at which other servers reach a server.
type Address struct {
	Host         string // host name or IP address, without brackets
	QuorumPort   int
	ElectionPort int
}

// ErrMultiAddressDisabled is the error for a server line with several addresses while multiAddress.enabled is false.
var ErrMultiAddressDisabled = errors.New("a server can have several addresses only with multiAddress.enabled=true on all servers")

// Addresses returns all addresses of a server, in the order of its line.
func (s Server) Addresses() []Address {
	return append([]Address{{s.Host, s.QuorumPort, s.ElectionPort}}, s.More...)
}

// Equal reports whether the lines of two servers have the same meaning.
func (s Server) Equal(other Server) bool { return s.ID == other.ID && s.Line() == other.Line() }

// QuorumAddress returns the server's quorum addresses as host:port, separated by "|", the format of package link.
func (s Server) QuorumAddress() string {
	var all []string
	for _, a := range s.Addresses() {
		all = append(all, a.quorumAddress())
	}
	return strings.Join(all, "|")
}

// FirstQuorumAddress returns host:port of the first address.
func (s Server) FirstQuorumAddress() string { return s.Addresses()[0].quorumAddress() }

// CanonicalAddress is FirstQuorumAddress in the form in which addresses can be compared. It is "" for the zero Server.
func (s Server) CanonicalAddress() string { return QuorumAddress(s.FirstQuorumAddress()) }

// quorumAddress is net.JoinHostPort, which a pure package cannot import.
func (a Address) quorumAddress() string {
	if strings.Contains(a.Host, ":") {
		return "[" + a.Host + "]:" + strconv.Itoa(a.QuorumPort)
	}
	return a.Host + ":" + strconv.Itoa(a.QuorumPort)
}

// addressList formats the server's addresses as Apache ZooKeeper does: sorted by host, and separated by "|".
func (s Server) addressList() string {
	list := s.Addresses()
	slices.SortStableFunc(list, func(a, b Address) int {
		return cmp.Compare(strings.Trim(javaHost(a.Host), "[]"), strings.Trim(javaHost(b.Host), "[]"))
	})
	var all []string
	for _, a := range list {
		all = append(all, fmt.Sprintf("%s:%d:%d", javaHost(a.Host), a.QuorumPort, a.ElectionPort))
	}
	return strings.Join(all, "|")
}

// parseAddresses parses what precedes the first semicolon of a server line: addresses with | between them. The
// server's role may follow any of them.
func (s *Server) parseAddresses(value string) error {
	var all []Address
	role := ""
	for one := range strings.SplitSeq(strings.TrimRight(properties.TrimSpace(value), "|"), "|") {
		a, r, err := parseAddress(one)
		if err != nil {
			return err
		}
		if r != "" {
			t, err := ParsePeerType(r)
			if err != nil {
				return err
			}
			if role != "" && t != s.Role {
				return errors.New("the addresses in one server line have different roles; use either participant or observer for all addresses")
			}
			role, s.Role = r, t
		}
		if !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	s.Host, s.QuorumPort, s.ElectionPort, s.More = all[0].Host, all[0].QuorumPort, all[0].ElectionPort, all[1:]
	return nil
}

// parseAddress parses host:quorumPort:electionPort and the role that may follow.
func parseAddress(value string) (a Address, role string, err error) {
	fields, err := SplitHostFields(value)
	if err != nil {
		return a, "", err
	}
	if len(fields) < 3 || len(fields) > 4 {
		return a, "", errors.New(serverForm)
	}
	a.Host = fields[0]
	a.QuorumPort, err = ParsePort(fields[1])
	if err != nil {
		return a, "", fmt.Errorf("quorum port: %w", err)
	}
	a.ElectionPort, err = ParsePort(fields[2])
	if err != nil {
		return a, "", fmt.Errorf("election port: %w", err)
	}
	if a.QuorumPort == a.ElectionPort {
		return a, "", errors.New("the quorum port and the election port must differ")
	}
	if len(fields) == 4 {
		if fields[3] == "" {
			return a, "", errors.New("invalid server role: want participant or observer")
		}
		role = fields[3]
	}
	return a, role, nil
}

// SharesAddress reports whether two servers have a host and quorum port in common.
func (s Server) SharesAddress(other Server) bool {
	return slices.ContainsFunc(s.Addresses(), func(a Address) bool {
		return slices.ContainsFunc(other.Addresses(), func(b Address) bool {
			return a.QuorumPort == b.QuorumPort && SameHost(a.Host, b.Host)
		})
	})
}

// QuorumAddress returns host:port of a server line, which has host:port:port. An IPv6 address gets its canonical form,
// so that results can be compared.
func QuorumAddress(server string) string {
	address, _, _ := strings.Cut(server, ";")
	host := address
	rest := ""
	if end := strings.LastIndexByte(address, ']'); end >= 0 {
		host = address[:end+1]
		rest = address[end+1:]
		if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
			host = "[" + ip.String() + "]"
		}
	} else {
		host, rest, _ = strings.Cut(address, ":")
		rest = ":" + rest
	}
	port, _, _ := strings.Cut(strings.TrimPrefix(rest, ":"), ":")
	if host == "" || port == "" {
		return ""
	}
	return host + ":" + port
}

// IDAt returns the id of the server at an address, which is host:port or the value of a server.N line.
func (l Membership) IDAt(address string) (id wire.ServerID, listed bool) {
	for _, s := range l.Servers {
		if s.CanonicalAddress() == QuorumAddress(address) {
			return s.ID, true
		}
	}
	return 0, false
}
