//go:build integration

package interruptions

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers/lan"
	"troupe/wire"
	"troupe/wire/client"
)

// These faults concern all servers alike, so that no election can help.

var slowPath = lan.LinkQuality{Delay: 1250 * time.Millisecond}

func (s *site) silenceServers(duration time.Duration) { s.dropPackets(clientHost+1, duration) }

// silenceBehindFirewall drops new connections between the servers until the clients have written again.
func (s *site) silenceBehindFirewall(int) {
	s.network.SetFilter(opensPeerConnection)
	defer s.network.SetFilter(nil)
	s.silenceServers(2 * time.Second)
	s.clients.awaitWrites(s.t, 2)
}

func opensPeerConnection(packet []byte) bool {
	const protocolOffset, tcp, flagsOffset, syn = 9, 6, 13, 0x02
	segment := packet[4*(packet[0]&0xf):]
	if packet[protocolOffset] != tcp || segment[flagsOffset]&syn == 0 {
		return false
	}
	port := binary.BigEndian.Uint16(segment[2:])
	return port == quorumPort || port == electionPort
}

// forgetConnections drops the packets of the servers' present connections until the clients have written again.
func (s *site) forgetConnections(int) {
	type flow struct {
		client [4]byte
		port   uint16
	}
	var opened sync.Map
	s.network.SetFilter(func(packet []byte) bool {
		const protocolOffset, tcp, sourceOffset, destinationOffset = 9, 6, 12, 16
		if packet[protocolOffset] != tcp {
			return false
		}
		segment := packet[4*(packet[0]&0xf):]
		from, to := binary.BigEndian.Uint16(segment), binary.BigEndian.Uint16(segment[2:])
		var f flow
		switch {
		case to == quorumPort:
			f = flow{[4]byte(packet[sourceOffset:]), from}
		case from == quorumPort:
			f = flow{[4]byte(packet[destinationOffset:]), to}
		default:
			return false
		}
		if opensPeerConnection(packet) {
			opened.Store(f, true)
		}
		_, isKnown := opened.Load(f)
		return !isKnown
	})
	defer s.network.SetFilter(nil)
	s.clients.awaitWrites(s.t, 2)
}

// silenceWithoutNames denies the servers' names until the clients have written again.
func (s *site) silenceWithoutNames(int) {
	s.names.denies.Store(true)
	defer s.names.denies.Store(false)
	s.silenceServers(2 * time.Second)
	s.clients.awaitWrites(s.t, 2)
}

// delayPackets keeps the round trip between the servers at 2.5 s, until the clients have written over it.
func (s *site) delayPackets(int) {
	s.setQuality(clientHost+1, slowPath)
	defer s.network.Heal()
	s.clients.awaitWrites(s.t, 3)
}

// restartOverSlowPath makes a follower connect to its peers over a round trip that exceeds peerTimeout.
func (s *site) restartOverSlowPath() {
	follower := (s.awaitLeader() + 1) % s.voters
	require.NoError(s.t, s.ensemble.Servers[follower].Kill())
	for peer := 1; peer <= s.voters; peer++ {
		s.network.SetQuality(peer, follower+1, slowPath)
		s.network.SetQuality(follower+1, peer, slowPath)
	}
	defer s.network.Heal()
	began := time.Now()
	require.NoError(s.t, s.ensemble.Start(wait.WithTimeout(s.t, waitTimeout), follower))
	s.awaitLeader()
	s.t.Logf("a follower has joined over a slow path after %v", time.Since(began).Round(time.Second))
}

// visitDuringSilence opens new Java sessions, each of which reads at once.
func (s *site) visitDuringSilence(int) {
	const visitors = 10
	s.setQuality(clientHost+1, lan.Blackhole)
	for range visitors {
		s.clients.command(s.t, "visit")
		time.Sleep(300 * time.Millisecond)
	}
	s.network.Heal()
	for range visitors {
		if result := s.clients.awaitResult(s.t); result != "OK" {
			s.t.Errorf("the first read of a new session fails with %s", result)
		}
	}
}

