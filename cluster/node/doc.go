// Package node is the state machine of a server's life cycle: when it runs an election, whether it may be elected, when
// it serves clients, and when it must stop. A self-managed server that is not a member yet runs package bootstrap
// first. A term is the time that a server spends leading or following one elected leader; it may span several epochs.
//
//	start -> probing -> electing -> leading or following -> serving -> electing ...
//	any state -> fenced, halted (the trees differ) or retired
//
// Each method of Machine is an event, and returns effects. Perform is the only driver: it turns effects into calls on a
// Host, which the peer actor and the simulator both implement. An effect that a host does not handle does not compile.
//
// Members compare their lineages (peermsg.SplitBrainInfo) in every link handshake, and by probing the members that they have
// no link to and their discovery addresses. CompareLineage decides what follows:
//
//   - Two groups with different histories refuse each other's links, report a split brain, and both go on serving.
//   - An unused server, and a stale sole voter, fence themselves instead. Nothing else does.
//   - A server whose log lacks a committed configuration does not lead. This stops an old snapshot of a former sole voter.
//   - Of two processes with one member id, at most one votes: see duplicate_id.go.
//   - Members that serve under different leaders report a split brain, even if they are linked: see member_comparison.go.
//   - All members report committed writes that the ensemble has lost, until an operator acknowledges them: see lost_writes.go.
//   - A fenced server keeps its data, and stays fenced until its process ends.
//
// The package does no I/O, reads no clock and starts no goroutine.
//
// # Clients of a server without a leader
//
// A server keeps its clients for syncLimit ticks, including the time for which it has heard no quorum. ZooKeeper waits only while
// its peers are silent. The wait ends sooner if the others have had a leader that this server cannot join for three peerTimeouts,
// or if the leader has dropped this server for its lag. A global session leaves in time to reach another server: with the default
// peerTimeout, it waits for at least half of its timeout less a second, and for at least 2 s. A new session waits only while the
// server is connected to a quorum, or its own partition or pause has ended in the last three peerTimeouts.
//
// A session keeps its deadline if the same server leads again, unless a failed attempt to lead has used an epoch in between. An
// outage longer than a third of its timeout restarts that timeout, but only once for a silent client. The first read on a resumed
// session waits for the writes in flight, and after a failure for one more commit. A lease runs out after 15/16 of the session
// timeout without a renewal.
//
// # Slow servers
//
// These thresholds, which several packages apply, decide when a leader steps down:
//
//   - Its links to too many followers for a quorum have been slow for 3 s, in either direction, and those between the other
//     voters are at least four times as fast. One follower that forwards large writes counts only if a second voter is slow too.
//     A link that carries more than about 1 MB/s is busy rather than slow.
//   - Too many followers for a quorum keep rejoining without progress in their synchronization, also after the other voters have
//     sent each other 1 MiB in 2 s.
//   - Writes wait for its disk, and consecutive slow fsyncs add up to 5 s. Slow means above 250 ms, and four times as long as the
//     quorum's: a leader at 400 ms steps down if its followers take 10 ms, but stays if they take 200 ms.
//   - Its disk is 20 MiB behind. A learner's own clients wait once its disk is 4 MiB behind.
//   - Its disk hangs, and the followers have been unable to commit without it for 2 s, or a learner has waited 2 s for its
//     snapshot or old records, or a reconfiguration has waited for syncLimit ticks. Without writes, it takes another 5 s to
//     notice the hang.
//
// For ten minutes, such a server wins an election only if no other can, but a leadership transfer may still choose it. An
// unresponsive server delays a planned leader change by about 1 s. At a round trip of 2.5 s, a restarted server needs about 40 s
// to rejoin.
//
// # The commit point
//
// A server reports only lost writes that it knows to be committed. It stores its commit point when it stops, and within a second
// of a write. With forceSync=no, a crash loses the commit point of the last write. A recovery keeps the reports.
package node
