package tlsserver

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsstore"
	"troupe/actors/telemetry/metrics"
	"troupe/actors/telemetry/requesttrace"
)

// port is a Listener under test.
type port struct {
	traces requesttrace.Hub
	t      *testing.T
	ca     *certtest.Identity // the CA of the clients' certificates
	dir    string
	ln     *Listener
	log    *bytes.Buffer
	cutoff *disconnects.Log
	counts metrics.Traffic
}

func open(t *testing.T, unified bool, change func(*Settings)) *port {
	t.Helper()
	p := &port{t: t, ca: certtest.NewCA(t, "ca"), dir: t.TempDir(), log: &bytes.Buffer{}}
	certtest.Write(t, p.dir, map[string][]byte{"key.pem": p.ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), "ca.pem": p.ca.CertificatePEM()})
	s := Settings{KeyStore: tlsstore.Store{Path: filepath.Join(p.dir, "key.pem")}, TrustStore: tlsstore.Store{Path: filepath.Join(p.dir, "ca.pem")},
		ClientAuth: tls.RequireAndVerifyClientCert, DetectTimeout: time.Minute, Handshakes: 100,
		Protocols: [2]uint16{tls.VersionTLS12, tls.VersionTLS13}}
	if change != nil {
		change(&s)
	}
	policy, err := Open(s, "certificates", nil, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p.cutoff = disconnects.New(nil, zerolog.New(zerolog.SyncWriter(p.log))).WithTraces(&p.traces)
	p.ln = policy.Listen(ln, unified, p.cutoff, &p.counts)
	t.Cleanup(func() {
		_ = p.ln.Close()
		if t.Failed() {
			t.Log(p.log)
		}
	})
	return p
}

// client returns a client's TLS configuration that presents the given certificate, or none if that is nil.
func (p *port) client(own *certtest.Identity) *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(p.ca.Certificate)
	c := &tls.Config{RootCAs: roots, ServerName: "127.0.0.1"}
	if own != nil {
		c.Certificates = []tls.Certificate{{Certificate: [][]byte{own.Certificate.Raw}, PrivateKey: own.Key}}
	}
	return c
}

func (p *port) dial(c *tls.Config) (*tls.Conn, error) {
	return tls.Dial("tcp", p.ln.Addr().String(), c)
}

func (p *port) accept() net.Conn {
	p.t.Helper()
	c, err := p.ln.Accept()
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = c.Close() })
	return c
}

// TestConn_TransfersDataOfAnySize: data of any size arrives in both directions, and nothing stays buffered afterwards.
func TestConn_TransfersDataOfAnySize(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		p := open(t, false, nil)
		settings := p.client(p.ca.Issue(t, certtest.NamedTemplate("one")))
		settings.MaxVersion = version
		client, err := p.dial(settings)
		if err != nil {
			t.Fatal(err)
		}
		server := p.accept().(*Conn)
		if ids := fmt.Sprint(server.Identities()); ids != "[{x509 CN=one}]" {
			t.Errorf("client identities = %s, want [{x509 CN=one}]", ids)
		}
		r := rand.New(rand.NewPCG(1, 2))
		sent := make([]byte, 1<<20)
		for i := range sent {
			sent[i] = byte(r.Uint32())
		}
		go func() {
			for rest := sent; len(rest) > 0; {
				n := min(len(rest), 1+r.IntN(40_000))
				if _, err := client.Write(rest[:n]); err != nil {
					return // on an error, the comparison below fails
				}
				rest = rest[n:]
			}
		}()
		var got []byte
		for buf := make([]byte, 20_000); len(got) < len(sent); {
			if err := server.WaitReadable(); err != nil {
				t.Fatal(err)
			}
			n, err := server.Read(buf)
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, buf[:n]...)
		}
		if !bytes.Equal(got, sent) || !server.HasNoBufferedData() {
			t.Errorf("%s: data intact = %t, HasNoBufferedData = %t; want both true",
				tls.VersionName(version), bytes.Equal(got, sent), server.HasNoBufferedData())
		}
		go func() {
			for rest := sent; len(rest) > 0; rest = rest[min(len(rest), 50_000):] {
				_, _ = server.Write(rest[:min(len(rest), 50_000)]) // if either fails, so does the comparison below
				_ = server.Flush(func(b []byte) error {
					_, err := server.Socket().Write(b)
					return err
				})
			}
			_ = server.Close()
		}()
		got, err = io.ReadAll(client)
		if err != nil || !bytes.Equal(got, sent) {
			t.Errorf("%s: the echo has %d bytes, error %v; want what was sent", tls.VersionName(version), len(got), err)
		}
	}
}

