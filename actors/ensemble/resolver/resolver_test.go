package resolver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// nameServer is a DNS server on loopback.
type nameServer struct {
	address string
	mu      sync.Mutex
	records []dns.RR
	rcode   int           // the response code of all answers, if it is not 0
	gate    chan struct{} // if not nil, answers wait until it is closed
	asked   []string
}

func serve(t *testing.T, zone ...string) *nameServer {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &nameServer{address: conn.LocalAddr().String()}
	for _, line := range zone {
		rr, err := dns.NewRR(line)
		if err != nil {
			t.Fatal(err)
		}
		n.records = append(n.records, rr)
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = (&dns.Server{PacketConn: conn, Handler: n}).ActivateAndServe() }) // it ends with the connection
	t.Cleanup(func() { _ = conn.Close(); serving.Wait() })
	return n
}

func (n *nameServer) ServeDNS(w dns.ResponseWriter, q *dns.Msg) {
	n.mu.Lock()
	query, m, gate := q.Question[0], new(dns.Msg).SetRcode(q, dns.RcodeNameError), n.gate
	n.asked = append(n.asked, query.Name)
	for _, rr := range n.records {
		if h := rr.Header(); h.Name == query.Name {
			m.Rcode, m.Authoritative = dns.RcodeSuccess, true
			if h.Rrtype == query.Qtype {
				m.Answer = append(m.Answer, rr)
			}
		}
	}
	if n.rcode != 0 {
		m.Rcode, m.Answer = n.rcode, nil
	}
	n.mu.Unlock()
	if gate != nil {
		<-gate
	}
	_ = w.WriteMsg(m) // the client may have given up
}

func (n *nameServer) set(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
}

func (n *nameServer) resolver(t *testing.T, store CacheStore) *Resolver {
	r := New(Options{NameServer: n.address, CacheStore: store})
	t.Cleanup(r.Close)
	return r
}

// refreshNow forces a DNS lookup of a host, even if its cached result is fresh, and waits for the result.
func (r *Resolver) refreshNow(host string) *entry {
	q := query{name: host}
	r.mu.Lock()
	e := r.entry(q)
	for e.lookupDone != nil {
		pending := e.lookupDone
		r.mu.Unlock()
		<-pending
		r.mu.Lock()
	}
	e.lookupDone = make(chan struct{})
	absolute := e.absolute
	r.mu.Unlock()
	r.refresh(q, e, absolute)
	return e
}

var zone = []string{"zk.test. A 10.0.0.2", "zk.test. A 10.0.0.1", "zk.test. AAAA 2001:db8::1", "zk-0.zk.test. A 10.0.0.1",
	"_quorum._tcp.zk.test. SRV 0 50 2889 zk-1.zk.test.", "_quorum._tcp.zk.test. SRV 0 50 2888 zk-0.zk.test."}

func TestResolveSeeds_ExpandsSRVAndHostNames(t *testing.T) {
	n := serve(t, zone...)
	for names, want := range map[string][]string{
		"zk.test.:2888":                 {"10.0.0.1:2888", "10.0.0.2:2888", "[2001:db8::1]:2888"},
		"_quorum._tcp.zk.test.":         {"zk-0.zk.test:2888", "zk-1.zk.test:2889"},
		"zk-1.zk.test:1,zk-2.zk.test:1": {"zk-1.zk.test:1", "zk-2.zk.test:1"},
		"10.0.0.1:1":                    {"10.0.0.1:1"},
		"gone.test.:2888":               nil,
		"_gone._tcp.zk.test.":           nil,
	} {
		got, err := n.resolver(t, nil).ResolveSeeds(t.Context(), strings.Split(names, ","))
		if !slices.Equal(got, want) || (err != nil) != (want == nil) || err != nil && !strings.Contains(err.Error(), n.address) {
			t.Errorf("ResolveSeeds(%s) = %v, %v, want %v", names, got, err, want)
		}
	}
}

func TestLookupHost_ContinuesAfterCallerCancels(t *testing.T) {
	n, gate := serve(t, zone...), make(chan struct{})
	n.set(func() { n.gate = gate })
	r := n.resolver(t, nil)
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := r.LookupHost(expired, "zk-0.zk.test.")
	r.mu.Lock()
	pending := r.entries[query{name: "zk-0.zk.test."}].lookupDone
	r.mu.Unlock()
	close(gate)
	if !errors.As(err, new(*net.DNSError)) {
		t.Fatalf("error before the answer = %v, want a DNS error", err)
	}
	<-pending
	if ips, err := r.LookupHost(expired, "zk-0.zk.test."); fmt.Sprint(ips) != "[10.0.0.1]" {
		t.Errorf("LookupHost after the answer = %v, %v, want 10.0.0.1", ips, err)
	}
}

