//go:build integration

package hostile

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// preface is the start of a link's connection.
var preface = []byte("P\x00troupe peer packets 1\n")

// tlsHello is a TLS record header that announces a 16 KiB handshake message.
var tlsHello = []byte{22, 3, 1, 0x40, 0, 1, 0, 0x3f, 0xfc, 3, 3}

// quorumAttackers returns the attackers of the quorum port. The server disconnects any peer that does not identify
// itself within five seconds, so all of them end in time.
func quorumAttackers() []attacker {
	packet := func(length int) []byte { // the header of a packet with a message
		return []byte{1, byte(length >> 16), byte(length >> 8), byte(length)}
	}
	return []attacker{
		{name: "garbage", conns: 50, every: 500 * time.Millisecond, send: bytesOf(garbage(8000)), closed: true},
		{name: "garbage behind the preface", conns: 50, every: 500 * time.Millisecond, send: bytesOf(preface, garbage(8000)), closed: true},
		{name: "a client's hello", conns: 50, every: 500 * time.Millisecond, send: bytesOf(session()), closed: true},
		{name: "nothing, a preface, TLS", conns: 500, send: func(w io.Writer, i int) error {
			_, err := w.Write([][]byte{nil, preface[:10], preface, tlsHello}[i%4])
			return err
		}, closed: true},
		{name: "HTTP/2", conns: 50, every: 500 * time.Millisecond, send: bytesOf([]byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")), closed: true},
		{name: "huge packets", conns: 50, every: 500 * time.Millisecond, send: bytesOf(preface, packet(1<<24-1), megabyte), closed: true},
		{name: "half packets", conns: 100, send: bytesOf(preface, packet(1<<14), megabyte[:1<<13]), closed: true},
		{name: "endless packets", conns: 4, send: endless(preface, append(packet(1<<14), megabyte[:1<<14]...), 1000, 0), closed: true},
	}
}

// quorumMemory is the maximum resident memory of a server, in MiB.
const quorumMemory = 150

// TestQuorumPort_SurvivesAllAttackersAtOnce runs all attackers at once against the leader's quorum port, both from the
// members' address and from a non-member's. A well-behaved client's writes, which depend on that port, must keep
// succeeding.
func TestQuorumPort_SurvivesAllAttackersAtOnce(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "client_memory_evicted", "descriptors_evicted")
	e, err := servers.StartEnsemble(wait.Context(t), servers.EnsembleSpec{Kind: servers.Troupe, Dir: t.TempDir(), Servers: 3,
		Binary: program(t), Config: append([]string{"syncLimit=10", "peerTimeout=10000"}, config...)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Kill(); err != nil {
			t.Error(err)
		}
	})
	led, err := e.Leader(wait.Context(t))
	if err != nil {
		t.Fatal(err)
	}
	leader, follower := e.Servers[led], e.Servers[(led+1)%3]
	n := newBystander(t, follower.Addr)
	addr := quorumAddr(t, leader, led+1)
	before := usage(t, leader)
	before.OpenFiles += 2 * 2 // the first query to and from each follower opens a connection that is kept
	forgetPeak(t, leader.Pid())
	n.order(t, forget)
	attackers := quorumAttackers()
	outcomes := make([]*outcome, len(attackers))
	var attacking sync.WaitGroup
	for i := range attackers {
		attackers[i].from = "127.0.0.9"
		attacking.Go(func() { outcomes[i] = attackers[i].run(t.Context(), addr, defaultAttackDuration(), waitTimeout) })
	}
	attacking.Wait()
	n.check(t)
	for i, o := range outcomes {
		t.Run(attackers[i].name, func(t *testing.T) {
			o.checkEnd(t, &attackers[i])
			t.Log(o)
		})
	}
	most := peak(t, leader.Pid())
	if most > quorumMemory {
		t.Errorf("the leader's peak memory is %d MiB, want at most %d", most, quorumMemory)
	}
	wait.NoError(t, func() error { return leakedResources(t, leader, before) })
	n.check(t)
	if now, err := e.Leader(wait.Context(t)); err != nil || now != led {
		t.Errorf("the leader changed from server %d to server %d (error %v), want no election", led+1, now+1, err)
	}
	t.Logf("at most %d MiB, p99 %.2f ms", most, ms(n.order(t, tell).P99))
}

// quorumAddr returns a server's quorum address from its zoo.cfg.
func quorumAddr(t *testing.T, s *servers.Server, id int) string {
	t.Helper()
	cfg, err := os.ReadFile(filepath.Join(s.Dir, "zoo.cfg"))
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile(fmt.Sprintf(`(?m)^server\.%d=([\d.]+:\d+):`, id)).FindSubmatch(cfg)
	if m == nil {
		t.Fatalf("zoo.cfg has no line for server %d", id)
	}
	return string(m[1])
}