// TestListener_AcceptsOnlyTrustedCertificates: which clients are accepted, and which errors the others get.
func TestListener_AcceptsOnlyTrustedCertificates(t *testing.T) {
	untrusted := certtest.NewCA(t, "other").Issue(t, certtest.NamedTemplate("one"))
	want := func(s *Settings) { s.ClientAuth = tls.VerifyClientCertIfGiven }
	for _, c := range []struct {
		name   string
		change func(*Settings)
		own    func(*port) *certtest.Identity
		refuse string
	}{
		{"a certificate", nil, func(p *port) *certtest.Identity { return p.ca.Issue(t, certtest.NamedTemplate("one")) }, ""},
		{"none", nil, func(*port) *certtest.Identity { return nil }, "certificate required"},
		{"none, want", want, func(*port) *certtest.Identity { return nil }, ""},
		{"another CA's, want", want, func(*port) *certtest.Identity { return untrusted }, "unknown certificate authority"},
		{"another CA's, none wanted", func(s *Settings) { s.ClientAuth = tls.NoClientCert }, func(*port) *certtest.Identity { return untrusted }, ""},
		{"expired", nil, func(p *port) *certtest.Identity {
			return p.ca.Issue(t, certtest.Template{NotBefore: time.Unix(0, 0), Expiry: time.Unix(1, 0)})
		}, "expired certificate"},
		{"expired, with TLS 1.2", func(s *Settings) { s.Protocols[1] = tls.VersionTLS12 }, func(p *port) *certtest.Identity {
			return p.ca.Issue(t, certtest.Template{NotBefore: time.Unix(0, 0), Expiry: time.Unix(1, 0)})
		}, "expired certificate"},
		{"signed with SHA-1", nil, func(p *port) *certtest.Identity {
			return p.ca.Issue(t, certtest.Template{Subject: certtest.NamedTemplate("weak").Subject, SHA1: true})
		}, ""},
		{"for its address", func(s *Settings) { s.ClientNames = true }, func(p *port) *certtest.Identity {
			return p.ca.Issue(t, certtest.NamedTemplate("one", "127.0.0.1"))
		}, ""},
		{"for another", func(s *Settings) { s.ClientNames = true }, func(p *port) *certtest.Identity {
			return p.ca.Issue(t, certtest.NamedTemplate("one", "127.0.0.2"))
		}, "bad certificate"},
		{"no listed suite", func(s *Settings) { s.Suites = []uint16{tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384} },
			func(p *port) *certtest.Identity { return p.ca.Issue(t, certtest.NamedTemplate("one")) }, "handshake failure"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := open(t, false, c.change)
			settings := p.client(nil)
			if own := c.own(p); own != nil {
				settings.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
					return &tls.Certificate{Certificate: [][]byte{own.Certificate.Raw}, PrivateKey: own.Key}, nil
				}
			}
			client, err := p.dial(settings)
			if c.refuse == "" {
				if err != nil {
					t.Fatal(err)
				}
				p.accept()
				return
			}
			if err == nil { // with TLS 1.3, the client gets the error when it reads
				_, err = client.Read(make([]byte, 1))
			}
			if err == nil || !strings.Contains(err.Error(), c.refuse) {
				t.Errorf("got %v, want %s", err, c.refuse)
			}
			wait.Until(t, "the failed handshake is counted", func() bool { return p.counts.HandshakesFailed.Load() != 0 })
		})
	}
}

