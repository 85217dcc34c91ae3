// Package resolver resolves the host names of an ensemble's servers.
//
// Each lookup runs in the background with its own deadline. Callers have much shorter deadlines, so a lookup that was
// canceled with its caller would never fail over to the second name server. Answers are cached, and failures are
// retried with backoff. While no name server responds, the last answer is used, even after a restart.
//
// An answer is fresh for a second. A name that does not exist (NXDOMAIN) is looked up again after 250 ms, then with
// exponential backoff up to 4 s. Its last addresses still serve to reach a member, since a name server may deny names by
// mistake, but they admit no new server and prove no identity. SERVFAIL counts as no answer. The last answers are stored
// in troupe/dns-cache in the dataDir. SRV targets are absolute names, to which no search domain applies.
package resolver

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

const (
	answerTTL     = time.Second            // how long an answer is used without asking again
	staleAfter    = 200 * time.Millisecond // how long callers wait for a lookup before they get the cached answer
	lookupTimeout = 2 * time.Minute        // allows for every name server, attempt and search domain of resolv.conf
	minBackoff    = 250 * time.Millisecond
	maxBackoff    = 4 * time.Second
	maxEntries    = 512
	dialStagger   = 250 * time.Millisecond // delay between connection attempts to one host's addresses (RFC 8305)
)

// Options configure a Resolver. The zero value uses the system's name servers and stores nothing.
type Options struct {
	NameServer string // host:port of the name server; "" for those of the system
	// Dial replaces the connection to name servers, for tests.
	Dial       func(ctx context.Context, network, address string) (net.Conn, error)
	CacheStore CacheStore // keeps the last answers across restarts; may be nil
	Log        zerolog.Logger
}

// Resolver resolves and caches the servers' DNS names. It is safe for concurrent use.
type Resolver struct {
	o      Options
	dns    *net.Resolver
	ctx    context.Context // canceled by Close
	cancel context.CancelFunc

	mu      sync.Mutex
	entries map[query]*entry

	saveMu    sync.Mutex
	savedText string // the text that was last loaded from or saved to the CacheStore
}

// query is the cache key of a DNS query: for a host's IP addresses or, if srv is set, for SRV records.
type query struct {
	name  string
	isSRV bool
}

// entry is the state of one DNS query. Both answers and err are set if a name that had an answer has been denied since.
type entry struct {
	answers  []string // the last IP addresses, or host:port of SRV records; sorted
	err      error
	absolute bool // the name is an SRV target, to which no search domain applies
	stale    bool // the last lookup has failed, and answers are those of an earlier one

	lookupDone      chan struct{} // closed when the lookup in progress ends; nil if there is none
	lookupStartedAt time.Time     // when the lookup in flight began
	nextLookupAt    time.Time     // when the next lookup may start
	backoff         time.Duration
	lastUsedAt      time.Time
}

// New returns a Resolver whose cache is preloaded from Options.CacheStore.
func New(o Options) *Resolver {
	r := &Resolver{o: o, dns: net.DefaultResolver, entries: make(map[query]*entry)}
	switch {
	case o.Dial != nil:
		r.dns = &net.Resolver{PreferGo: true, Dial: o.Dial}
	case o.NameServer != "":
		r.dns = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, o.NameServer)
		}}
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.load()
	return r
}

// Close ends all lookups. Nothing is stored after it has returned.
func (r *Resolver) Close() {
	r.saveMu.Lock()
	defer r.saveMu.Unlock()
	r.cancel()
}

// LookupHost returns the IP addresses of a host, IPv4 first. It returns none while DNS denies the name.
func (r *Resolver) LookupHost(ctx context.Context, host string) ([]netip.Addr, error) {
	ips, err := r.LastKnown(ctx, host)
	if err != nil {
		return nil, err
	}
	return ips, nil
}

// LastKnown is like LookupHost, but while DNS denies the name, it returns the last addresses together with the error.
func (r *Resolver) LastKnown(ctx context.Context, host string) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip.Unmap()}, nil
	}
	answers, err := r.resolve(ctx, query{name: host})
	var ips []netip.Addr
	for _, a := range answers {
		if ip, err := netip.ParseAddr(a); err == nil {
			ips = append(ips, ip)
		}
	}
	slices.SortFunc(ips, netip.Addr.Compare)
	return ips, err
}

// StaleAddresses returns the last addresses of a host whose latest lookup has failed. It starts no lookup.
func (r *Resolver) StaleAddresses(host string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.entries[query{name: host}]; e != nil && e.stale {
		return e.answers
	}
	return nil
}

