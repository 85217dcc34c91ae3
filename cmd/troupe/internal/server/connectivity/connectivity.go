// Package connectivity predicts, for 'troupe check', which clients and peers a configuration would refuse.
package connectivity

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"troupe/actors/config"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/security/sasl/kerberos"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
	"troupe/cluster/membership"
)

// connectivityTimeout limits the connectivity checks of 'troupe check'.
const connectivityTimeout = 5 * time.Second

// Check warns about clients and peers that would be refused although the server would start. It resolves host names,
// and tests TLS handshakes in memory; it connects to no other server. It reports whether this machine lacks the address
// of the server line that myid selects.
func Check(
	ctx context.Context, path string, cfg *config.Config, lookup func(ctx context.Context, host string) ([]string, error), errs io.Writer,
) (foreignAddress bool) {
	ctx, cancel := context.WithTimeout(ctx, connectivityTimeout)
	defer cancel()
	warnings := slices.Concat(checkCRLSources(cfg), checkPeerTLS(ctx, cfg), checkClientAuth(ctx, cfg), checkCLITLS(ctx, path, cfg),
		checkNamesResolve(ctx, cfg, lookup), checkLoopback(ctx, cfg, lookup))
	foreign := checkOwnAddress(ctx, cfg, lookup)
	for _, text := range append(warnings, foreign...) {
		fmt.Fprintf(errs, "warning: %s\n", text)
	}
	return len(foreign) > 0
}

// checkCRLSources warns about certificates whose CRL distribution points use a protocol that the server does not
// support.
func checkCRLSources(cfg *config.Config) (all []string) {
	pairs := map[string]tlsstore.Stores{"ssl.crl": cfg.Secure.PortStores()}
	if q := cfg.QuorumTLS; q != nil {
		pairs["ssl.quorum.crl"] = q.Stores()
	}
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		own, err := pairs[key].Open()
		if err != nil || !pairs[key].Trust.Revocation.CRL { // errors are ignored: loading the configuration has already checked the key and trust stores
			continue
		}
		for _, k := range own.Current().Keys {
			c, err := x509.ParseCertificate(k.Certificate[0])
			if err == nil && len(c.CRLDistributionPoints) > 0 &&
				!slices.ContainsFunc(c.CRLDistributionPoints, func(at string) bool { return strings.HasPrefix(at, "http") }) {
				all = append(all,
					fmt.Sprintf("%s=true refuses certificates like this server's (%s): "+
						"CRLs are fetched over HTTP only, but the certificate's CRL distribution points are %s",
						key, c.Subject, strings.Join(c.CRLDistributionPoints, ", ")))
			}
		}
	}
	return all
}

// hostsOf returns the hosts of a server line.
func hostsOf(s membership.Server) (hosts []string) {
	for _, a := range s.Addresses() {
		if !membership.IsWildcard(a.Host) {
			hosts = append(hosts, a.Host)
		}
	}
	return hosts
}

func checkPeerTLS(ctx context.Context, cfg *config.Config) []string {
	hosts := hostsOf(cfg.Self())
	if cfg.QuorumTLS == nil || !cfg.Ensemble() || len(hosts) == 0 {
		return nil
	}
	err := quorumport.CheckTLS(ctx, cfg.QuorumTLS, hosts)
	if err == nil {
		return nil
	}
	return []string{fmt.Sprintf("peers with the same keystore and truststore would reject this server (server.%d, %s): %v. "+
		"ZooKeeper 3.9.0 to 3.9.5 did not verify host names between servers",
		cfg.MyID, strings.Join(hosts, ", "), err)}
}

func checkClientAuth(ctx context.Context, cfg *config.Config) (all []string) {
	hosts := hostsOf(cfg.Self())
	if cfg.Secure.TLSEnabled() {
		for _, host := range append(hosts, "")[:max(len(hosts), 1)] { // check at least once: without a server.N line, the host name is ""
			if err := tlsserver.VerifyOwnCertificate(ctx, cfg.Secure.Settings, host); err != nil {
				all = append(all,
					fmt.Sprintf("TLS clients that trust the same CAs and connect to %s would reject this server: %v", cmp.Or(host, "any name"), err))
			}
		}
	}
	k := cfg.Secure.Login.Kerberos
	if k == nil {
		return all
	}
	service, err := kerberos.Open(k.KeyTab, k.Principal, k.Names)
	if err == nil {
		err = service.SelfTest()
	}
	if err != nil {
		all = append(all, fmt.Sprintf("clients with a Kerberos ticket may be refused: %v", err))
	}
	_, named, _ := strings.Cut(k.Principal, "/")
	named, _, _ = strings.Cut(named, "@")
	for _, host := range hosts {
		if net.ParseIP(host) == nil && named != "" && !strings.EqualFold(host, named) {
			all = append(all,
				fmt.Sprintf("clients that connect to %s ask for a Kerberos ticket for that host, but this server's principal is %s", host, k.Principal))
		}
	}
	return all
}