// TestListener_UnifiedPortAcceptsTLSAndPlaintext: one port accepts clients with and without TLS.
func TestListener_UnifiedPortAcceptsTLSAndPlaintext(t *testing.T) {
	p := open(t, true, nil)
	if _, err := p.dial(p.client(p.ca.Issue(t, certtest.NamedTemplate("one")))); err != nil {
		t.Fatal(err)
	}
	if _, ok := p.accept().(*Conn); !ok {
		t.Error("a TLS client was accepted as a plaintext connection")
	}
	plain, err := net.Dial("tcp", p.ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	if _, err := plain.Write([]byte("ruok")); err != nil {
		t.Fatal(err)
	}
	word := make([]byte, 4)
	if _, err := io.ReadFull(p.accept(), word); err != nil || string(word) != "ruok" {
		t.Errorf("read %q, %v; want ruok", word, err)
	}
}

// TestListener_HandshakeFloodDoesNotEvictOtherClients: a client that opens hundreds of connections without finishing a
// handshake loses its own connections, and not those of others.
func TestListener_HandshakeFloodDoesNotEvictOtherClients(t *testing.T) {
	const limit = 50
	p := open(t, false, func(s *Settings) { s.Handshakes = limit })
	slow, err := net.Dial("tcp", p.ln.Addr().String()) // a legitimate client on a slow network
	if err != nil {
		t.Fatal(err)
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	var open []net.Conn
	defer func() {
		for _, c := range open {
			_ = c.Close() // the server has already closed most of these connections
		}
	}()
	for i := range 10 * limit {
		c, err := dialer.Dial("tcp", p.ln.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if i%2 == 0 {
			_, _ = c.Write([]byte{0x16, 3, 1, 2, 0, 1}) // the connection may have been closed already
		}
		open = append(open, c)
	}
	client := tls.Client(slow, p.client(p.ca.Issue(t, certtest.NamedTemplate("one"))))
	if err := client.Handshake(); err != nil {
		t.Fatal(err)
	}
	p.accept()
	p.ln.pending.mu.Lock()
	defer p.ln.pending.mu.Unlock()
	if n := p.ln.pending.open; n > limit {
		t.Errorf("%d handshakes are in progress, want at most %d", n, limit)
	}
}

// TestListener_EvictedHandshakeStopsWaitingForThePrivateKey: an evicted handshake stops waiting for its private key
// operation.
func TestListener_EvictedHandshakeStopsWaitingForThePrivateKey(t *testing.T) {
	const limit = 5
	p := open(t, false, func(s *Settings) { s.Handshakes = limit })
	key, local := p.ln.policy.signQueue, netip.AddrFrom4([4]byte{127, 0, 0, 1})
	key.mu.Lock()
	free := key.freeSlots
	key.freeSlots = 0
	key.mu.Unlock()
	until := func(what string, holds func() bool) {
		t.Helper()
		wait.Until(t, what, func() bool {
			key.mu.Lock()
			defer key.mu.Unlock()
			return holds()
		})
	}
	settings := p.client(p.ca.Issue(t, certtest.NamedTemplate("one")))
	for i := range 4 * limit {
		go func() { // each handshake is either evicted or aborted when the listener closes
			if c, err := p.dial(settings); err == nil {
				_ = c.Close()
			}
		}()
		until("the handshake has requested a signature", func() bool { return key.requests[local] == i+1 })
	}
	until("the evicted handshakes have left the signing queue", func() bool { return len(key.waiting) <= limit })
	until("the evicted handshakes are counted", func() bool { return p.counts.HandshakesRefused.Load() == 3*limit })
	for range free {
		key.done()
	}
}

// TestSignQueue_MemoryIsBoundedWithManyAddresses: the per-address counts stay bounded while handshakes come from ever
// more addresses. A waiting address keeps its count.
func TestSignQueue_MemoryIsBoundedWithManyAddresses(t *testing.T) {
	key, waits := newSignQueue(), netip.MustParseAddr("10.0.0.1")
	key.freeSlots, key.waiting, key.requests[waits] = 0, []*signTurn{{address: waits}}, 7
	over, end := context.WithCancel(t.Context())
	end()
	address := netip.MustParseAddr("2001:db8::")
	for range 3 * maxAddresses {
		address = address.Next()
		if key.acquire(over, address) == nil {
			t.Fatal("a canceled handshake got a slot in the signing queue")
		}
	}
	if len(key.requests) > maxAddresses+1 || key.requests[waits] != 7 {
		t.Errorf("the queue tracks %d addresses and %d requests of the waiting one, want at most %d and 7",
			len(key.requests), key.requests[waits], maxAddresses+1)
	}
}

// TestListener_ClosesSilentConnection: a client that sends nothing is disconnected after the timeout.
func TestListener_ClosesSilentConnection(t *testing.T) {
	p := open(t, false, func(s *Settings) { s.DetectTimeout = 50 * time.Millisecond })
	c, err := net.Dial("tcp", p.ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("Read = %v, want EOF", err)
	}
}

// TestOpen_ReloadsCertificatesAndKeepsOldOnError: new certificates are used without a restart. If a file is damaged,
// the old ones stay in use.
func TestOpen_ReloadsCertificatesAndKeepsOldOnError(t *testing.T) {
	p := open(t, false, func(s *Settings) { s.Reload = true })
	one := p.client(p.ca.Issue(t, certtest.NamedTemplate("one")))
	serial := func() string {
		t.Helper()
		c, err := p.dial(one)
		if err != nil {
			t.Fatal(err)
		}
		p.accept()
		return c.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	first := serial()
	write := func(data []byte) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(p.dir, "key.pem"), data, 0o600); err != nil {
			t.Fatal(err)
		}
		p.ln.policy.credentials.Reload()
	}
	write([]byte("rubbish"))
	if serial() != first {
		t.Error("the certificate changed after a corrupt file was written, want the old one kept")
	}
	next := p.ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1"))
	write(next.PEM(t))
	if got := serial(); got != next.Certificate.SerialNumber.String() {
		t.Error("the server still uses the old certificate")
	}
}
