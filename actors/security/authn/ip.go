package authn

import (
	"net/netip"
	"strconv"
	"strings"

	"troupe/wire"
)

// ipScheme is the scheme that identifies a client by its IP address.
type ipScheme struct{ rejectAllScheme }

// Authenticate adds no identity: the address is already known from the connection.
func (ipScheme) Authenticate(*Settings, []byte) ([]wire.ID, Outcome) { return nil, Authenticated }

func (ipScheme) IsValidID(id string) bool {
	_, ok := parseRange(id)
	return ok
}

func (ipScheme) Matches(acl, id string) bool {
	want, ok := parseRange(acl)
	have, ok2 := parseIP(id)
	return ok && ok2 && want.Contains(have)
}

// parseRange parses an address with an optional prefix length.
func parseRange(s string) (netip.Prefix, bool) {
	s, length, masked := strings.Cut(s, "/")
	addr, ok := parseIP(s)
	bits := addr.BitLen()
	if ok && masked {
		n, err := strconv.Atoi(length)
		if err != nil || n < 0 || n > bits {
			return netip.Prefix{}, false
		}
		bits = n
	}
	return netip.PrefixFrom(addr, bits), ok
}

// parseIP parses an address as ZooKeeper does: the numbers of an IPv4 address may have signs and
// leading zeros, and an IPv6 address has neither a part in IPv4's form nor a zone.
func parseIP(s string) (netip.Addr, bool) {
	if strings.Contains(s, ":") {
		addr, err := netip.ParseAddr(s)
		return addr, err == nil && !strings.ContainsAny(s, ".%")
	}
	parts := strings.Split(s, ".")
	var v4 [4]byte
	if len(parts) != len(v4) {
		return netip.Addr{}, false
	}
	for i, p := range parts {
		v, err := strconv.Atoi(p)
		if err != nil || v < 0 || v > 255 {
			return netip.Addr{}, false
		}
		v4[i] = byte(v)
	}
	return netip.AddrFrom4(v4), true
}
