package link

import (
	"context"
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestDiscovery_CallerThatTimesOutIsNotReportedAsRejected(t *testing.T) {
	n := newTestNetwork().listen(t, 1, []wire.ServerID{2}, setup{security: secret(t, aSecret)}).net
	n.SetDiscoveryHandler(func(context.Context, DiscoveryCaller) peermsg.NodeInfo { return peermsg.NodeInfo{} })
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	served := make(chan error, 1)
	go func() {
		raw, err := listener.Accept()
		if err == nil {
			_, _, err = quorumPortCredentials{n}.ServerHandshake(raw)
		}
		served <- err
	}()

	c, err := n.dialDiscovery(t.Context(), listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if err := c.SetDeadline(time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Write([]byte("{}")); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("write: got %v, want a timeout", err)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	if err := receive(t, "the result of the handshake", served); !errors.Is(err, credentials.ErrConnDispatched) {
		t.Errorf("got %v, want the connection to end without an error", err)
	}
}