func TestLookupHost_BacksOffOnNXDOMAIN(t *testing.T) {
	n := serve(t)
	r := n.resolver(t, nil)
	var e *entry
	for _, want := range []time.Duration{minBackoff, 2 * minBackoff, 4 * minBackoff, 8 * minBackoff, maxBackoff, maxBackoff} {
		e = r.refreshNow("gone.test.")
		if e.backoff != want {
			t.Errorf("backoff = %v, want %v", e.backoff, want)
		}
	}
	e.nextLookupAt = e.nextLookupAt.Add(time.Hour) // so that the outcome does not depend on the machine's speed
	n.set(func() { n.asked = nil })
	for range 100 {
		if _, err := r.LookupHost(t.Context(), "gone.test."); err == nil {
			t.Fatal("LookupHost returned no error, want the cached one")
		}
	}
	n.set(func() {
		if len(n.asked) > 0 {
			t.Errorf("%d queries during the backoff, want none", len(n.asked))
		}
	})
}

func TestLookupHost_KeepsLastAnswerUntilNXDOMAIN(t *testing.T) {
	n := serve(t, zone...)
	store := DiskCache{DataDir: t.TempDir()}
	if err := os.Mkdir(filepath.Join(store.DataDir, "troupe"), 0o700); err != nil {
		t.Fatal(err)
	}
	first := n.resolver(t, store)
	first.refreshNow("zk-0.zk.test.")
	first.Close()
	restarted := n.resolver(t, store)
	for _, c := range []struct {
		rcode int
		want  string
	}{{dns.RcodeServerFailure, "[10.0.0.1]"}, {dns.RcodeNameError, "[]"}, {dns.RcodeServerFailure, "[]"}, {dns.RcodeSuccess, "[10.0.0.1]"}} {
		n.set(func() { n.rcode = c.rcode })
		restarted.refreshNow("zk-0.zk.test.")
		if ips, err := restarted.LookupHost(t.Context(), "zk-0.zk.test."); fmt.Sprint(ips) != c.want {
			t.Errorf("LookupHost after %s = %v, %v, want %s", dns.RcodeToString[c.rcode], ips, err, c.want)
		}
		if stale := restarted.StaleAddresses("zk-0.zk.test."); (len(stale) == 0) != (c.rcode == dns.RcodeSuccess) {
			t.Errorf("StaleAddresses after %s = %v", dns.RcodeToString[c.rcode], stale)
		}
	}
}

func TestDial_TriesTheLastAddressOfADeniedName(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	n := serve(t, "zk.test. A 127.0.0.1")
	store := DiskCache{DataDir: t.TempDir()}
	if err := os.Mkdir(filepath.Join(store.DataDir, "troupe"), 0o700); err != nil {
		t.Fatal(err)
	}
	first := n.resolver(t, store)
	first.refreshNow("zk.test.")
	n.set(func() { n.rcode = dns.RcodeNameError })
	first.refreshNow("zk.test.")
	first.Close()
	restarted := n.resolver(t, store)
	restarted.refreshNow("zk.test.")
	c, err := restarted.Dial(t.Context(), "zk.test.:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if seeds, err := restarted.ResolveSeeds(t.Context(), []string{"zk.test.:" + port}); err == nil {
		t.Errorf("ResolveSeeds = %v, want an error: a last address admits no new server", seeds)
	}
	if _, err := restarted.Dial(t.Context(), "zk.test.:0"); !errors.As(err, new(*net.DNSError)) {
		t.Errorf("the error for a server that has left its last address is %v, want the name's", err)
	}
}

func TestLookupHost_AppliesNoSearchDomainToSRVTargets(t *testing.T) {
	n := serve(t, zone...)
	r := n.resolver(t, nil)
	if _, err := r.ResolveSeeds(t.Context(), []string{"_quorum._tcp.zk.test."}); err != nil {
		t.Fatal(err)
	}
	e := r.refreshNow("zk-1.zk.test") // a nonexistent name, for which search domains would be tried
	n.set(func() {
		searched := slices.ContainsFunc(n.asked, func(name string) bool { return !strings.HasSuffix(name, ".zk.test.") })
		if searched || !e.absolute {
			t.Errorf("queries = %q, absolute = %t, want no search domain", n.asked, e.absolute)
		}
	})
}

func TestDial_SkipsUnresponsiveAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.3:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	c, err := serve(t, "zk.test. A 127.0.0.2", "zk.test. A 127.0.0.3").resolver(t, nil).Dial(t.Context(), "zk.test.:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got := c.RemoteAddr().String(); got != l.Addr().String() {
		t.Errorf("connected to %s, want %s", got, l.Addr())
	}
}
