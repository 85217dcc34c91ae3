// Package sim simulates several servers with clients and faults, on a network, disks and clocks of its
// own. All decisions are made by the code that real servers run: election.Elector, node.Machine,
// zab.Leader, zab.Follower, sessions.Leader, sessions.Clients, sessions.ReadOnlySessions, responder.Responder,
// connection.Conn, bootstrap.Bootstrapper and autopilot.Autopilot.
// Nothing here answers a client, admits a session or orders replies. Everything that
// happens is drawn from a seed, so that a run can be repeated.
//
//	world     time, random choices, events to come               sim.go
//	pair      the link between two servers                       net.go
//	disk      a server's disk, with operations not yet synced    disk.go
//	node      a server: the driver around the state machines      node.go, host.go, role.go, sessions.go, apply.go, local_sessions.go, readonly.go
//	conn      a client's connection on its server                conn.go
//	client    a client program                                   client.go, watch.go, clickhouse.go
//	fault     what goes wrong, and when                          faults.go
//	Scene     special beginnings and accidents                   scenario.go
//	            servers with earlier programs                    upgrade.go
//	            disks that come back as they were            stale_disk.go
//	            damaged disks, and their repair              damage.go
//	            slow disks                                   slow_disks.go
//	            a server that is started alone by mistake    lone_config.go
//	            a takeover from an Apache ZooKeeper          takeover.go, apache_ensemble.go
//	            changes of the membership                   reconfig.go, weights.go
//	            self-managed servers                           bootstrap.go, autopilot.go, scaling.go
//	            an operator's mistakes, and the remedies         operator.go, mistakes.go, remedies.go, invariants.go
//	Check     what has to hold after every step                  checks.go
//	            the rules of Zab                                 zab_properties.go
//	chain     all committed records, and the other checks        history_checks.go, session_expiry.go
//	Mutation  known bugs, to show that the checks find them      mutate.go, mutate_zookeeper.go
//
// At the end, when all faults are over, there has to be one leader, all trees have to be equal, and
// no session or ephemeral node of a client that is gone may be left.
//
// The package has no goroutines, actors or files, and reads no clock.
package sim
