package actors

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/clientconn/gateway"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/ensemble/members"
	"troupe/actors/ensemble/repair"
	"troupe/actors/ensemble/replica"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/supervise"
	"troupe/cluster/sessions"
	"troupe/persistence"
)

// Messages that the root actor accepts, from Server's methods and from the gateway.
type (
	// stop requests a graceful shutdown.
	stop struct{}
	// listenerFailed reports that a client listener has failed.
	listenerFailed struct{ err error }
)

// root is the server's root actor. It tells the gateway (the client listener) which of the replica's actors serve
// clients, again after each restart of the replica, and it shuts the server down.
type root struct {
	server                  *instance
	log                     zerolog.Logger
	replica                 replica.Options
	gateway                 gateway.Options
	replicaPID, gatewayPID  *actor.PID
	serving                 *replica.Serving // nil while the replica is not serving
	readOnly                bool             // the server has no leader, and serves only reads
	hasRecovered, hasServed bool             // whether the server has ever recovered its data, and ever served clients
	stopping                bool
	stopReason              error // why the server is stopping; nil after a requested shutdown
	doneSignaled            bool

	repairer *repair.Repairer
	diskTask *diskTask          // the last task that watches or repairs the files
	store    *persistence.Store // the files that the replica has opened last
}

// Receive implements actor.Actor.
func (r *root) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		r.onStarted(c)
	case *replica.Recovered:
		r.markRecovered()
		r.watchFiles(c, m)
	case *replica.AwaitingPeers:
		r.markRecovered()
	case *replica.Serving:
		r.serving, r.readOnly = m, false
		c.Send(r.gatewayPID, &gateway.Serve{TreePID: m.Tree, RolePID: m.Role, Leader: m.Leader})
		if !r.hasServed {
			r.hasServed = true
			close(r.server.serving)
		}
	case *replica.ServingReadOnly:
		r.serving, r.readOnly = &replica.Serving{Tree: m.Tree, Role: m.Role}, true
		c.Send(r.gatewayPID, &gateway.Serve{TreePID: m.Tree, RolePID: m.Role, Service: connection.ServeReadOnly})
	case *role.TurnAwayClients:
		c.Send(r.gatewayPID, &gateway.TurnAway{OnlyNew: m.OnlyNew})
	case *role.CutOff:
		c.Send(r.gatewayPID, &gateway.CutOff{IsCutOff: m.IsCutOff})
	case *replica.Suspended:
		r.serving = nil
		c.Send(r.gatewayPID, &gateway.LeaderLost{})
	case *replica.Ended:
		r.serving = nil
		c.Send(r.gatewayPID, &gateway.StopServing{ShuttingDown: r.stopping})
	case *replica.RemovedFromEnsemble:
		r.beginShutdown(c, replica.ErrRestartAsMember)
	case *replica.Fatal:
		r.onReplicaEnded(c, m.Err)
	case *replica.Closed:
		r.onReplicaEnded(c, m.Err)
	case *repairBegun:
		supervise.RecordAction(c, r.replicaPID, supervise.StartedRepair)
		r.markRecovered() // local recovery is over: from now on, startup may wait for the peers
	case *repairRefused:
		r.exit(c, m.err)
	case *repairFinished:
		r.onRepaired(c, m)
	case *tree.GetStats, *tree.SaveCheckpoint, *tree.GetUnsavedChanges, *tree.GetLogEnd,
		*responder.Inspect, *responder.MeasureSizes, *responder.SampleWatches, *responder.FindSession:
		r.forwardQuery(c)
	case *sessions.Submit, *role.TransferLeadership: // an operator's request; it may be dropped, since the caller retries until it takes effect
		if r.serving != nil && !r.readOnly {
			c.Send(r.serving.Role, m)
		}
	case *members.Request:
		c.Forward(r.replicaPID)
	case *gateway.Ping, *gateway.AcceptInProcess, *gateway.SetLimits:
		c.Forward(r.gatewayPID)
	case *listenerFailed:
		r.beginShutdown(c, m.err)
	case *supervise.ChildFailed:
		r.recordFailure(m)
		r.stopAllActors(c) // no graceful shutdown is possible without the gateway or the replica
	case *stop:
		r.beginShutdown(c, nil)
	case *actor.Stopped: // all children have stopped, too
		runningServers.serverStopped()
		close(r.server.gone)
	}
}

// forwardQuery forwards a query to the tree actor. While the server is not serving, it sends the query back unanswered.
// Queries for session lists go through the leader or follower actor, since only the leader knows the expiry times.
func (r *root) forwardQuery(c actor.Context) {
	d, _ := c.Message().(*tree.GetStats)
	switch {
	case r.serving == nil:
		c.Respond(c.Message())
	case d != nil && d.Lists != 0:
		c.Forward(r.serving.Role)
	default:
		c.Forward(r.serving.Tree)
	}
}

// recordFailure records the first error that stops the server.
func (r *root) recordFailure(err error) {
	if r.stopReason == nil {
		r.stopReason = err
	}
}

// beginShutdown starts a graceful shutdown. The replica answers Close with Closed.
func (r *root) beginShutdown(c actor.Context, err error) {
	r.recordFailure(err)
	if r.stopping {
		return
	}
	r.stopping = true
	if r.store != nil && r.store.Condition().Lost != nil {
		r.store.Interrupt() // a write that waits for the files to return would block the shutdown
	}
	c.Send(r.replicaPID, &replica.Close{}) // close the replica before the gateway, so that clients stay connected during the leadership transfer
}

func (r *root) onStarted(c actor.Context) {
	self, sys := c.Self(), c.ActorSystem().Root
	r.gateway.OnListenerError = func(err error) { sys.Send(self, &listenerFailed{err}) }
	r.gatewayPID = c.SpawnPrefix(supervise.Props(r.log, "gateway", func() actor.Actor { return gateway.New(r.gateway) }), "gateway")
	r.startRepairer()
	r.spawnReplica(c)
}

// HandleFailure implements actor.SupervisorStrategy. It is called when the root actor itself has panicked.
func (r *root) HandleFailure(_ *actor.ActorSystem, sup actor.Supervisor, who *actor.PID, _ *actor.RestartStatistics, reason, _ any) {
	r.recordFailure(fmt.Errorf("%s failed: %v", who.Id, reason))
	sup.StopChildren(who)
	r.signalDone()
}

// stopAllActors stops all remaining actors.
func (r *root) stopAllActors(c actor.Context) {
	c.Stop(c.Self())
	r.signalDone()
}

// signalDone releases the server's resources and closes its done channel, once.
func (r *root) signalDone() {
	if r.doneSignaled {
		return
	}
	r.doneSignaled = true
	r.diskTask.stop()
	if r.replica.Network != nil {
		r.replica.Network.Close()
	}
	r.server.err = r.stopReason
	close(r.server.done)
}
