// Package zab implements the Zab protocol (Junqueira, Reed, Serafini, DSN'11; Zab 1.0 for the order in which epochs and
// histories are persisted): discovery, synchronization and broadcast. Leader and Follower are its two state machines.
// An observer is a Follower without a vote, and a learner is either of the two. Package node drives a server between
// roles. Leader consists of parts with one job each: start reading at leader.go.
//
// A tenure is the period in which one server leads. Unlike a Raft term it can span several epochs, because the leader
// rolls the epoch over without an election. The messages are defined in package peermsg:
//
//	FollowerInfo        learner -> leader  discovery        join, with the learner's epochs and log position
//	NewEpoch            leader -> learner                   propose an epoch higher than any accepted so far
//	AckEpoch            learner -> leader                   the accepted epoch is durable
//	TenureHistory       both ways                           which tenure wrote each epoch of the log
//	RunHistory          leader -> learner                   which standalone run wrote the records before the first leader
//	LogDiverged         leader -> learner  synchronization  the learner committed records that the leader lacks
//	QuorumRules         leader -> learner                   the voters of a static membership; again when they change
//	Truncate            leader -> learner                   drop the records that the leader lacks (TRUNC)
//	Propose             leader -> learner                   the records after the last common one (DIFF)
//	Snapshot*           leader -> learner                   or a snapshot, if those records were purged (SNAP)
//	NewLeader           leader -> learner                   the leader's history has been sent in full
//	AckNewLeader        learner -> leader                   that history and the current epoch are durable
//	UpToDate            leader -> learner  broadcast        a quorum is synchronized: serve clients
//	Propose             leader -> learner                   new records
//	Ack, ObserverAck    learner -> leader                   the records are durable
//	Commit              leader -> learner                   apply the records once they are durable locally
//	QuorumCommit        leader -> learner                   apply the records at once: the learner's disk is slow
//	VerifyLeader(Ack)   both ways                           confirm leadership before answering a sync or renewing leases
//	(Ack)EpochRollover  both ways                           accept the next epoch before the counter overflows
//	Digest*             both ways                           compare the digests of the trees
//	MemoryReport        learner -> leader                   the learner's memory usage
//	FaultReport         both ways                           damaged, lost or hung disks, and broken links
//	ProgressReport      leader -> learner                   every learner's replication lag, for operators
//	TransferLeadership  both ways                           the given voter should lead next
//	Leave               both ways                           the sender ends the relationship, with a reason
//
// The leader finds the last record that it shares with a learner by comparing the last zxid of each epoch in both logs
// (FollowerInfo.EpochEnds), not only the last zxids. It then sends the missing records: recent ones from a bounded
// cache (recordCache), older ones from its log. If the log does not reach back far enough, it sends a snapshot.
// Unacknowledged bytes per learner are limited (backpressure), so a slow learner falls back to log reads instead of
// pinning memory.
//
// Requests that arrive while the leader's log is busy form the next batch, so that many clients share messages and fsyncs.
// group_commit.go has the rule that decides when a batch is sent.
//
// Commit applies only to records that are durable in the learner's log. The leader can therefore send it early, as soon
// as that learner's own copy would complete the quorum. In an ensemble of three, a follower thus waits for the leader's
// fsync, but not for the round trip of its own Ack. The leader itself commits only on a quorum of acknowledgements. No
// server waits for its own disk once a quorum of the others has a record: see slow_disk.go. slow_link.go
// has the rules for links that are slow.
//
// A server's log is intact if it holds every record that the server ever acknowledged. The server persists this flag,
// with the cluster id, once it has received a leader's whole history. If that history is empty, or the server has only
// imported data, it waits until the leader is established. A wiped disk lacks the flag. No client request is proposed
// until a quorum has intact logs, so an interrupted bootstrap can safely start over.
//
// A server's current epoch is the larger of the persisted current epoch and the epoch of its last record, because a
// server logs a record only after all of the leader's history that precedes it.
//
// The package does no I/O, reads no clock and starts no goroutine. Events carry the results of disk operations, and the
// time as a monotonic duration since an arbitrary origin.
package zab