// leaveDuringSilence has a lock holder close its session and exit. The session would outlast the test's wait.
func (s *site) leaveDuringSilence(leader int) {
	holder := s.hold((leader+1)%s.voters, "/leaving", maxSessionTimeout)
	s.setQuality(clientHost+1, lan.Blackhole)
	time.Sleep(1500 * time.Millisecond)
	if err := holder.Close(wait.WithTimeout(s.t, time.Second)); err == nil {
		s.t.Error("a session was closed without a quorum")
	}
	holder.Abandon()
	time.Sleep(500 * time.Millisecond)
	s.network.Heal()
	wait.Within(s.t, waitTimeout, "the lock is free", func() bool { return !s.exists(leader, "/leaving") })
}

// recurUntilLockIsFree repeats a silence more often than a dead holder's session times out.
func (s *site) recurUntilLockIsFree(leader int) {
	const timeout, silence, calm = 12 * time.Second, 2 * time.Second, 5 * time.Second
	s.hold(leader, "/dead", timeout).Abandon()
	for round := 0; s.exists(leader, "/dead"); round++ {
		if time.Duration(round)*calm > 2*timeout {
			s.t.Fatalf("a dead holder still has its lock after %d silences", round)
		}
		s.silenceServers(silence)
		time.Sleep(calm)
	}
}

func (s *site) dial(server int, timeout time.Duration) (conn *client.Conn) {
	wait.Within(s.t, waitTimeout, "a session is opened", func() bool {
		var err error
		conn, err = client.Dial(s.t.Context(), client.Options{Servers: []string{s.ensemble.Addr(server)}, SessionTimeout: timeout})
		return err == nil
	})
	s.t.Cleanup(conn.Abandon)
	return conn
}

func (s *site) hold(server int, path string, timeout time.Duration) *client.Conn {
	conn := s.dial(server, timeout)
	_, err := conn.Create(wait.WithTimeout(s.t, waitTimeout), path, nil, wire.OpenACL, wire.ModeEphemeral)
	require.NoError(s.t, err)
	return conn
}

func (s *site) exists(server int, path string) bool {
	conn := s.dial(server, waitTimeout)
	defer conn.Abandon()
	_, err := conn.Exists(wait.WithTimeout(s.t, waitTimeout), path, false)
	if errors.Is(err, wire.NoNode) {
		return false
	}
	require.NoError(s.t, err)
	return true
}

// epoch returns the epoch of a new write.
func (s *site) epoch(server int) wire.Epoch {
	conn := s.dial(server, waitTimeout)
	defer conn.Abandon()
	stat, err := conn.Set(wait.WithTimeout(s.t, waitTimeout), "/", nil, client.AnyVersion)
	require.NoError(s.t, err)
	return stat.Mzxid.Epoch()
}

// nameServer resolves the servers' names, on the clients' host.
type nameServer struct {
	addresses  map[string]net.IP
	denies     atomic.Bool
	resolvConf string
}

func hostName(server int) string { return fmt.Sprintf("zk%d.example.test", server+1) }

func (s *site) startNameServer() {
	s.names = &nameServer{addresses: make(map[string]net.IP), resolvConf: filepath.Join(s.t.TempDir(), "resolv.conf")}
	for i := range s.voters {
		s.names.addresses[hostName(i)+"."] = net.ParseIP(lan.IP(i + 1))
	}
	require.NoError(s.t, os.WriteFile(s.names.resolvConf, fmt.Appendln(nil, "nameserver", lan.IP(clientHost)), 0o644))
	socket, err := net.ListenPacket("udp", net.JoinHostPort(lan.IP(clientHost), "53"))
	require.NoError(s.t, err)
	ended := make(chan error)
	go func() { ended <- dns.ActivateAndServe(nil, socket, s.names) }()
	s.t.Cleanup(func() {
		require.NoError(s.t, socket.Close())
		if err := <-ended; !errors.Is(err, net.ErrClosed) {
			s.t.Errorf("the name server has ended with %v", err)
		}
	})
}

// ServeDNS implements dns.Handler.
func (n *nameServer) ServeDNS(w dns.ResponseWriter, query *dns.Msg) {
	reply := new(dns.Msg).SetReply(query)
	reply.Authoritative = true
	q := query.Question[0]
	switch ip := n.addresses[q.Name]; {
	case ip == nil || n.denies.Load():
		reply.Rcode = dns.RcodeNameError
	case q.Qtype == dns.TypeA:
		reply.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: ip}}
	}
	_ = w.WriteMsg(reply) // the client asks again
}
