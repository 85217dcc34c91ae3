package httpapi

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
)

const (
	fromElsewhere = "cross-origin requests are refused. If the page is this server's console behind a proxy, set admin.hostNames in the zoo.cfg"
	// unknownHostMessage is the error for a browser request with an unknown Host header, which may be DNS rebinding.
	unknownHostMessage = "the host name in the browser's address is unknown to this server, and is refused to prevent DNS rebinding: " +
		"use the server's IP address or its host name, authenticate, or set admin.hostNames in the zoo.cfg"
)

// originPolicy protects against requests that a browser sends on behalf of another site: CSRF and DNS rebinding.
type originPolicy struct{ *backend }

// crossOriginError returns why a cross-origin browser request is refused, or "" if the request is allowed. Following a
// link is allowed.
func (s *originPolicy) crossOriginError(r *http.Request) string {
	if isCrossSite(r) && r.Header.Get("Sec-Fetch-Mode") != "navigate" {
		return fromElsewhere
	}
	if origin := r.Header.Get("Origin"); origin != "" && !s.sameOrigin(origin, r) {
		return fromElsewhere
	}
	// On a loopback listener, a browser must use one of this machine's host names; any other name may be DNS rebinding
	// (see maybeRebound). Clients other than browsers are exempt, since a local proxy may forward their Host header.
	// Health checks are exempt too: some probes pose as browsers, and the response is harmless.
	local, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	health := slices.Contains([]string{"/livez", "/readyz", keeperReady}, s.canonicalPath(r.URL.Path))
	if local != nil && local.IP.IsLoopback() && !health && isBrowser(r) && !s.isOwnHost(r.Host) {
		return unknownHostMessage
	}
	return ""
}

// sameOrigin reports whether an Origin header names this server, directly or through a proxy.
func (s *originPolicy) sameOrigin(origin string, r *http.Request) bool {
	u, err := url.Parse(origin)
	return err == nil && (u.Scheme == "https" || r.TLS == nil) &&
		(strings.EqualFold(u.Host, r.Host) || slices.Contains(s.o.Info.Config.Admin.HostNames, strings.ToLower(u.Hostname())))
}

// maybeRebound reports whether a request may be a DNS rebinding attack: a page from http://evil.example:8080 whose name
// now resolves to this server, so that the browser treats both as one origin. Only the Host header reveals it.
//
// Such a request gets public metrics and whatever a password allows, but nothing that an ACL grants to everybody or to
// the browser's address.
//
// HTTPS requests are safe, since the browser has verified the host name. Clients other than browsers may use any name.
func (s *originPolicy) maybeRebound(r *http.Request) bool {
	return r.TLS == nil && isBrowser(r) && !s.isOwnHost(r.Host)
}

// isBrowser reports whether a request comes from a browser. Scripts in a page can change some of these headers, but
// remove none. Node.js sends Sec-Fetch-Mode alone, which browsers never do.
func isBrowser(r *http.Request) bool {
	if r.Header.Get("Sec-Fetch-Mode") != "" && r.Header.Get("Sec-Fetch-Site") == "" {
		return false
	}
	for _, name := range []string{"Accept-Language", "Origin", "Sec-Fetch-Site", "Sec-Fetch-Mode"} {
		if _, there := r.Header[name]; there {
			return true
		}
	}
	return strings.Contains(r.UserAgent(), "Mozilla/")
}

// isCrossSite reports whether a page of another origin has caused a request, including by a link.
func isCrossSite(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site")
	return site == "cross-site" || site == "same-site" // same-site is another port or a sibling subdomain
}

// isOwnHost reports whether a Host header names this machine: an IP address, localhost, a configured name, or the host
// name, with or without a DNS search domain.
func (s *originPolicy) isOwnHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimSuffix(strings.ToLower(strings.Trim(host, "[]")), ".")
	if _, err := netip.ParseAddr(host); err == nil || host == "" || host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	if slices.Contains(s.configuredHosts(), host) {
		return true
	}
	name, err := os.Hostname()
	return err == nil && isFormOfHostName(host, strings.ToLower(name), "/etc/resolv.conf")
}

// isFormOfHostName reports whether host is the machine's name, its first label, or that label in a search domain.
func isFormOfHostName(host, name, resolvConf string) bool {
	short, _, _ := strings.Cut(name, ".")
	if host == short || host == strings.TrimSuffix(name, ".") {
		return true
	}
	label, domain, _ := strings.Cut(host, ".")
	return label == short && slices.Contains(searchDomains(resolvConf), domain)
}

// configuredHosts returns the host names in the configuration and in the membership.
func (s *originPolicy) configuredHosts() (names []string) {
	c := s.o.Info.Config
	names = append(slices.Clone(c.Admin.HostNames), strings.ToLower(c.Admin.Address), strings.ToLower(c.ClientAddress))
	for _, one := range s.o.Info.ActiveConfig().Servers {
		names = append(names, strings.ToLower(one.ClientAddress))
		for _, a := range one.Addresses() {
			names = append(names, strings.ToLower(a.Host))
		}
	}
	return names
}

// searchDomains returns the search domains in a resolver's configuration.
func searchDomains(file string) (domains []string) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil // an unreadable resolv.conf has no search domains
	}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(strings.ToLower(line)); len(words) > 1 && (words[0] == "search" || words[0] == "domain") {
			for _, domain := range words[1:] {
				domains = append(domains, strings.TrimSuffix(domain, "."))
			}
		}
	}
	return domains
}
