package link

import (
	"context"
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"

	"troupe/actors/ensemble/reason"
	"troupe/wire"
)

// TestDialError_DistinguishesCauses: the error distinguishes a wrong name, a stopped server, and a network that drops packets.
func TestDialError_DistinguishesCauses(t *testing.T) {
	p := &peerConn{network: &Network{}, peer: 2}
	p.network.peers.addresses = map[wire.ServerID]string{2: "zk2:2888"}
	for _, c := range []struct {
		err  error
		want string
	}{
		{&net.OpError{Op: "dial", Err: &net.DNSError{Err: "no such host", Name: "zk2", IsNotFound: true}}, reason.PeerUnresolved.Format(2, "zk2")},
		{&net.OpError{Op: "dial", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}, reason.PeerDown.Format(2, "zk2:2888")},
		{&net.OpError{Op: "dial", Err: context.DeadlineExceeded}, reason.PeerTimeout.Format(2, "zk2:2888")},
		{errRTTTooHigh, reason.PeerTimeout.Format(2, "zk2:2888")},
		{fmt.Errorf("tls: %w", errOtherSecret), reason.PeerUnreachable.Format(2, "tls: "+errOtherSecret.Error())},
	} {
		if got := p.dialError(c.err); got != c.want {
			t.Errorf("%v: got %s, want %v", c.err, got, c.want)
		}
	}
}