// ResolveSeeds resolves the names in ensemble.servers to host:port addresses. A name without a port is looked up as an
// SRV record. If there is only one host:port, it stands for all servers, and yields one address per IP. Several
// host:port names are returned unresolved.
func (r *Resolver) ResolveSeeds(ctx context.Context, names []string) (addresses []string, err error) {
	for _, name := range names {
		host, port, err := net.SplitHostPort(name)
		switch {
		case err != nil:
			targets, err := r.resolve(ctx, query{name, true})
			if err != nil {
				return nil, err
			}
			addresses = append(addresses, targets...)
		case len(names) > 1:
			addresses = append(addresses, name)
		default:
			ips, err := r.LookupHost(ctx, host)
			if err != nil {
				return nil, err
			}
			for _, ip := range ips {
				addresses = append(addresses, net.JoinHostPort(ip.String(), port))
			}
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses), nil
}

// Dial connects to host:port. It starts staggered, concurrent attempts for the host's IP addresses (Happy Eyeballs), so
// that an unreachable address costs little time.
func (r *Resolver) Dial(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	ips, unresolved := r.LastKnown(ctx, host)
	if len(ips) == 0 {
		return nil, unresolved
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	connected := make(chan net.Conn)
	failed := make(chan error, len(ips))
	attempt := func(ip netip.Addr) {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(ip.String(), port))
		if err != nil {
			failed <- err
			return
		}
		select {
		case connected <- c:
		case <-ctx.Done():
			failed <- errors.Join(ctx.Err(), c.Close())
		}
	}
	var first error
	for started, failures := 0, 0; failures < len(ips); {
		var next <-chan time.Time
		if started < len(ips) {
			go attempt(ips[started])
			started++
			next = time.After(dialStagger)
		}
		select {
		case c := <-connected:
			return c, nil
		case err := <-failed:
			failures++
			if first == nil {
				first = err
			}
		case <-next:
		}
	}
	return nil, cmp.Or(unresolved, first)
}

// resolve returns the answer to a DNS query, and starts a lookup if one is due. If that lookup takes longer than staleAfter
// and there is a cached result, ask returns the cached result.
func (r *Resolver) resolve(ctx context.Context, q query) ([]string, error) {
	r.mu.Lock()
	e := r.entry(q)
	e.lastUsedAt = time.Now()
	if e.lookupDone == nil && !e.lastUsedAt.Before(e.nextLookupAt) {
		e.lookupDone = make(chan struct{})
		e.lookupStartedAt = e.lastUsedAt
		go r.refresh(q, e, e.absolute)
	}
	pending := e.lookupDone
	var giveUp <-chan time.Time
	hasCachedResult := e.answers != nil || e.err != nil
	if pending != nil && hasCachedResult {
		giveUp = time.After(time.Until(e.lookupStartedAt.Add(staleAfter)))
	}
	r.mu.Unlock()
	if pending != nil {
		select {
		case <-pending:
		case <-giveUp:
		case <-ctx.Done():
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.answers == nil && e.err == nil {
		return nil, &net.DNSError{UnwrapErr: ctx.Err(), Err: "no name server has answered yet", Name: q.name, Server: r.o.NameServer, IsTimeout: true}
	}
	return e.answers, e.err
}

// entry returns the cache entry for a query, and creates it if necessary. If the cache is full, it evicts the least
// recently used entry.
func (r *Resolver) entry(q query) *entry {
	if e := r.entries[q]; e != nil {
		return e
	}
	if len(r.entries) >= maxEntries {
		var oldest query
		for other, e := range r.entries {
			if o := r.entries[oldest]; o == nil || e.lastUsedAt.Before(o.lastUsedAt) {
				oldest = other
			}
		}
		delete(r.entries, oldest)
	}
	r.entries[q] = &entry{lastUsedAt: time.Now()}
	return r.entries[q]
}

// refresh runs a DNS lookup and updates the cache entry. After a failure it keeps the cached addresses.
func (r *Resolver) refresh(q query, e *entry, absolute bool) {
	answers, err := r.lookup(q, absolute)
	dns, _ := errors.AsType[*net.DNSError](err)
	r.mu.Lock()
	wasStale := e.stale
	notFound := dns != nil && dns.IsNotFound
	e.stale = err != nil && e.answers != nil
	if !e.stale || notFound {
		e.err = err
	}
	if err == nil {
		e.answers = answers
		e.nextLookupAt = time.Now().Add(answerTTL)
		e.backoff = 0
	} else {
		e.backoff = min(max(minBackoff, 2*e.backoff), maxBackoff)
		e.nextLookupAt = time.Now().Add(e.backoff)
	}
	if q.isSRV {
		r.markAbsolute(answers)
	}
	pending := e.lookupDone
	last := e.answers
	warn := e.stale && !wasStale
	e.lookupDone = nil
	r.mu.Unlock()
	close(pending)
	if warn && r.ctx.Err() == nil {
		r.o.Log.Warn().Str("code", "dns_unavailable").Str("name", q.name).Strs("addresses", last).Err(err).
			Msg("DNS lookup failed; using the last known addresses")
	}
	r.save()
}

// markAbsolute marks the targets of SRV records as fully qualified, so that no search domain is applied to them. The
// membership stores these names without the trailing dot.
func (r *Resolver) markAbsolute(targets []string) {
	for _, target := range targets {
		// Skip names without a dot: hosts files do not match "localhost." with its trailing dot.
		if host, _, err := net.SplitHostPort(target); err == nil && strings.Contains(host, ".") {
			r.entry(query{name: host}).absolute = true
		}
	}
}

func (r *Resolver) lookup(q query, absolute bool) (answers []string, err error) {
	ctx, cancel := context.WithTimeout(r.ctx, lookupTimeout)
	defer cancel()
	name := q.name
	if absolute {
		name += "."
	}
	if q.isSRV {
		var records []*net.SRV
		_, records, err = r.dns.LookupSRV(ctx, "", "", name)
		for _, s := range records {
			if s.Target != "." { // the target "." means that there is no such service
				answers = append(answers, net.JoinHostPort(strings.TrimSuffix(s.Target, "."), strconv.Itoa(int(s.Port))))
			}
		}
	} else {
		var ips []netip.Addr
		ips, err = r.dns.LookupNetIP(ctx, "ip", name)
		for _, ip := range ips {
			answers = append(answers, ip.Unmap().String())
		}
	}
	slices.Sort(answers)
	if len(answers) > 0 {
		return slices.Compact(answers), nil
	}
	failure := net.DNSError{Err: "no such host", IsNotFound: true}
	if dns, is := errors.AsType[*net.DNSError](err); is {
		failure = *dns
	} else if err != nil {
		return nil, err
	}
	// Go's error always names the system's name server, even if another one was asked.
	failure.Name = q.name
	if r.o.NameServer != "" {
		failure.Server = r.o.NameServer
	}
	return nil, &failure
}
