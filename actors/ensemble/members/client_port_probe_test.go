package members

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"troupe/actors/security/certtest"
	"troupe/wire"
)

// clientPort is a fake server that answers srvr, and accepts a client unless the client's last zxid is above its own.
type clientPort struct {
	srvr string
	last wire.Zxid
}

func (p clientPort) serve(c net.Conn) {
	defer c.Close()
	in := bufio.NewReader(c)
	first, err := in.Peek(4)
	if err != nil {
		return
	}
	if string(first) == "srvr" {
		_, _ = io.WriteString(c, p.srvr)
		return
	}
	frame := make([]byte, int(first[2])<<8|int(first[3]))
	_, _ = in.Discard(4)
	if _, err := io.ReadFull(in, frame); err != nil {
		return
	}
	if r, err := wire.DecodeConnectRequest(frame); err != nil || r.LastZxidSeen > p.last {
		return
	}
	e := wire.NewEncoder(nil)
	e.ConnectResponseFrame(&wire.ConnectResponse{Timeout: 4000, Session: 7, Password: make([]byte, 16)})
	_, _ = c.Write(e.Bytes())
	_, _ = in.ReadByte() // the probe closes its session, and would wait for a reply if the connection stayed open
}

func certificate(t *testing.T) *tls.Config {
	return &tls.Config{Certificates: certtest.SelfSigned(t, certtest.NamedTemplate("server")).TLS()}
}

// TestClientProbe_DetectsDataAtTheClientPort: the probe detects data with or without TLS, and even if srvr is not
// whitelisted.
func TestClientProbe_DetectsDataAtTheClientPort(t *testing.T) {
	const full, fresh = "Zookeeper version: 3.9.6\nZxid: 0x1f\nMode: standalone\nNode count: 12\n", "Zxid: 0x0\nMode: standalone\nNode count: 5\n"
	const hidden, idle = "srvr is not executed because it is not in the whitelist.\n", "This ZooKeeper instance is not currently serving requests\n"
	for name, c := range map[string]struct {
		port clientPort
		has  bool
	}{"data": {clientPort{full, 31}, true}, "none": {clientPort{fresh, 0}, false}, "a member without a leader": {clientPort{idle, 0}, false},
		"a member that serves reads": {clientPort{strings.Replace(full, "standalone", "read-only", 1), 31}, true},
		"data, hidden":               {clientPort{hidden, 31}, true}, "none, hidden": {clientPort{hidden, 0}, false},
		"data after many epochs": {clientPort{strings.Replace(full, "0x1f", "0x500000000", 1), 5 << 32}, true}} {
		for _, secured := range []*tls.Config{nil, certificate(t)} {
			t.Run(fmt.Sprintf("%s, TLS %v", name, secured != nil), func(t *testing.T) {
				t.Parallel()
				ln, err := net.Listen("tcp", "127.0.0.1:0")
				if err != nil {
					t.Fatal(err)
				}
				port := ln.Addr().(*net.TCPAddr).Port
				if secured != nil {
					ln = tls.NewListener(ln, secured)
				}
				go func() {
					for {
						conn, err := ln.Accept()
						if err != nil {
							return
						}
						go c.port.serve(conn)
					}
				}()
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				a := new(clientProbe)
				if got := a.hasData(ctx, "127.0.0.1", port); got != c.has || a.foundMember != strings.Contains(c.port.srvr, "read-only") {
					t.Errorf("got hasData = %v, member = %v; want hasData = %v, and a member only if read-only", got, a.foundMember, c.has)
				}
				if (&clientProbe{ownPorts: []int{port}}).hasData(ctx, "127.0.0.1", port) {
					t.Error("the server probed its own client port")
				}
				cancel()
				if err := ln.Close(); err != nil {
					t.Error(err)
				}
			})
		}
	}
}
