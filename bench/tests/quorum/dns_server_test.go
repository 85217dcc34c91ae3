//go:build integration

package quorum

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/miekg/dns"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/wire/client"
)

// names is a DNS server with changeable answers. One name resolves to all servers, like a headless Service in
// Kubernetes.
type names struct {
	address string

	mu    sync.Mutex
	shown []string          // the addresses that the shared name resolves to
	code  int               // if not 0, the DNS error code of all answers
	hosts map[string]string // further names, with their addresses
}

// all is the name that resolves to all servers.
const all = "zk.test."

func serveNames(t *testing.T) *names {
	t.Helper()
	n := &names{hosts: make(map[string]string)}
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n.address = conn.LocalAddr().String()
	s := &dns.Server{PacketConn: conn, Handler: dns.HandlerFunc(n.answer)}
	var serving sync.WaitGroup
	serving.Go(func() { _ = s.ActivateAndServe() }) // the DNS server stops when its socket is closed
	t.Cleanup(func() { _ = conn.Close(); serving.Wait() })
	return n
}

func (n *names) answer(w dns.ResponseWriter, q *dns.Msg) {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := new(dns.Msg)
	m.SetRcode(q, n.code)
	m.Authoritative = true
	for _, question := range q.Question {
		head := dns.RR_Header{Name: question.Name, Rrtype: question.Qtype, Class: dns.ClassINET}
		if n.code == 0 && question.Qtype == dns.TypeA && strings.EqualFold(question.Name, all) {
			for _, one := range n.shown {
				m.Answer = append(m.Answer, &dns.A{Hdr: head, A: net.ParseIP(one)})
			}
		}
		if ip := n.hosts[question.Name]; n.code == 0 && question.Qtype == dns.TypeA && ip != "" {
			m.Answer = append(m.Answer, &dns.A{Hdr: head, A: net.ParseIP(ip)})
		}
	}
	if n.code == 0 && len(n.shown) == 0 {
		m.Rcode = dns.RcodeNameError
	}
	_ = w.WriteMsg(m) // the DNS client may be gone
}

// setAddresses sets the addresses that the shared name resolves to.
func (n *names) setAddresses(servers ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.shown, n.code = servers, 0
}

// host makes DNS names resolve to an address.
func (n *names) host(ip string, names ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range names {
		n.hosts[name] = ip
	}
}

// fail makes every answer have an error code.
func (n *names) fail(code int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.code = code
}

// selfManaged is an ensemble whose servers discover each other through DNS.
type selfManaged struct {
	*ensemble
	*names
	at   []string // the servers' quorum addresses
	size []int    // each server's ensemble.size
	more []string // further lines of zoo.cfg
}

// planSelfManaged plans n servers with the given ensemble.size, and starts none.
func planSelfManaged(t *testing.T, n, size int) *selfManaged {
	t.Helper()
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	port := strconv.Itoa(ports[0])
	g := &selfManaged{names: serveNames(t)}
	for i := range n {
		g.at, g.size = append(g.at, fmt.Sprintf("127.0.0.%d", i+2)), append(g.size, size)
	}
	g.ensemble = plan(t, mesh.Spec{Servers: n, PerServerConfig: func(i int) []string {
		lines := []string{"initLimit=", tick, "quorumSecret=a secret of these servers", "ensemble.servers=" + all + ":" + port, "ensemble.dns=" + g.address,
			"ensemble.address=" + net.JoinHostPort(g.at[i], port), fmt.Sprintf("ensemble.size=%d", g.size[i])}
		for j := range n {
			lines = append(lines, fmt.Sprintf("server.%d=", j+1))
		}
		return append(lines, g.more...)
	}})
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	g.setAddresses(g.at[:size]...)
	return g
}

// membership returns /zookeeper/config as a server has it.
func (e *ensemble) membership(server int) string {
	e.Helper()
	var data []byte
	e.use(server, func(conn *client.Conn) (err error) {
		data, _, err = conn.Get(wait.WithTimeout(e.T, waitTimeout), "/zookeeper/config", false)
		return err
	})
	return string(data)
}

// empty deletes all files on a server's disk.
func (g *selfManaged) empty(which ...int) {
	g.Helper()
	for _, i := range which {
		require.NoError(g.T, os.RemoveAll(filepath.Join(g.Dir(i), "data")))
	}
}
