//go:build integration

package members

import (
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/cluster/membership"
	"troupe/wire/client"
)

// TestMemberState_QueryFallsBackToSecondAddress checks that a server whose first address is silent is queried at its
// second.
func TestMemberState_QueryFallsBackToSecondAddress(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close() // it accepts connections, but never answers
	_, port, _ := net.SplitHostPort(silent.Addr().String())
	speaks, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer speaks.Close()
	go func() {
		c, err := speaks.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		_, _ = io.ReadFull(c, make([]byte, 4))
		_, _ = io.WriteString(c, "Zxid: 0x7\nMode: follower\n")
	}()
	servers, err := membership.ParseServers("server.3=127.0.0.1:1:2|127.0.0.2:3:4;" + port)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := clientAddresses(servers[0]), []string{silent.Addr().String(), speaks.Addr().String()}; !slices.Equal(got, want) {
		t.Errorf("client addresses = %v, want %v", got, want)
	}
	passed := wait.Stopwatch(t)
	if s := new(Ensemble).askOne(context.Background(), servers[0]); s.Err != nil || s.Mode != "follower" || s.Zxid != "0x7" || passed() > 2*time.Second {
		t.Errorf("after %v: got %+v, want a follower at 0x7 within 2s", passed(), s)
	}
	if got := clientAddresses(membership.Server{Host: "a", ClientAddress: "b", ClientPort: 9}); strings.Join(got, " ") != "b:9" {
		t.Errorf("clientAddresses with an explicit client address = %v, want b:9", got)
	}
}

func TestParse_TakesTheClientPortFromTheSuccessorAtThatAddress(t *testing.T) {
	list, err := membership.Parse("server.1=a:2888:3888;2181\nserver.4=b:2888:3888;2182\nlast=4\n")
	if err != nil {
		t.Fatal(err)
	}
	e := FromMembership(list, client.Options{Servers: []string{"a:2181"}})
	s, err := e.parse("2=b:2888:3888")
	if got := e.withClientPort(s).ClientPort; err != nil || got != 2182 {
		t.Errorf("client port = %d, %v; want 2182", got, err)
	}
}

// A new server may be read-only, since it cannot follow the leader until the membership has
// its address.
func TestCheckNewServer_AcceptsReadOnlyServer(t *testing.T) {
	speaks, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer speaks.Close()
	go func() {
		for {
			c, err := speaks.Accept()
			if err != nil {
				return
			}
			_, _ = io.ReadFull(c, make([]byte, 4))
			_, _ = io.WriteString(c, "Zxid: 0x7\nMode: read-only\n")
			_ = c.Close()
		}
	}()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s := membership.Server{ID: 2, Host: "127.0.0.1", ClientPort: speaks.Addr().(*net.TCPAddr).Port}
	if follows, err := new(Ensemble).checkNewServer(ctx, s); follows || err != nil {
		t.Errorf("follows = %v, %v; want false, and no error", follows, err)
	}
}
