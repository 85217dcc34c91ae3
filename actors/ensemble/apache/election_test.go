package apache

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/wire"
)

// fakeVoter acts as an old server in an election: it votes for itself, and returns the votes that it receives.
func fakeVoter(t *testing.T, list string) (address string, votes <-chan int64) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	got := make(chan int64, 10)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		head := make([]byte, 20)
		if _, err := io.ReadFull(conn, head); err != nil {
			t.Error(err)
		}
		d := wire.NewDecoder(head)
		if version, id := d.Int64(), d.Int64(); version != electionVersion || id != firstServerID+1 {
			t.Errorf("got protocol version %d from server %d, want %d from %d", version, id, electionVersion, firstServerID+1)
		}
		if _, err := io.ReadFull(conn, make([]byte, d.Int32())); err != nil {
			t.Error(err)
		}
		for {
			_, v, _, err := readVote(conn)
			if err != nil {
				return
			}
			got <- v.Leader
			if v.ElectionEpoch > 0 {
				continue
			}
			var e wire.Encoder
			e.Int32(int32(voteSize + 4 + len(list)))
			e.Int32(stateLooking)
			for _, n := range []int64{3, 7, 5, 1} { // server 3, which has zxid 7, in round 5, from epoch 1
				e.Int64(n)
			}
			e.Int32(2)
			e.String(list)
			if _, err := conn.Write(e.Bytes()); err != nil {
				t.Error(err)
			}
		}
	}()
	return l.Addr().String(), got
}

// TestElection_EchoesVotesOfApacheServers: this server first asks for the votes of the old servers, and then votes as
// they do.
func TestElection_EchoesVotesOfApacheServers(t *testing.T) {
	cfg := config.Default()
	cfg.MyID, cfg.Servers = 1, []membership.Server{{ID: 1}, {ID: 2}}
	for list, over := range map[string]bool{
		"server.1=a:1:2:participant\nserver.3=b:1:2:participant\nversion=0":             false,
		"server.201=a:1:2:participant\nserver.202=b:1:2:participant\nversion=9":         false,
		"server.9000000000000000001=a:1:2\nserver.9000000000000000002=b:1:2\nversion=9": true,
	} {
		address, votes := fakeVoter(t, list)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		p := follow(&cfg, nil).vote(ctx, []string{address})
		for i, want := range []int64{0, 3} {
			select {
			case got := <-votes:
				if got != want {
					t.Errorf("vote %d is for server %d, not %d", i+1, got, want)
				}
			case <-ctx.Done():
				t.Fatal("timed out waiting for this server's vote")
			}
		}
		if p.cutoverDone.Load() != over {
			t.Errorf("cutover detected = %t, want the opposite for the membership\n%s", !over, list)
		}
		cancel()
	}
}
