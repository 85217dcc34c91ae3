package apache

import (
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/config"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/peer"
	"troupe/actors/state"
	"troupe/cluster/apache"
	"troupe/cluster/membership"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// drivenFollower is a Follower that the test drives, and the actor context that collects its messages.
type drivenFollower struct {
	actor.Context
	*Follower
	role string
	sent []any
}

// Receive resolves the conflict between the two embedded methods of that name.
func (*drivenFollower) Receive(*actor.MessageEnvelope) {}

func (*drivenFollower) Self() *actor.PID              { return nil }
func (*drivenFollower) Parent() *actor.PID            { return nil }
func (d *drivenFollower) Send(_ *actor.PID, m any)    { d.sent = append(d.sent, m) }
func (d *drivenFollower) Request(_ *actor.PID, m any) { d.sent = append(d.sent, m) }

// rejoining returns a Follower that serves clients, and is in the middle of rejoining the old leader as a voter.
func rejoining(t *testing.T) *drivenFollower {
	cfg := config.Default()
	cfg.MyID = 1
	cfg.Servers = []membership.Server{{ID: 1}, {ID: 2}}
	d := &drivenFollower{role: "observer"}
	d.Follower = New(Options{OldEnsemble: follow(&cfg, nil), SetRole: func(mode state.Role) { d.role = string(mode) }})
	d.lifetime = t.Context()
	d.learner = apache.New(apache.Options{IsVoter: true, PeerTimeout: cfg.PeerTimeout})
	d.serving = true
	d.rejoining = true
	d.isVoter = true
	return d
}

// connect gives the Follower a connection on which the old leader has sent these packets.
func (d *drivenFollower) connect(t *testing.T, packets ...peermsg.PacketKind) {
	conn, _ := pipe(t)
	d.leaderConn = newLeaderConn(conn, "old1:2888", 0)
	for _, kind := range packets {
		d.learner.Step(apache.Received{Packet: &peermsg.Packet{Kind: kind}})
	}
}

// passPeerTimeout lets a little more than peerTimeout pass.
func (d *drivenFollower) passPeerTimeout() {
	for range heartbeatsPerPeerTimeout + 1 {
		d.onHeartbeat(d)
	}
}

func hasSent[M any](d *drivenFollower) bool {
	return slices.ContainsFunc(d.sent, func(m any) bool { _, is := m.(M); return is })
}

// TestFollower_SuspendsClientsIfRejoinStalls: the old leader is gone, or has retired during the handshake.
func TestFollower_SuspendsClientsIfRejoinStalls(t *testing.T) {
	for _, connected := range []bool{false, true} {
		d := rejoining(t)
		if connected {
			d.connect(t, peermsg.PacketLeaderInfo, peermsg.PacketDiff, peermsg.PacketNewLeader)
		}
		d.buffered = []any{"a request"}
		d.onHeartbeat(d)
		if hasSent[*peer.Suspended](d) {
			t.Errorf("connected = %t: the clients are suspended at once, want them to wait for the rejoin", connected)
		}
		d.passPeerTimeout()
		if !hasSent[*peer.Suspended](d) || d.role != "" || len(d.buffered) > 0 {
			t.Errorf("connected = %t: sent %v, mode %q, %d buffered requests; want a suspension", connected, d.sent, d.role, len(d.buffered))
		}
	}
}

func TestFollower_SuspendsClientsWithoutLeaderAfterCutover(t *testing.T) {
	for _, elected := range []bool{false, true} {
		d := rejoining(t)
		d.onCutover(d, apache.Cutover{Zxid: 7})
		if elected {
			d.role = "leader"
			d.onNewRole(d, &RoleStarted{Role: new(actor.PID)})
		}
		d.passPeerTimeout()
		if hasSent[*NoLeaderAfterCutover](d) == elected || (d.role == "leader") != elected {
			t.Errorf("elected = %t: sent %v with mode %q", elected, d.sent, d.role)
		}
	}
}

func TestFollower_LeavesOldLeaderOnceTheOthersHaveTakenOver(t *testing.T) {
	for phase, leaves := range map[peermsg.MigrationPhase]bool{peermsg.MigrationFollowing: false, peermsg.MigrationTakenOver: true} {
		d := rejoining(t)
		d.connect(t, peermsg.PacketLeaderInfo, peermsg.PacketDiff, peermsg.PacketNewLeader, peermsg.PacketUpToDate)
		d.o.OldEnsemble.peers[2] = Peer{Phase: phase}
		d.passPeerTimeout()
		if hasSent[*txlog.Flush](d) != leaves || hasSent[*peer.Suspended](d) != leaves {
			t.Errorf("with a peer that is %s: sent %v, want to leave = %t", phase, d.sent, leaves)
		}
	}
}

// TestFollower_StopsBufferingRequestsIfItRejoinedAsVoterBeforeServing: a server that starts in the middle of a takeover
// sees the request to become a voter while it catches up, and rejoins as a voter before it has served a client. It must
// then stop buffering requests.
func TestFollower_StopsBufferingRequestsIfItRejoinedAsVoterBeforeServing(t *testing.T) {
	d := rejoining(t)
	d.serving = false
	d.role = ""
	d.learner = apache.New(apache.Options{IsVoter: true, Capabilities: apache.Capabilities{ReconfigErr: wire.ReconfigDisabled}})
	d.connect(t, peermsg.PacketLeaderInfo, peermsg.PacketDiff, peermsg.PacketNewLeader, peermsg.PacketUpToDate)
	d.onEpochAccepted(d)
	d.forward(d, &sessions.Submit{})
	if d.role != "observer" || len(d.buffered) > 0 {
		t.Errorf("mode = %q with %d buffered requests, want observer and none", d.role, len(d.buffered))
	}
}

func TestCutoverMembers_HaveOnlyWhatEveryReleaseParses(t *testing.T) {
	l, err := membership.Parse("server.1=a:1:2|c:1:2;;2281\nserver.56=b:1:2:observer;2181;2281")
	if err != nil {
		t.Fatal(err)
	}
	want := "server.9000000000000000001=a:1:2:participant,server.9000000000000000056=b:1:2:observer;0.0.0.0:2181"
	if got := cutoverMembers(&config.Config{Servers: l.Servers}); got != want {
		t.Errorf("members = %q, want %q", got, want)
	}
}
