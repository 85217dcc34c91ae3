package link

import (
	"context"
	"errors"
	"net"
	"os"
	"syscall"
	"testing"

	"troupe/actors/ensemble/quorumport"
	"troupe/actors/ensemble/reason"
	"troupe/wire"
)

// TestDialError_DistinguishesCauses: the error distinguishes a wrong name, a stopped server, and a network that drops packets.
func TestDialError_DistinguishesCauses(t *testing.T) {
	p := &peerConn{network: &Network{port: new(quorumport.Port)}, peer: 2}
	p.network.peers.addresses = map[wire.ServerID]string{2: "zk2:2888"}
	for _, c := range []struct {
		err  error
		want string
	}{
		{&net.OpError{Op: "dial", Err: &net.DNSError{Err: "no such host", Name: "zk2", IsNotFound: true}}, reason.PeerUnresolved.Format(2, "zk2")},
		{&net.OpError{Op: "dial", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}, reason.PeerDown.Format(2, "zk2:2888")},
		{&net.OpError{Op: "dial", Err: context.DeadlineExceeded}, reason.PeerTimeout.Format(2, "zk2:2888")},
		{quorumport.ErrRTTTooHigh, reason.PeerTimeout.Format(2, "zk2:2888")},
		{errors.New("tls: bad certificate"), reason.PeerUnreachable.Format(2, "tls: bad certificate")},
	} {
		if got := p.dialError(c.err).Text; got != c.want {
			t.Errorf("%v: got %s, want %v", c.err, got, c.want)
		}
	}
}
