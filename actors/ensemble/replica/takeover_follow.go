package replica

import (
	"context"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/peerrpc"
	"troupe/cluster/startup"
	"troupe/persistence/metadata"
)

// oldEnsemble is the state of a live migration, in which this server follows an Apache ZooKeeper ensemble (the old
// ensemble) until the cutover.
type oldEnsemble struct {
	migration *apache.Migration
	former    *apache.OldEnsemble // the connection details of the old ZooKeeper ensemble
	takenOver bool                // the cutover has happened
	// joined is the connection to the old ensemble's leader, which is opened during startup. It is nil if this server
	// does not follow the old ensemble.
	joined           *apache.LeaderHandshake
	forwarder        *actor.PID // the actor that followed the old ensemble; forwards requests after the cutover
	forwarderHasRole bool
	known            metadata.MigrationState
	unwatch          context.CancelFunc // stops watching for writes at the old ensemble; nil if not watching
}

// newMigration returns a replica's migration state, which the quorum port reports to the other servers.
func newMigration(o Options) *apache.Migration {
	options := apache.MigrationOptions{Config: o.Config, State: o.State, Events: o.Events, Log: o.Log}
	if o.Network == nil {
		return apache.NewMigration(options)
	}
	options.Peers = o.Network.Requests()
	m := apache.NewMigration(options)
	o.Network.Requests().Handle(func(h *peerrpc.Handlers) { h.Migration = m.Progress })
	return m
}

// setMigration replaces the state of the migration in memory. It keeps the details of what m only flags.
func (r *Replica) setMigration(m startup.Migration) {
	r.known.CutoverZxid = m.CutoverZxid
	if !m.IsVoter {
		r.known.OldElectionAddresses = nil
	}
	if !m.SplitBrain {
		r.known.SplitBrainReport = ""
	}
}

// closeOldLeaderConn closes the connection to the old ensemble's leader, if a failed startup has left one open.
func (r *Replica) closeOldLeaderConn() {
	if r.joined != nil {
		r.joined.Close()
		r.joined = nil
	}
}

// oldDigest returns the digest that is compared with the old ensemble's, or nil if this server does not follow one.
func (r *Replica) oldDigest() *responder.ApacheDigest {
	if r.joined == nil {
		return nil
	}
	return r.former.ApacheDigest()
}

// spawnApacheFollower starts the actor that follows the old ensemble. It takes the peer's place until the cutover.
func (r *Replica) spawnApacheFollower(c actor.Context) {
	f := apache.Options{
		OldEnsemble: r.former, LeaderHandshake: r.joined, Log: r.peerOptions.Log, Tree: r.tree,
		SetRole: r.peerOptions.OnRoleChange, WasVoter: r.former.ElectionAddresses != nil,
	}
	r.peer = r.child(c, "apache", func() actor.Actor { return apache.New(f) })
}

// onCutover starts the peer actor after the cutover from the Apache ZooKeeper ensemble. Client sessions still send
// their requests to the actor that followed the old ensemble, which now forwards them.
func (r *Replica) onCutover(c actor.Context, m *apache.TakeoverDone) {
	if r.ending {
		return
	}
	r.forwarder = r.peer
	r.forwarderHasRole = false
	r.takenOver = true
	r.peerOptions.TookOver = true
	r.known.OldElectionAddresses = r.former.ElectionAddresses
	r.setMigration(m.Plan.Migration)
	r.persistMigrationState()
	log := &r.peerOptions.RecoveredLog
	log.UnappliedBatches = nil
	log.AppliedZxid = m.Zxid
	r.spawnPeer(c, m)
}

// onRoleServing runs when any role starts serving. After a migration's cutover, it tells the actor that followed the old
// ensemble to forward client requests to that role.
func (r *Replica) onRoleServing(c actor.Context, role *actor.PID) {
	switch {
	case r.takenOver:
		r.migration.SetTakenOver()
	case r.joined != nil: // the role follows the old leader
	case r.ensemble != nil && strings.HasPrefix(r.ensemble.ClusterID(), importedID): // 'follow' was removed after the cutover
		r.migration.SetTakenOver()
	}
	if r.forwarder != nil {
		r.forwarderHasRole = true
		c.Send(r.forwarder, &apache.RoleStarted{Role: role})
	}
}

// onNoLeaderAfterCutover makes the clients wait for a leader as after any failover. Their buffered requests are never
// forwarded, because each session tracks its own.
func (r *Replica) onNoLeaderAfterCutover(c actor.Context) {
	if r.forwarder != nil && !r.forwarderHasRole && !r.ending {
		r.forwarder = nil
		r.notifyParent(c, &Suspended{})
	}
}
