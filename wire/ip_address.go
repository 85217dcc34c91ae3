package wire

import (
	"fmt"
	"net/netip"
	"strings"
)

// FormatIPLikeJava formats an IP address as Java does, without the "::" abbreviation in IPv6.
func FormatIPLikeJava(addr netip.Addr) string {
	if !addr.Is6() {
		return addr.String()
	}
	bytes := addr.As16()
	groups := make([]string, 8)
	for i := range groups {
		groups[i] = fmt.Sprintf("%x", uint16(bytes[2*i])<<8|uint16(bytes[2*i+1]))
	}
	return strings.Join(groups, ":")
}