// checkCLITLS tests the client certificate that CLIENT_JVMFLAGS names, in the environment or next to the zoo.cfg.
// zkCli.sh and 'troupe cli' present it.
func checkCLITLS(ctx context.Context, path string, cfg *config.Config) (all []string) {
	if path == "" || !cfg.Secure.TLSEnabled() {
		return nil
	}
	client, err := config.ClientTLS(config.ClientSystemProperties(filepath.Dir(path)), func(warning string) { all = append(all, warning) })
	if err == nil && client != nil {
		host := append(hostsOf(cfg.Self()), "localhost")[0]
		err = tlsserver.TestClientHandshake(ctx, cfg.Secure.Settings, client(host))
	}
	if err == nil {
		return all
	}
	return []string{fmt.Sprintf("TLS clients with the settings in CLIENT_JVMFLAGS would be rejected: %v", err)}
}

// checkOwnAddress checks that this machine has the address of the server line that myid selects.
func checkOwnAddress(ctx context.Context, cfg *config.Config, lookup func(ctx context.Context, host string) ([]string, error)) []string {
	if !cfg.Ensemble() || cfg.QuorumListenOnAllIPs || cfg.Gather.Enabled() { // a self-managed server may have a new address
		return nil
	}
	var foreign []string
	for _, host := range hostsOf(cfg.Self()) {
		addresses := []string{host}
		if net.ParseIP(host) == nil {
			addresses, _ = lookup(ctx, host) // checkNamesResolve reports errors
		}
		for _, address := range addresses {
			l, err := net.Listen("tcp", net.JoinHostPort(address, "0"))
			if err == nil {
				_ = l.Close() // opened only as a probe
				return nil
			}
			if errors.Is(err, syscall.EADDRNOTAVAIL) {
				foreign = append(foreign, address)
			}
		}
	}
	if len(foreign) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("myid names server %d, but this machine does not have that server's address, %s, so the server would not start here. "+
		"If the port is published from a container or is behind NAT, set quorumListenOnAllIPs=true. "+
		"Otherwise: are the myid files of two servers swapped?", cfg.MyID, strings.Join(foreign, ", "))}
}

// checkLoopback warns if the quorum port would listen only on loopback, although another server is on the network.
func checkLoopback(ctx context.Context, cfg *config.Config, lookup func(ctx context.Context, host string) ([]string, error)) []string {
	self := cfg.Self()
	if !cfg.Ensemble() || cfg.BindAddress() != self.QuorumAddress() || len(self.More) > 0 {
		return nil
	}
	resolve := func(host string) (ip netip.Addr) {
		addresses := []string{host}
		if net.ParseIP(host) == nil {
			addresses, _ = lookup(ctx, host) // checkNamesResolve reports errors
		}
		for _, address := range addresses { // like net.Listen, take the first IPv4 address
			if next, err := netip.ParseAddr(address); err == nil && (!ip.IsValid() || next.Is4() && !ip.Is4()) {
				ip = next
			}
		}
		return ip
	}
	isOnNetwork := func(s membership.Server) bool {
		ip := resolve(s.Host)
		return ip.IsValid() && !ip.IsLoopback() && !ip.IsUnspecified()
	}
	if own := resolve(self.Host); own.IsLoopback() && slices.ContainsFunc(cfg.OtherServers(), isOnNetwork) {
		return []string{quorumport.LoopbackAdvice(self.Host, own)}
	}
	return nil
}

// checkNamesResolve resolves the hosts of all servers concurrently.
func checkNamesResolve(ctx context.Context, cfg *config.Config, lookup func(ctx context.Context, host string) ([]string, error)) []string {
	var wait sync.WaitGroup
	found := make([]string, len(cfg.Servers))
	for i, s := range cfg.Servers {
		wait.Go(func() {
			for _, host := range hostsOf(s) {
				if net.ParseIP(host) != nil {
					continue
				}
				if _, err := lookup(ctx, host); err != nil {
					found[i] = fmt.Sprintf("server.%d is unreachable from this server: %v", s.ID, err)
					if cfg.Gather.Enabled() {
						found[i] = fmt.Sprintf("the last known name of server %d does not resolve: %v", s.ID, err)
					}
				}
			}
		})
	}
	wait.Wait()
	return slices.DeleteFunc(found, func(text string) bool { return text == "" })
}
