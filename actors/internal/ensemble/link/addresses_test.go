package link

import (
	"net"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/actortest/deadport"
	"troupe/wire"
)

// TestLink_UsesAnyWorkingAddress: a server listens on all of its addresses that are available. Another server reaches it at one
// that answers.
func TestLink_UsesAnyWorkingAddress(t *testing.T) {
	t.Parallel()
	ports := make([]string, 2)
	for i := range ports {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		ports[i] = portNumber(l.Addr().String())
		l.Close()
	}
	// The first address is reserved for documentation (TEST-NET-1), so no machine has it.
	bind := "192.0.2.1:" + ports[0] + "|127.0.0.2:" + ports[0] + "|127.0.0.3:" + ports[1]
	n, err := Listen(NetworkOptions{System: newSystem(), Self: 1, Bind: bind, Log: discard})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	for _, address := range []string{"127.0.0.2:" + ports[0], "127.0.0.3:" + ports[1]} {
		c, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
	}

	from, err := Listen(NetworkOptions{System: newSystem(), Self: 2, Bind: "127.0.0.1:0", Log: discard,
		Addresses: map[wire.ServerID]string{1: deadport.BlackHole(t) + "|" + deadport.Closed(t) + "|127.0.0.3:" + ports[1]}})
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	var c net.Conn
	wait.Until(t, "a dial succeeds in time", func() bool {
		c, err = from.peers.get(1).connectSecurely(t.Context(), from.peers.get(1).countDial())
		return err == nil
	})
	defer c.Close()
	if got := c.RemoteAddr().String(); got != "127.0.0.3:"+ports[1] {
		t.Errorf("connected to %s, want 127.0.0.3:%s", got, ports[1])
	}
}

// TestDial_RotatesThroughAddresses: until a stream is open, each dial begins with another address, since an address may accept
// connections on which no server answers.
func TestDial_RotatesThroughAddresses(t *testing.T) {
	t.Parallel()
	var all [2]string
	for i := range all {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		all[i] = l.Addr().String()
	}
	n, err := Listen(NetworkOptions{System: newSystem(), Self: 1, Bind: "127.0.0.1:0", Log: discard,
		Addresses: map[wire.ServerID]string{2: all[0] + "|" + all[1]}})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	p := n.peers.get(2)
	dial := func(want string) {
		t.Helper()
		earlier := p.dials
		// Within one dial, a second attempt would already use the next address.
		wait.Until(t, "a dial takes only one attempt", func() bool {
			p.dials = earlier
			began := time.Now()
			c, err := p.connectSecurely(t.Context(), p.countDial())
			if err == nil {
				defer c.Close()
			}
			if time.Since(began) >= quorumport.LinkRedialInterval {
				return false
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := c.RemoteAddr().String(); got != want {
				t.Errorf("connected to %s, want %s", got, want)
			}
			return true
		})
	}
	dial(all[0])
	dial(all[1])
	s := &outStream{peerConn: p, ctx: t.Context(), cancel: func() {}}
	p.onStreamOpening(s)
	p.onStreamOpened(s)
	dial(all[0])
}
