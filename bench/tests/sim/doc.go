// Package sim is a deterministic simulator of an ensemble: servers, clients and faults on a simulated network, disks
// and clocks. The servers run the production state machines of packages cluster/..., responder and connection; this
// package only replaces the actors that drive them. Every random choice derives from a seed, so any run can be
// replayed.
//
// The model:
//
//	sim.go, net.go, disk.go            clock and event queue, links, disks with unsynced writes
//	node*.go, leader_follower.go       a server, and the drivers of its state machines
//	startup.go                         its start, by the plans of package startup
//	apply.go, sessions.go, ...         its tree, sessions, local sessions and read-only mode
//	bootstrap.go, autopilot.go, ...    its discovery, probes and membership
//	client.go, conn.go                 client applications and their connections
//
// What goes wrong:
//
//	faults.go                          random crashes, pauses and partitions
//	scenario.go                        special scenarios, most with a file of their own
//	interruptions.go                   short faults under the default timeouts, and second failures during a resubmission
//	silences.go, silent_links.go       silences that end; the servers' decisions about silent links, and TCP's backoff
//	repeated_pauses.go                 pauses of all servers, and a long one behind a confirmation
//	unheard_clients.go                 lock holders whose packets are lost, and who still get watch events
//	large_packets.go                   paths that drop large packets
//	resize.go                          rolling edits of the server.N lines
//	stuck_parts.go                     a server whose parts stall separately
//	bandwidth.go, link.go              ports and links with a bandwidth; frames, heartbeats and backlog estimates
//	slow_links.go, slow_parts.go       slow networks under large writes, and actors with a speed
//	operator.go, operator_mistakes.go  an operator's mistakes
//	bystander.go, clones.go            a healthy second ensemble; copies of disks, and retired machines
//	operator_remedies.go               the remedies that unavailable servers recommend
//	interrupted_import.go              a failure while an ensemble starts from a backup or from ZooKeeper's files
//	recovery.go                        a disaster, and 'troupe ensemble recover' on the disks that are left
//	first_election*_test.go            every mix of disks at a first election
//	planted_bugs.go, mutate*.go        planted bugs, which show that the checks find bugs
//
// What is checked:
//
//	checks.go                          the list of invariants
//	zab_properties.go                  Zab's properties
//	history_checks.go                  durability, linearizability and sessions
//	write_checks.go                    no write is doubled, reordered or late
//	disconnections.go                  no client is disconnected outside the documented cases
//	leases.go                          no session times out while a server answers its client
//	operator_invariants.go             the invariants under an operator's mistakes
//
// Once all faults have ended, there must be one leader, all trees must be equal, and no session or ephemeral znode of a
// vanished client may remain.
//
// The package has no goroutines, actors or files, and reads no clock.
package sim
