package membership

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"troupe/wire"
)

// ParseHost validates a host name or IP address, and removes the brackets around an IPv6 address. It refuses the
// characters that act as separators in /zookeeper/config, even in the zone of an IPv6 address.
func ParseHost(s string) (string, error) {
	inner, bracketed := strings.CutPrefix(s, "[")
	if bracketed {
		var ok bool
		inner, ok = strings.CutSuffix(inner, "]")
		if !ok {
			return "", errors.New("the IPv6 address lacks its closing bracket ]")
		}
	}
	addr, err := netip.ParseAddr(inner)
	if bracketed && (err != nil || !addr.Is6()) {
		return "", errors.New("invalid host: only an IPv6 address may be written in brackets")
	}
	forbidden := `;|/\,[]"*#=`
	if err != nil {
		forbidden += ":"
	}
	for _, r := range inner {
		if r <= ' ' || r == 0x7f || strings.ContainsRune(forbidden, r) {
			return "", fmt.Errorf("the character %q cannot be in a host name", r)
		}
	}
	if inner == "" {
		return "", errors.New("the host name in the address is empty")
	}
	return inner, nil
}

// SameHost compares two hosts as text, and does not look up names.
func SameHost(a, b string) bool {
	x, errA := netip.ParseAddr(a)
	y, errB := netip.ParseAddr(b)
	if errA == nil && errB == nil {
		return x == y
	}
	return strings.EqualFold(a, b)
}

// IsWildcard reports whether a host stands for every interface.
func IsWildcard(s string) bool {
	addr, err := netip.ParseAddr(s)
	return s == "" || err == nil && addr.IsUnspecified()
}

// HostOrWildcard returns the host, or 0.0.0.0 if it is empty.
func HostOrWildcard(host string) string { return cmp.Or(host, "0.0.0.0") }

// javaHost formats a host as Java does in host:port: an IPv6 address is written in full, and in brackets.
func javaHost(host string) string {
	addr, err := netip.ParseAddr(host)
	if err != nil || !addr.Is6() {
		return host
	}
	return "[" + wire.FormatIPLikeJava(addr) + "]"
}
