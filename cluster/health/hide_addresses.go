package health

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"troupe/wire"
)

// Hidden stands for a host, an address or a directory in a report for a caller who has not authenticated.
const Hidden = "(hidden)"

var (
	wordPattern = regexp.MustCompile("[^\\s\"'`(),;=|]*[^\\s\"'`(),;=|.:]")
	portPattern = regexp.MustCompile(`[^:]:\d+$`)
)

// WithoutAddresses returns a copy of the report without hosts, addresses and directories. It keeps ports, so that a caller
// can combine them with the address that it has dialed.
func (r Report) WithoutAddresses() Report {
	var hosts []string
	r.Members = slices.Clone(r.Members)
	for i := range r.Members {
		m := &r.Members[i]
		hosts = append(hosts, m.Host)
		m.Host = Hidden
		m.ClientAddress = ""
		m.AdminURL = withoutHost(m.AdminURL)
		if m.UnreachableAddress != "" {
			m.UnreachableAddress = Hidden
		}
		if strings.Trim(strings.ReplaceAll(m.ClientPorts, "0.0.0.0:", ""), "0123456789;") != "" {
			m.ClientPorts = ""
		}
	}
	r.Problems = hideInTexts(r.Problems, hosts)
	r.Warnings = hideInTexts(r.Warnings, hosts)
	return r
}

// withoutHost keeps only whether an admin server is on the usual loopback address.
func withoutHost(adminURL string) string {
	scheme, address, _ := strings.Cut(adminURL, "://")
	colon := strings.LastIndexByte(address, ':')
	switch {
	case colon < 0:
		return ""
	case slices.Contains([]string{"localhost", "127.0.0.1", "[::1]"}, address[:colon]):
		return scheme + "://localhost" + address[colon:]
	}
	return scheme + "://" + address[colon:]
}

func hideInTexts(texts, hosts []string) []string {
	texts = slices.Clone(texts)
	for i, text := range texts {
		texts[i] = wordPattern.ReplaceAllStringFunc(text, func(word string) string {
			_, err := netip.ParseAddr(strings.Trim(word, "[]"))
			isAddress := err == nil || portPattern.MatchString(word) || slices.Contains(hosts, word)
			if isAddress || strings.HasPrefix(word, "/") {
				return Hidden
			}
			return word
		})
	}
	return texts
}

// RevealAddress gives a member whose address is hidden the one that the caller knows.
func (r Report) RevealAddress(id wire.ServerID, host, clientAddress string) {
	for i := range r.Members {
		if m := &r.Members[i]; m.ID == id && m.Host == Hidden {
			m.Host = host
			m.ClientAddress = clientAddress
		}
	}
}

// HidesAddresses reports whether the report comes from WithoutAddresses, and still lacks a host.
func (r Report) HidesAddresses() bool {
	return slices.ContainsFunc(r.Members, func(m Member) bool { return m.Host == Hidden })
}
