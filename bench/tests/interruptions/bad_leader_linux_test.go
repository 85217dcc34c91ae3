//go:build integration

package interruptions

import (
	"encoding/binary"
	"net"
	"syscall"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers/lan"
	"troupe/wire/client"
)

// killAfterPauses pauses all servers together for longer than syncLimit in total, and lets the clients write in between.
func (s *site) killAfterPauses(leader int) {
	signalAll := func(signal syscall.Signal) {
		for _, server := range s.ensemble.Servers {
			require.NoError(s.t, server.Signal(signal))
		}
	}
	for range 9 {
		signalAll(syscall.SIGSTOP)
		time.Sleep(1300 * time.Millisecond)
		signalAll(syscall.SIGCONT)
		s.clients.awaitWrites(s.t, 2)
	}
	s.kill(leader)
}

// dropLeadersLargePackets drops the leader's full packets to the other servers, until a large write has succeeded without it.
func (s *site) dropLeadersLargePackets(leader int) {
	const largePacket, sourceOffset, destinationOffset = 1400, 12, 16
	address := func(host int) uint32 { return binary.BigEndian.Uint32(net.ParseIP(lan.IP(host)).To4()) }
	from, clients := address(leader+1), address(clientHost)
	writer := s.dial((leader+1)%s.voters, waitTimeout)
	s.network.SetFilter(func(packet []byte) bool {
		return len(packet) > largePacket && binary.BigEndian.Uint32(packet[sourceOffset:]) == from &&
			binary.BigEndian.Uint32(packet[destinationOffset:]) != clients
	})
	defer s.network.SetFilter(nil)
	_, err := writer.Set(wait.WithTimeout(s.t, waitTimeout), "/", make([]byte, 900_000), client.AnyVersion)
	require.NoError(s.t, err)
}
